package io.spg99.snapshot.backup;

import io.spg99.base.thread.Parallel;
import io.spg99.base.time.DeletionTime;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.backup.CopyIndex.Entry;
import io.spg99.snapshot.backup.CopyRecords.CompletePass;
import io.spg99.snapshot.retention.ArchiveEnd;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.OverlayStore;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass of {@code spg99 backup copy}. It only reads the source, and may be killed between any two requests.
 *
 * <ol>
 *   <li>It copies the system database. Where that WAL ends is the catalog's moment.
 *   <li>It copies the base images and all other timelines, which are therefore newer than the catalog. It verifies
 *       what it copies, and reads a share of the earlier objects again ({@link CopyUpdates}).
 *   <li>It checks the copy as a recovery to that moment would see it, and begins again if something is missing.
 *   <li>It marks the timelines that the source has deleted, so that a recovery does not bring them back.
 *   <li>It records the moment. Until then, a recovery reads the catalog up to the moment of the pass before.
 *   <li>It deletes what is due.
 * </ol>
 *
 * All methods block.
 */
public final class CopyPass {

    private static final Logger LOG = LoggerFactory.getLogger(CopyPass.class);

    /** By default, the passes read every object of the copy again within this time. */
    public static final Duration VERIFY_WITHIN = Duration.ofDays(7);

    /** A database can be restored or deleted during a round, and only a newer catalog knows that. */
    private static final int ROUNDS = 3;

    /**
     * @param catalog the timeline that the platform's system database writes
     * @param isSuperseded tells whether the platform has been recovered since, in the source
     * @param deferredDeletions returns the timelines that the platform has deleted, but keeps during its first day
     */
    public record Source(
            ObjectStore objects,
            TimelineId platform,
            TimelineBase catalog,
            Parallel.Task<Boolean> isSuperseded,
            Parallel.Task<List<TimelineId>> deferredDeletions) {}

    /**
     * @param scratch an empty directory, which the caller deletes afterwards
     * @param delay how long the copy keeps what the source has deleted
     * @param parallel the most timelines at once; the pass moves no more than 16 objects at once
     */
    public record Settings(Path scratch, Duration delay, int parallel, Clock clock) {}

    /** Observes a pass. Several threads call it at once. */
    public interface Progress {

        default void onRound(int number, int timelines) {}

        default void onTimeline() {}

        default void onObject(long bytes) {}

        /** An object of the copy was read again. */
        default void onReread(long bytes) {}

        /** A damaged object of the copy was replaced by its original. */
        default void onMended(String key) {}
    }

    /** The check of a recovery. It throws if the catalog cannot be recovered. */
    @FunctionalInterface
    public interface Check {
        Checked run(ObjectStore copy) throws IOException;

        /** May do the part of {@link #run} that needs only the catalog, while the other timelines are being copied. */
        default void prepare(ObjectStore copy) {}
    }

    /**
     * @param problems a line for each database that would lose something
     * @param lost the IDs of the databases that cannot be recovered at all
     * @param recoverable the IDs of the others
     * @param timelines those that each database uses, by its ID; a database whose events cannot be read has no entry
     * @param noted the last time that the platform has seen, with its gaps; empty for a catalog of an earlier release
     */
    public record Checked(
            List<String> problems,
            Set<String> lost,
            Set<String> recoverable,
            Map<String, List<TimelineId>> timelines,
            Optional<DeletionTime> noted) {

        public boolean passed() {
            return problems.isEmpty();
        }

        Set<TimelineId> inUse() {
            return timelines.values().stream().flatMap(List::stream).collect(Collectors.toSet());
        }
    }

    private final Source source;
    private final ObjectStore target;
    private final Settings settings;
    private final Progress progress;
    private final Instant beganAt;
    private final PassTime time;
    private final CopyRecords records;
    private final ObjectTransfers transfers;
    private final SystemRecordsCopy system;
    private final String turn;
    private final CopyIndex index;
    private CopyUpdates updates;
    private boolean complete;

