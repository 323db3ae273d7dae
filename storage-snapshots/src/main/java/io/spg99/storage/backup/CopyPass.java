package io.spg99.storage.backup;

import io.spg99.storage.backup.CopyRecords.CompletePass;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.OverlayStore;
import io.spg99.storage.retention.ArchiveEnd;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.snapshot.Pins;
import io.spg99.storage.thread.Parallel;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.TimelineId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass of {@code spg99 backup copy}. It only reads the source, and may be killed between any two requests.
 *
 * <ol>
 *   <li>It copies the system database. Where that WAL ends is the catalog's moment.
 *   <li>It copies the base images and all other timelines, which are therefore newer than the catalog.
 *   <li>It checks the copy as a recovery to that moment would see it, and begins again if something is missing.
 *   <li>It records the moment. Until then, a recovery reads the catalog up to the moment of the pass before.
 *   <li>It deletes what is due.
 * </ol>
 *
 * All methods block.
 */
public final class CopyPass {

    private static final Logger LOG = LoggerFactory.getLogger(CopyPass.class);

    /** A database can be restored or deleted during a round, and only a newer catalog knows that. */
    private static final int ROUNDS = 3;

    /**
     * @param catalog the timeline that the platform's system database writes
     * @param isSuperseded tells whether the platform has been recovered since, in the source
     */
    public record Source(
            ObjectStore objects, TimelineId platform, TimelineBase catalog, Parallel.Task<Boolean> isSuperseded) {}

    /**
     * @param scratch an empty directory, which the caller deletes afterwards
     * @param delay how long the copy keeps what the source has deleted
     * @param parallel the most timelines at once, and the most objects of each
     */
    public record Settings(Path scratch, Duration delay, int parallel, Clock clock) {}

    /** Is called by several threads at once. */
    public interface Progress {

        default void onRound(int number, int timelines) {}

        default void onTimeline() {}

        default void onObject(long bytes) {}
    }

    /** The check of a recovery. It throws if the catalog cannot be recovered. */
    @FunctionalInterface
    public interface Check {
        Checked run(ObjectStore copy) throws IOException;
    }

    /**
     * @param problems a line for each database that would lose something
     * @param lost the IDs of the databases that cannot be recovered at all
     * @param recoverable the IDs of the others
     * @param inUse the timelines of all databases
     */
    public record Checked(List<String> problems, Set<String> lost, Set<String> recoverable, Set<TimelineId> inUse) {

        public boolean passed() {
            return problems.isEmpty();
        }
    }

    private final Source source;
    private final ObjectStore target;
    private final Settings settings;
    private final Progress progress;
    private final Instant beganAt;
    private final CopyRecords records;
    private final Transfers transfers;
    private final SystemRecordsCopy system;
    private final DelayedDeletion deletion;
    private final Set<TimelineId> due = ConcurrentHashMap.newKeySet();
    private final String turn;

    /** @throws CopyRefusedException here and later, if the pass must not write to this target */
    public CopyPass(Source source, ObjectStore target, Settings settings, Progress progress) throws IOException {
        this.source = source;
        this.target = target;
        this.settings = settings;
        this.progress = progress;
        this.beganAt = settings.clock().instant();
        this.records = new CopyRecords(target);
        this.transfers = new Transfers(
                source.objects(), target, settings.scratch(), settings.parallel(), this::guard, progress::onObject);
        this.system = new SystemRecordsCopy(transfers, source.platform());
        this.deletion = new DelayedDeletion(transfers, settings.delay(), settings.clock());
        if (new CopyRecords(source.objects()).lastPass(catalog()).isPresent()) {
            throw new CopyRefusedException("the source is a copy itself: copy the bucket that the platform uses");
        }
        records.requireTargetFor(source.platform());
        system.requireOnlyTheSources();
        this.turn = records.takeTurn(source.platform());
    }

    public Instant beganAt() {
        return beganAt;
    }

