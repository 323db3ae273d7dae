package io.spg99.nodes.pageserver.integrity;

import io.spg99.nodes.pageserver.WalUploader;
import io.spg99.nodes.pageserver.cache.PageCache;
import io.spg99.storage.file.FileTree;
import io.spg99.storage.history.Inspection;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.IntegrityReport;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Verifies and repairs databases for one Pageserver. It starts no writer and no actor. Thread-safe. */
public final class Inspector {

    private static final Logger LOG = LoggerFactory.getLogger(Inspector.class);

    /** One repair can make the next possible, as that of a run table does for a layer. */
    private static final int MOST_ROUNDS = 4;

    /**
     * @param scrubRate the bytes that a scrub reads in a second
     * @param settling as for a {@link Verifier}
     */
    public record Pace(long scrubRate, Duration settling) {}

    private final ObjectStore bucket;
    private final Optional<PageCache> cache;
    private final WalUploader uploader;
    private final RepairServers postgres;
    private final Path directory;
    private final Pace pace;
    /** Repairs share the directory, so they take turns. */
    private final Lock repairing = new ReentrantLock();

    /**
     * @param directory for the temporary files of a repair, which deletes it
     */
    public Inspector(
            ObjectStore bucket,
            Optional<PageCache> cache,
            WalUploader uploader,
            RepairServers postgres,
            Path directory,
            Pace pace) {
        this.bucket = bucket;
        this.cache = cache;
        this.uploader = uploader;
        this.postgres = postgres;
        this.directory = directory;
        this.pace = pace;
    }

    /** @param timelines the current one first */
    public IntegrityReport inspect(Inspection.Mode mode, TimelineOwner owner, List<StoredTimeline> timelines)
            throws IOException {
        MeteredStore metered =
                new MeteredStore(bucket, mode == Inspection.Mode.SCRUB ? pace.scrubRate() : Long.MAX_VALUE);
        Verifier verifier = new Verifier(metered, owner, timelines, true, pace.settling());
        if (mode != Inspection.Mode.REPAIR) {
            List<Damage> damage = verifier.verify();
            return IntegrityReport.of(verifier.objects(), metered.bytes(), damage, List.of());
        }
        repairing.lock();
        try {
            FileTree.delete(directory);
            Files.createDirectories(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            List<Damage> repaired = new ArrayList<>();
            List<Damage> left = withRelations(
                    repair(verifier, repaired), timelines.getFirst().base());
            repaired.forEach(damage -> LOG.warn(
                    "repaired an object: database={} object={} problem={} remedy={}",
                    owner.databaseId(),
                    damage.object(),
                    damage.problem(),
                    damage.remedy()));
            return IntegrityReport.of(verifier.objects(), metered.bytes(), left, repaired);
        } finally {
            try {
                FileTree.delete(directory);
            } finally {
                repairing.unlock();
            }
        }
    }

    /** Returns the damage that is left. */
    private List<Damage> repair(Verifier verifier, List<Damage> repaired) throws IOException {
        RepairTools tools = new RepairTools(
                bucket,
                cache.isPresent() ? cache.get() : bucket,
                cache.isPresent() ? cache.get()::readCachedOnly : range -> new byte[0],
                uploader,
                new SnapshotReplays(bucket, postgres, directory.resolve("replayed")),
                directory);
        Map<String, Damage> tried = new LinkedHashMap<>();
        List<Finding> findings = verifier.find();
        boolean progress = true;
        for (int round = 0; round < MOST_ROUNDS && progress && !findings.isEmpty(); round++) {
            for (Finding finding : findings) {
                tried.put(finding.damage().object(), finding.damage().withRemedy(attempt(finding.remedy(), tools)));
            }
            findings = verifier.find();
            Set<String> left =
                    findings.stream().map(finding -> finding.damage().object()).collect(Collectors.toSet());
            tried.values().stream()
                    .filter(damage -> !left.contains(damage.object()))
                    .forEach(repaired::add);
            progress = tried.keySet().retainAll(left);
        }
        for (Finding.Remedy improvement : verifier.improvements()) {
            improvement.apply(tools);
        }
        return findings.stream()
                .map(Finding::damage)
                .map(damage -> damage.withRemedy(
                        tried.getOrDefault(damage.object(), damage).remedy()))
                .toList();
    }

    /** One object that cannot be repaired must not keep the others from it. */
    private static String attempt(Finding.Remedy remedy, RepairTools tools) throws InterruptedIOException {
        try {
            return remedy.apply(tools);
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            return "not rebuilt: " + e.getMessage();
        }
    }

    private List<Damage> withRelations(List<Damage> damage, TimelineBase base) throws InterruptedIOException {
        Set<String> files = damage.stream().flatMap(one -> one.files().stream()).collect(Collectors.toSet());
        try {
            Map<String, String> names = files.isEmpty() ? Map.of() : postgres.relations(bucket, base, files);
            return damage.stream()
                    .map(one -> one.withRelations(one.files().stream()
                            .map(names::get)
                            .filter(Objects::nonNull)
                            .distinct()
                            .sorted()
                            .toList()))
                    .toList();
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            LOG.warn("cannot name the damaged tables: timeline={} reason={}", base.timeline(), e.getMessage());
            return damage.stream()
                    .map(
                            one -> one.files().isEmpty()
                                    ? one
                                    : one.withRemedy(
                                            one.remedy()
                                                    + "; the tables cannot be named, because PostgreSQL cannot read its catalogs in this snapshot"))
                    .toList();
        }
    }
}