    /** @throws CopyRefusedException here and later, if the pass must not write to this target */
    public CopyPass(Source source, ObjectStore target, Settings settings, Progress progress) throws IOException {
        this.source = source;
        this.target = target;
        this.settings = settings;
        this.progress = progress;
        this.beganAt = settings.clock().instant();
        this.records = new CopyRecords(target);
        this.transfers = ObjectTransfers.of(source.objects(), target, settings, this::guard, progress);
        this.system = new SystemRecordsCopy(transfers, source.platform());
        this.time = PassTime.read(source, beganAt);
        if (new CopyRecords(source.objects()).lastPass(catalog()).isPresent()) {
            throw new CopyRefusedException("the source is a copy itself: copy the bucket that the platform uses");
        }
        records.requireTargetFor(source.platform());
        system.requireOnlyTheSources();
        this.turn = records.takeTurn(source.platform());
        this.index = CopyIndex.read(target);
        this.updates = updates(VERIFY_WITHIN);
    }

    private CopyUpdates updates(Duration verifyWithin) {
        return new CopyUpdates(
                transfers, index, new ReadingShare(verifyWithin, beganAt), time.forNotes(), settings.parallel());
    }

    /** Sets the time within which the passes read every object again, before {@link #run}. Zero reads all now. */
    public CopyPass verifyingWithin(Duration period) {
        updates = updates(period);
        return this;
    }

    /** Returns true if the pass has recorded its catalog. Otherwise a recovery uses that of an earlier pass. */
    public boolean isComplete() {
        return complete;
    }

    /** Returns a line for each object of a timeline that is damaged and could not be mended, or was not copied. */
    public List<String> faultsOf(TimelineId timeline) {
        return updates.faultsOf(timeline.value());
    }

    /** Like {@link #faultsOf}, for a base image. */
    public List<String> faultsOfImage(String image) {
        return updates.faultsOf(CopyUpdates.IMAGES).stream()
                .filter(line -> line.startsWith("images/" + image + "."))
                .toList();
    }

    /**
     * Returns the result of a database's check. It repeats the check only if the facts or the copies of the timelines
     * have changed since a pass got a result.
     *
     * @param facts all that the check takes from the catalog
     * @param check returns one word, or empty for a result that must not be reused
     */
    public Optional<String> checkOnce(String facts, List<TimelineId> timelines, Parallel.Task<Optional<String>> check)
            throws IOException {
        String digest = CopyIndex.digest(Stream.concat(
                Stream.of(
                        facts, index.entry(CopyUpdates.IMAGES).map(Entry::copy).orElse("")),
                timelines.stream()
                        .map(timeline -> index.entry(timeline.value())
                                .map(Entry::version)
                                .orElse(""))));
        Optional<String> result = index.recall(digest);
        if (result.isEmpty()) {
            result = check.call();
            result.ifPresent(word -> index.remember(digest, word));
        }
        return result;
    }

    public Instant beganAt() {
        return beganAt;
    }

    /** Returns the timeline of the system database. */
    public TimelineId catalog() {
        return source.catalog().timeline();
    }

    private void guard() throws IOException {
        records.requireTurn(turn);
        if (source.isSuperseded().call()) {
            throw new CopyRefusedException("the source's platform has just been recovered: copy it again once it runs");
        }
    }

    /** Returns the last check. A copy that has failed it is still as good as before, or better. */
    public Checked run(Check check) throws IOException {
        guard();
        system.reserveNumbers();
        for (int round = 1; ; round++) {
            boolean last = round == ROUNDS;
            CompletePass pass = new CompletePass(copyCatalog(), beganAt);
            updates.updateImages();
            ObjectStore trial = new OverlayStore(target, new LocalObjectStore(transfers.newFile()));
            complete(trial, pass);
            ListedTimelines timelines = copyTimelines(round, () -> check.prepare(trial));
            // A database may be deleted during every round. So the last round accepts that the copy lacks the
            // timelines which the source has deleted by now, as a check of the source does.
            List<TimelineId> deleted = last ? List.copyOf(ListedTimelines.deletedIn(source.objects())) : List.of();
            markDeleted(trial, deleted);
            Checked checked;
            try {
                checked = check.run(trial);
            } catch (IOException e) {
                if (last) {
                    throw e;
                }
                LOG.warn("the catalog in the copy cannot be recovered, copying again", e);
                continue;
            }
            if (checked.passed() || last) {
                Optional<Checked> kept = checked.passed() ? Optional.empty() : earlierIfBetter(checked, check);
                new CopiedPurges(transfers, index, settings.delay(), time.forNotes()).mark(timelines, checked, kept);
                if (kept.isEmpty()) {
                    finish(pass, deleted, checked);
                }
                transfers.write(CopyIndex.KEY, index.encode());
                return checked;
            }
        }
    }

