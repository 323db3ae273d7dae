package io.spg99.pageserver.integrity;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.file.FileTree;
import io.spg99.pageserver.cache.PageCache;
import io.spg99.pageserver.redo.WalUploader;
import io.spg99.snapshot.DamageMarks;
import io.spg99.snapshot.SnapshotStore;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Verifies and repairs databases for one Pageserver. It starts no writer and no actor. Thread-safe. */
public final class DatabaseInspector {

    private static final Logger LOG = LoggerFactory.getLogger(DatabaseInspector.class);

    /**
     * @param scrubRate the bytes that a scrub reads in a second
     * @param settling as for a {@link DatabaseVerifier}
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
    public DatabaseInspector(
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
        DatabaseVerifier verifier = new DatabaseVerifier(metered, owner, timelines, true, pace.settling());
        if (mode != Inspection.Mode.REPAIR) {
            List<Damage> damage = verifier.verify();
            updateMarks(timelines, damage, verifier::isComplete);
            return IntegrityReport.of(verifier.objects(), metered.bytes(), damage, List.of());
        }
        repairing.lock();
        try {
            FileTree.delete(directory);
            Files.createDirectories(directory, DurableFiles.PRIVATE_DIRECTORY);
            DatabaseRepair.Result result = new DatabaseRepair(verifier.includingBranches(), tools(), timelines).run();
            updateMarks(timelines, result.left(), key -> true);
            List<Damage> repaired = result.repaired();
            List<Damage> left =
                    withRelations(result.left(), timelines.getFirst().base());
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

    private RepairTools tools() {
        return new RepairTools(
                bucket,
                cache.isPresent() ? cache.get() : bucket,
                cache.isPresent() ? cache.get()::readCachedOnly : range -> new byte[0],
                uploader,
                new SnapshotReplays(bucket, postgres, directory.resolve("replayed")),
                directory,
                new ArrayList<>());
    }

    /**
     * Tells later seals what has been found. A bucket that refuses writes must not prevent the report.
     *
     * @param isFineForBranches is asked for the marked objects that have no damage for this database
     */
    private void updateMarks(List<StoredTimeline> timelines, List<Damage> damage, Predicate<String> isFineForBranches)
            throws InterruptedIOException {
        Set<String> damaged = damage.stream()
                .filter(Damage::concernsBlocks)
                .map(Damage::object)
                .collect(Collectors.toSet());
        try {
            for (String key : damaged) {
                DamageMarks.put(bucket, key);
            }
            for (StoredTimeline timeline : timelines) {
                for (String key : DamageMarks.in(bucket.list(new SnapshotStore(bucket, timeline.id()).layers()))) {
                    if (!damaged.contains(key) && isFineForBranches.test(key)) {
                        DamageMarks.remove(bucket, key);
                    }
                }
            }
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            LOG.warn(
                    "cannot mark damaged layers: timeline={} reason={}",
                    timelines.getFirst().id(),
                    e.getMessage());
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