    private TimelineId catalog() {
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
            copyImages();
            copyTimelines(round);
            // Branches may come and go faster than any round. The last one excuses them, as a check of the source does.
            List<TimelineId> deleted = last ? new Pins(source.objects()).timelines(Pins.DELETED) : List.of();
            ObjectStore trial = new OverlayStore(target, new LocalObjectStore(transfers.newFile()));
            complete(trial, pass, deleted);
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
            if (checked.passed() || (last && !losesDatabase(checked, check))) {
                finish(pass, deleted, checked);
            }
            if (checked.passed() || last) {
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
        copy(catalog(), false);
        Lsn end = ArchiveEnd.of(target, source.catalog()).end();
        if (end.isBefore(wanted)) {
            throw new IOException("the catalog cannot be copied, because the source lacks one of its objects");
        }
        return end;
    }

    private void copyImages() throws IOException {
        CopyNotes before = CopyNotes.read(target, "images");
        Comparison images = new Comparison(transfers, "images/");
        images.copy(key -> true);
        transfers.save("images", before, new CopyNotes(images.followReplacements(before.versions()), before.gone()));
    }

    private void copyTimelines(int round) throws IOException {
        List<String> inSource = source.objects().listDirectories("timelines/");
        Set<TimelineId> deleted = Set.copyOf(new Pins(source.objects()).timelines(Pins.DELETED));
        List<TimelineId> timelines = Stream.of(
                        inSource.stream(),
                        target.listDirectories("timelines/").stream(),
                        new Pins(target).timelines(CopyNotes.PREFIX).stream().map(TimelineId::value))
                .flatMap(names -> names)
                .filter(name -> name.matches("[0-9a-f]{32}"))
                .distinct()
                .map(TimelineId::new)
                .filter(timeline -> !timeline.equals(catalog()))
                .toList();
        for (TimelineId timeline : new Pins(target).timelines(Pins.DELETED)) {
            // An operator has brought it back, for example from the versions of the bucket.
            if (!deleted.contains(timeline) && Collections.binarySearch(inSource, timeline.value()) >= 0) {
                guard();
                target.delete(Pins.DELETED + timeline);
            }
        }
        progress.onRound(round, timelines.size());
        Parallel.map(timelines, settings.parallel(), timeline -> {
            copy(timeline, deleted.contains(timeline));
            progress.onTimeline();
            return timeline;
        });
    }

    private void copy(TimelineId timeline, boolean deleted) throws IOException {
        if (deletion.isDue(new TimelineCopy(transfers, timeline).run(deleted, beganAt))) {
            due.add(timeline);
        }
    }

    /** One damaged database must not keep the catalog old for all others, unless the old catalog still recovers it. */
    private boolean losesDatabase(Checked checked, Check check) throws IOException {
        return !checked.lost().isEmpty()
                && system.isComplete()
                && !Collections.disjoint(checked.lost(), check.run(target).recoverable());
    }

    private void complete(ObjectStore into, CompletePass pass, List<TimelineId> deleted) throws IOException {
        byte[] now = settings.clock().instant().toString().getBytes(StandardCharsets.US_ASCII);
        for (TimelineId timeline : deleted) {
            into.putIfAbsent(Pins.DELETED + timeline, now);
        }
        new CopyRecords(into).complete(catalog(), pass);
        system.complete(into);
    }

    private void finish(CompletePass pass, List<TimelineId> deleted, Checked checked) throws IOException {
        guard();
        system.requireOnlyTheSources();
        Set<String> copied = Set.copyOf(target.listDirectories("timelines/"));
        // The marker of any other timeline would make a recovery delete what the copy has of it.
        complete(
                target,
                pass,
                deleted.stream()
                        .filter(timeline -> !copied.contains(timeline.value()))
                        .toList());
        for (TimelineId timeline : due) {
            boolean unused = checked.passed()
                    && !timeline.equals(catalog())
                    && !checked.inUse().contains(timeline);
            deletion.apply(timeline, unused);
        }
        deletion.sweep();
    }
}