    /** Returns the catalog's moment. */
    private Lsn copyCatalog() throws IOException {
        Lsn wanted = ArchiveEnd.of(source.objects(), source.catalog()).end();
        Lsn copied = records.lastPass(catalog()).map(CompletePass::catalogEnd).orElse(Lsn.ZERO);
        if (wanted.isBefore(copied)) {
            throw new CopyRefusedException(("the source's catalog ends at %s, and that of the copy at %s, so the source"
                            + " has lost objects: keep this copy, and run 'spg99 recover --check' on the source")
                    .formatted(wanted, copied));
        }
        updates.updateCatalog(catalog());
        Lsn end = ArchiveEnd.of(target, source.catalog()).end();
        if (end.isBefore(wanted)) {
            throw new IOException("the catalog cannot be copied: "
                    + faultsOf(catalog()).stream().findFirst().orElse("the source lacks one of its objects"));
        }
        return end;
    }

    /** @param beside runs at the same time */
    private ListedTimelines copyTimelines(int round, Runnable beside) throws IOException {
        ListedTimelines timelines = ListedTimelines.list(source, target);
        // An operator has brought these back, for example from the versions of the bucket.
        for (TimelineId timeline : timelines.revived()) {
            guard();
            target.delete(Pins.DELETED + timeline);
        }
        progress.onRound(round, timelines.all().size());
        Parallel.both(
                () -> {
                    updates.updateAll(timelines);
                    return true;
                },
                () -> {
                    beside.run();
                    return true;
                });
        return timelines;
    }

    /**
     * Returns the check of the copy's earlier catalog if that recovers a database which the new one loses. Otherwise one
     * damaged database must not keep the catalog old for all others.
     */
    private Optional<Checked> earlierIfBetter(Checked checked, Check check) throws IOException {
        return checked.lost().isEmpty() || !system.isComplete()
                ? Optional.empty()
                : Optional.of(check.run(target))
                        .filter(earlier -> !Collections.disjoint(checked.lost(), earlier.recoverable()));
    }

    private void markDeleted(ObjectStore into, List<TimelineId> deleted) throws IOException {
        byte[] now = settings.clock().instant().toString().getBytes(StandardCharsets.US_ASCII);
        for (TimelineId timeline : deleted) {
            into.putIfAbsent(Pins.DELETED + timeline, now);
        }
    }

    private void complete(ObjectStore into, CompletePass pass) throws IOException {
        new CopyRecords(into).complete(catalog(), pass);
        system.complete(into);
    }

    private void finish(CompletePass pass, List<TimelineId> deleted, Checked checked) throws IOException {
        guard();
        system.requireOnlyTheSources();
        Set<String> copied = Set.copyOf(target.listDirectories("timelines/"));
        // The marker of any other timeline would make a recovery delete what the copy has of it.
        markDeleted(
                target,
                deleted.stream()
                        .filter(timeline -> !copied.contains(timeline.value()))
                        .toList());
        complete(target, pass);
        complete = true;
        DelayedDeletion deletion =
                new DelayedDeletion(transfers, settings.delay(), time.forDeletions(settings, checked.noted()));
        Set<TimelineId> inUse = checked.inUse();
        Predicate<TimelineId> unused =
                timeline -> checked.passed() && !timeline.equals(catalog()) && !inUse.contains(timeline);
        for (TimelineId timeline : dueForDeletion(deletion)) {
            deletion.apply(timeline, unused);
            updates.onDeleted(timeline);
        }
        deletion.sweep();
    }

    private List<TimelineId> dueForDeletion(DelayedDeletion deletion) {
        return index.entries.entrySet().stream()
                .filter(entry -> deletion.isDue(entry.getValue().goneAt()))
                .map(entry -> new TimelineId(entry.getKey()))
                .sorted(Comparator.comparing(TimelineId::value))
                .toList();
    }
}
