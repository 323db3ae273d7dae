package io.spg99.operations.recovery;

import io.spg99.base.input.UserError;
import io.spg99.base.thread.Parallel;
import io.spg99.lifecycle.database.StoredDatabase;
import io.spg99.lifecycle.model.Base;
import io.spg99.operations.recovery.CatalogReader.Entry;
import io.spg99.operations.recovery.CopyMoments.Moment;
import io.spg99.operations.recovery.DatabaseAssessment.Reach;
import io.spg99.operations.recovery.DatabaseAssessment.Verdict;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.backup.CopyPass;
import io.spg99.snapshot.backup.CopyPass.Checked;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What {@code spg99 recover --check} does, for one pass of {@code spg99 backup copy}. It needs no saved keys, and reads
 * no layers, because the pass has verified those. Methods block, and one thread at a time may call them.
 */
final class CopyCheck implements CopyPass.Check, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CopyCheck.class);

    /** Each check holds one manifest and some megabytes of WAL. */
    private static final int CHECKS_AT_ONCE = 16;

    private static final String NO_COMMIT = "none";

    private final PlatformSite site;
    private final TimelineId platform;
    private final CopyPass pass;
    private final Consumer<String> say;
    private final IdentityHashMap<Checked, CopyMoments> moments = new IdentityHashMap<>();

    private @Nullable RecoveryWorkspace workspace;
    private Optional<CatalogSurvey> prepared = Optional.empty();

    CopyCheck(PlatformSite site, TimelineId platform, CopyPass pass, Consumer<String> say) {
        this.site = site;
        this.platform = platform;
        this.pass = pass;
        this.say = say;
    }

    /** A failure counts only in {@link #run}, because the rest of the copy may remove its cause. */
    @Override
    public void prepare(ObjectStore copy) {
        try {
            prepared =
                    Optional.of(survey(copy)).filter(found -> !found.catalog().isProblem());
        } catch (IOException e) {
            LOG.debug("the catalog in the copy cannot be recovered yet", e);
        }
    }

    private RecoveryWorkspace workspace(ObjectStore copy) throws IOException {
        if (workspace == null) {
            workspace = RecoveryWorkspace.open(site, copy);
        }
        return workspace;
    }

    private CatalogSurvey survey(ObjectStore copy) throws IOException {
        try (CatalogReader reader = new CatalogReader(site.settings())) {
            return CatalogSurvey.take(
                    site.recoveries(copy, platform),
                    copy,
                    workspace(copy),
                    reader,
                    Optional.empty(),
                    checkOf(new CachedReads(copy, List.of("timelines/" + pass.catalog() + "/")), copy));
        } catch (UserError e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private DatabaseCheck checkOf(ObjectStore view, ObjectStore copy) throws IOException {
        return new DatabaseCheck(view, workspace(copy), false, true, 0);
    }

    @Override
    public Checked run(ObjectStore copy) throws IOException {
        say.accept("Checking that the copy can be recovered …");
        CatalogSurvey found = prepared.isPresent() ? prepared.get() : survey(copy);
        prepared = Optional.empty();
        Base catalog = found.source();
        CatalogSurvey survey = found.with(
                found.catalog().withFaults(faultsOf(List.of(catalog.timeline().timeline()), List.of(catalog.image()))));
        ObjectStore shared = new CachedReads(copy, List.of(Pins.DELETED, "parents/", "images/"));
        List<DatabaseAssessment> databases =
                Parallel.map(survey.databases(), CHECKS_AT_ONCE, entry -> assess(entry, shared));
        int recovery = site.recoveries(copy, platform).latestRecovery();
        Checked checked = new Checked(
                new RecoveryReport(survey, databases, Map.of(), Purges.NONE).problems(),
                ids(databases, database -> database.verdict() == Verdict.LOST),
                ids(databases, database -> database.reach().isPresent()),
                survey.databases().stream()
                        .filter(entry -> entry.stored().isPresent())
                        .collect(Collectors.toMap(
                                entry -> entry.owner().databaseId(),
                                entry -> entry.stored().orElseThrow().inUse(recovery))),
                survey.noted());
        moments.put(checked, moments(survey, databases, recovery));
        return checked;
    }

    /** @param checked a result of {@link #run} */
    CopyMoments momentsOf(Checked checked) {
        return Objects.requireNonNull(moments.get(checked));
    }

    /** Makes no request for a database whose objects and journal have not changed since its last good check. */
    private DatabaseAssessment assess(Entry entry, ObjectStore copy) throws IOException {
        Optional<StoredDatabase> known = entry.stored().filter(it -> it.base().isPresent() && !it.deleting());
        if (known.isEmpty()) {
            return checkOf(copy, copy).checkInTime(entry);
        }
        StoredDatabase stored = known.get();
        List<String> prefixes =
                stored.timelines().stream().map(id -> "timelines/" + id + "/").toList();
        AtomicReference<@Nullable DatabaseAssessment> fresh = new AtomicReference<>();
        Optional<String> result = pass.checkOnce(facts(stored), stored.timelines(), () -> {
            DatabaseAssessment assessment =
                    checkOf(new CachedReads(copy, prefixes), copy).checkInTime(entry);
            fresh.set(assessment);
            return assessment.reach().filter(reach -> !assessment.isProblem()).map(CopyCheck::encode);
        });
        DatabaseAssessment assessment = Objects.requireNonNullElseGet(
                fresh.get(),
                () -> new DatabaseAssessment(
                        entry.owner(),
                        Verdict.UNREAD,
                        Optional.of(decode(stored.base().orElseThrow(), result.orElseThrow())),
                        ""));
        return assessment.withFaults(faultsOf(
                stored.timelines(),
                stored.contents().stream().map(timeline -> timeline.image()).toList()));
    }

    private static String facts(StoredDatabase stored) {
        return stored.knownEnd()
                + stored.contents().stream()
                        .map(one -> " %s %s %s %s".formatted(one.id(), one.image(), one.walEnd(), one.snapshotEnd()))
                        .collect(Collectors.joining());
    }

    private static String encode(Reach reach) {
        return reach.end() + "," + reach.lastCommitAt().map(Instant::toString).orElse(NO_COMMIT);
    }

    private static Reach decode(Base base, String result) {
        String[] parts = result.split(",", -1);
        return new Reach(
                base.timeline(),
                Lsn.parse(parts[0]),
                Optional.of(parts[1]).filter(time -> !time.equals(NO_COMMIT)).map(Instant::parse));
    }

    private List<String> faultsOf(List<TimelineId> timelines, List<String> images) {
        return Stream.concat(
                        timelines.stream().map(pass::faultsOf), images.stream().map(pass::faultsOfImage))
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    private static CopyMoments moments(CatalogSurvey survey, List<DatabaseAssessment> databases, int recovery) {
        Instant catalog = survey.catalog().reach().flatMap(Reach::lastCommitAt).orElse(Instant.EPOCH);
        List<Moment> moments = new ArrayList<>();
        for (int i = 0; i < databases.size(); i++) {
            String name = databases.get(i).name();
            Entry entry = survey.databases().get(i);
            databases
                    .get(i)
                    .reach()
                    .flatMap(reach -> entry.archive()
                            .map(archive -> archive.reachedBy(reach.end(), reach.lastCommitAt(), catalog, recovery)))
                    .ifPresent(at -> moments.add(new Moment(name, at)));
        }
        return new CopyMoments(catalog, moments);
    }

    private static Set<String> ids(List<DatabaseAssessment> databases, Predicate<DatabaseAssessment> wanted) {
        return databases.stream()
                .filter(wanted)
                .map(database -> database.owner().databaseId())
                .collect(Collectors.toSet());
    }

    @Override
    public void close() {
        if (workspace != null) {
            workspace.close();
        }
    }
}
