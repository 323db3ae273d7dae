package io.spg99.simulation.world;

import static io.spg99.simulation.world.SimTasks.MINUTE;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.snapshot.retention.Pins;
import io.spg99.snapshot.retention.SealProtocol;
import io.spg99.snapshot.retention.SnapshotRetention;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One seed of the simulation of history. It stands in for the Database actors: for some hours it starts commits,
 * snapshots, readers, seals, collections and deletions at random, and then lets every database sleep for three days.
 */
public final class HistorySimulation {

    private static final Instant BEGIN = Instant.parse("2030-01-01T00:00:00Z");
    private static final Duration GRACE = Duration.ofMinutes(10);
    private static final Duration QUIET = Duration.ofDays(3);
    private static final int MOST_TIMELINES = 8;

    private static final List<Duration> RETENTIONS = List.of(
            Duration.ZERO,
            Duration.ZERO,
            Duration.ofMinutes(5),
            Duration.ofMinutes(30),
            Duration.ofMinutes(90),
            Duration.ofDays(7));

    private final SimScheduler scheduler;
    private final Coverage coverage = new Coverage(HistoryVisited.values());
    private final Clock clock;
    private final SimTasks tasks;
    private final SimBucket bucket;
    private final HistoryRules rules;
    private final SimRedo redo;
    private final SimReaders readers;
    private final List<HistoryCollector> pageservers;
    private final SnapshotRetention timer = new SnapshotRetention(GRACE, 1);

    /** The timelines that exist and are not deleted. */
    private final List<SimTimeline> live = new ArrayList<>();

    /** Until this time the Pageservers doubt the clock, and so must delete nothing. */
    private final long trustedAt;

    private int timelines;
    private long commits;
    private boolean checkPlanned;
    private boolean quiet;

    private HistorySimulation(long seed, Trace trace, boolean encrypted) {
        scheduler = new SimScheduler(seed, trace);
        InstantSource time = () -> BEGIN.plusMillis(scheduler.now() / SimScheduler.MILLI);
        clock = time.withZone(ZoneOffset.UTC);
        tasks = new SimTasks(scheduler, coverage);
        bucket = SimBucket.create(tasks, this::added, this::removed, encrypted);
        rules = new HistoryRules(bucket);
        redo = new SimRedo(bucket, scheduler, tasks, clock, rules);
        readers = new SimReaders(bucket, scheduler, tasks, clock, rules, coverage);
        trustedAt = scheduler.chance(0.1) ? scheduler.between(0, 60 * MINUTE) : 0;
        pageservers = List.of(
                new HistoryCollector(bucket, GRACE, clock, this::trustsClock, 1),
                new HistoryCollector(bucket, GRACE, clock, this::trustsClock, 1));
    }

    /**
     * An even seed has an encrypted bucket.
     *
     * @throws Violation if a rule is broken
     */
    public static Coverage run(long seed, Trace trace) {
        return run(seed, trace, seed % 2 == 0);
    }

    public static Coverage run(long seed, Trace trace, boolean encrypted) {
        HistorySimulation simulation = new HistorySimulation(seed, trace, encrypted);
        try {
            simulation.run();
            return simulation.coverage;
        } finally {
            simulation.scheduler.close();
        }
    }

    private void run() {
        live.add(new SimTimeline(
                SimTimeline.base(newId(), 1, Lsn.ZERO),
                new long[SimTimeline.PAGES],
                Instant.EPOCH,
                BEGIN,
                any(RETENTIONS)));
        long busy = scheduler.between(60, 180) * MINUTE;
        for (int i = scheduler.random().nextInt(30, 72); i > 0; i--) {
            scheduler.at(null, scheduler.between(0, busy), this::act);
        }
        runAll();
        quiet = true;
        long quietEnd = scheduler.now() + QUIET.toMillis() * SimScheduler.MILLI;
        databases().forEach(timeline -> fallAsleep(timeline, quietEnd));
        directlyAfter(trustedAt, () -> any(pageservers).sweep());
        directlyAfter(quietEnd - scheduler.now(), this::checkAtRest);
        runAll();
    }

    /**
     * The last snapshot may wait for hours, during which collections go on. A Pageserver repeats it until it succeeds:
     * without any manifest, no layer is ever deleted.
     */
    private void fallAsleep(SimTimeline timeline, long quietEnd) {
        long wait = scheduler.chance(0.5) ? scheduler.between(0, 360 * MINUTE) : 0;
        directlyAfter(0, () -> redo.archiveAll(timeline));
        if (wait > trustedAt) {
            long snapshotAt = scheduler.now() + wait;
            scheduler.at(null, trustedAt, () -> collectWhenDue(timeline, snapshotAt));
        }
        directlyAfter(wait, () -> snapshot(timeline));
        scheduler.at(null, Math.max(wait, trustedAt), () -> collectWhenDue(timeline, quietEnd));
    }

    private List<SimTimeline> databases() {
        return live.stream().filter(timeline -> timeline.pointOf.isEmpty()).toList();
    }

    private void runAll() {
        while (scheduler.step()) {
            // Each step checks the rules.
        }
    }

    private boolean trustsClock() {
        return scheduler.now() >= trustedAt;
    }

    private void act() {
        int choice = scheduler.random().nextInt(120);
        if (databases().isEmpty() || choice < 4) {
            tasks.start("sweep", () -> any(pageservers).sweep(), succeeded -> {});
            return;
        }
        SimTimeline timeline = any(databases());
        if (choice < 28) {
            write(timeline);
        } else if (choice < 38) {
            wakeBriefly(timeline, scheduler.random().nextInt(1, scheduler.chance(0.1) ? 32 : 6));
        } else if (choice < 62) {
            tasks.start("collect", () -> collect(timeline), succeeded -> {});
        } else if (choice < 68) {
            thin(timeline);
        } else if (choice < 86) {
            seal(any(live));
        } else if (choice < 91) {
            read(timeline);
        } else if (choice < 95) {
            timeline.retention = any(RETENTIONS);
        } else if (choice < 102) {
            readers.startReplica(timeline);
        } else if (choice < 115) {
            readers.changeSlot(timeline);
        } else if (timelines > 1) {
            SimTimeline unwanted = any(live);
            live.remove(unwanted);
            unwanted.deleted = true;
            delete(unwanted.id());
        }
    }

    /** Lets generations follow each other that commit once, and whose WAL is archived without a snapshot. */
    private void wakeBriefly(SimTimeline timeline, int generations) {
        if (generations == 0 || timeline.former || timeline.deleted) {
            return;
        }
        coverage.count(HistoryVisited.SNAPSHOTS_DELAYED);
        timeline.restartWriter();
        commit(timeline, 0);
        tasks.start(
                "archive",
                () -> redo.archiveAll(timeline),
                succeeded ->
                        scheduler.at(null, scheduler.between(0, MINUTE), () -> wakeBriefly(timeline, generations - 1)));
    }

    /** The clock of a commit may be a minute wrong. Most writes change few pages, so that snapshots share layers. */
    private void commit(SimTimeline timeline, int page) {
        long id = ++commits * SimTimeline.PAGES + (scheduler.now() + page) % SimTimeline.PAGES;
        timeline.commit(new SimTimeline.Commit(id, clock.instant().plusMillis(scheduler.between(-60_000, 60_000))));
    }

    /** Commits, and lets one or both Pageservers make a snapshot. */
    private void write(SimTimeline timeline) {
        if (scheduler.chance(0.2)) {
            timeline.restartWriter();
        }
        for (int i = timeline.former ? 0 : scheduler.random().nextInt(1, 20); i > 0; i--) {
            commit(timeline, i % 2);
        }
        for (int i = scheduler.chance(0.15) ? 2 : 1; i > 0; i--) {
            tasks.start("redo", () -> snapshot(timeline), succeeded -> {});
        }
    }

    private void snapshot(SimTimeline timeline) throws IOException {
        coverage.count(redo.snapshot(timeline) ? HistoryVisited.SNAPSHOTS_PUBLISHED : HistoryVisited.SNAPSHOTS_FAILED);
    }

    private Optional<Instant> collect(SimTimeline timeline) throws IOException {
        coverage.count(HistoryVisited.COLLECTIONS);
        Instant keepFrom = clock.instant().minus(timeline.retention);
        timeline.keptFrom = SimTimeline.later(timeline.keptFrom, keepFrom);
        if (timeline.snapshotAt.filter(keepFrom::isAfter).isPresent()
                && timeline.lastCommitAt(timeline.end()).isAfter(keepFrom.plusSeconds(60))) {
            coverage.count(HistoryVisited.COLLECTIONS_WITH_ONLY_WAL_IN_THE_WINDOW);
        }
        return any(pageservers).collect(timeline.base(), keepFrom).again();
    }

    private void thin(SimTimeline timeline) {
        if (trustsClock()) {
            tasks.start("thin", () -> timer.thin(new SnapshotStore(bucket, timeline.id()), clock.millis()), done -> {});
        }
    }

    /** A generation holds the newest snapshot, and reads it much later. */
    private void read(SimTimeline timeline) {
        if (timeline.hasReader) {
            return;
        }
        timeline.hasReader = true;
        SnapshotStore store = new SnapshotStore(bucket, timeline.id());
        SimTasks.Work work = () -> {
            int generation = timeline.generation();
            tasks.hurry();
            Optional<Manifest> newest = store.newest();
            if (newest.isEmpty()) {
                return;
            }
            store.hold(generation, newest.get());
            scheduler.ownFiber().pause(scheduler.between(0, 60 * MINUTE));
            try {
                rules.read(newest.get());
                coverage.count(HistoryVisited.HELD_SNAPSHOTS_READ);
                if (timeline.hasGenerationsBetween(newest.get().end(), timeline.end())) {
                    coverage.count(HistoryVisited.HOLDS_ACROSS_UNREPLAYED_GENERATIONS);
                }
            } catch (FileNotFoundException e) {
                if (!timeline.deleted && timeline.generation() == generation) {
                    throw new Violation("H1", "a held snapshot lacks a layer: " + e.getMessage(), e);
                }
            }
            store.release(generation, newest.get());
        };
        tasks.start("reader", work, succeeded -> timeline.hasReader = false);
    }

    private void delete(TimelineId timeline) {
        coverage.count(HistoryVisited.DELETIONS);
        directlyAfter(0, () -> {
            if (!bucket.list(Pins.pins(timeline)).isEmpty()) {
                coverage.count(HistoryVisited.DELETIONS_OF_PARENTS);
            }
        });
        // Once the marker exists, sweeps must finish the deletion.
        tasks.start("delete", () -> any(pageservers).delete(timeline), succeeded -> {
            if (!bucket.has(Pins.DELETED + timeline)) {
                delete(timeline);
            }
        });
    }

    private void seal(SimTimeline source) {
        if (trustsClock() && timelines < MOST_TIMELINES) {
            Seal seal = new Seal(source);
            if (source.pointOf.isPresent()) {
                seal.begin(true);
            } else {
                tasks.start("archive", () -> redo.archiveAll(source), seal::begin);
            }
        }
    }

    /** A branch, a restore or a restore point. Its attempts are repeated until one ends it, or it is abandoned. */
    private final class Seal {
        private final SimTimeline source;
        private final boolean restore = scheduler.chance(0.2);
        private final boolean point = !restore && scheduler.chance(0.3);
        private final SealRequest request;
        private @Nullable Sealed result;
        private boolean abandoned;

        Seal(SimTimeline source) {
            this.source = source;
            this.request = new SealRequest(
                    newId(),
                    SimRedo.IMAGE,
                    source.base(),
                    anyCut(),
                    restore ? source.end() : Lsn.ZERO,
                    restore || point ? SealRequest.Contents.UNCHANGED : SealRequest.Contents.BRANCH,
                    new TimelineOwner("id", "tenant", "name"));
        }

        private SealRequest.Cut anyCut() {
            if (source.pointOf.isPresent()) {
                return new SealRequest.Cut(source.end(), Optional.of(source.end()), Optional.empty());
            }
            long earliest = source.windowBegin().minus(GRACE).toEpochMilli();
            return switch (scheduler.random().nextInt(4)) {
                case 0 -> new SealRequest.Cut(source.end(), Optional.empty(), Optional.empty());
                case 1 -> {
                    Lsn lsn = source.position(scheduler.random().nextInt(source.commits() + 1));
                    yield new SealRequest.Cut(lsn, Optional.of(lsn), Optional.empty());
                }
                default -> {
                    Instant time = Instant.ofEpochMilli(scheduler.between(earliest, clock.millis()));
                    yield new SealRequest.Cut(source.end(), Optional.empty(), Optional.of(time));
                }
            };
        }

        void begin(boolean archived) {
            if (!archived) {
                return;
            }
            attempt();
            if (scheduler.chance(0.3)) {
                coverage.count(HistoryVisited.SEALS_WITH_TWO_ATTEMPTS);
                scheduler.at(null, scheduler.between(0, 3 * MINUTE), this::attempt);
            }
            if (scheduler.chance(0.1)) {
                scheduler.at(null, scheduler.between(0, 5 * MINUTE), this::abandon);
            }
        }

        private boolean isOpen() {
            return result == null && !abandoned;
        }

        private void attempt() {
            if (isOpen()) {
                tasks.start("seal", this::runAttempt, succeeded -> {
                    if (scheduler.chance(0.2)) {
                        abandon();
                    }
                    attempt();
                });
            }
        }

        private void runAttempt() throws IOException {
            tasks.hurryFrom(new SnapshotStore(bucket, request.timeline()).manifests());
            SealProtocol protocol = new SealProtocol(
                    bucket, any(pageservers), redo.archive(source.id()), Runnable::run, scheduler.random(), request);
            try {
                succeed(protocol.run(this::replay));
            } catch (SealRefusedException e) {
                if (isOpen()) {
                    HistoryRules.checkRefusal(source, request.cut(), String.valueOf(e.getMessage()));
                    coverage.count(HistoryVisited.SEALS_REFUSED);
                    abandon();
                }
            }
        }

        private Origin replay(Optional<Manifest> start, WalArchive.End wal) throws IOException {
            if (start.isEmpty()) {
                coverage.count(HistoryVisited.SEALS_OVER_THE_BASE_IMAGE);
            } else if (source.hasGenerationsBetween(start.get().end(), wal.end())) {
                coverage.count(HistoryVisited.SEALS_OVER_UNREPLAYED_GENERATIONS);
            }
            try {
                return redo.seal(request, start, wal);
            } catch (FileNotFoundException e) {
                // The replay begins when the pin holds, because the simulation runs nothing beside it.
                if (!abandoned && !bucket.has(Origin.key(request.timeline())) && result == null) {
                    scheduler.fail(new Violation("H1", "a pin has not kept what its seal reads: " + e.getMessage(), e));
                }
                throw e;
            }
        }

        private void succeed(Sealed sealed) {
            if (abandoned) {
                return;
            }
            if (result != null) {
                if (result.base().systemIdentifier() != sealed.base().systemIdentifier()
                        && live.stream().anyMatch(timeline -> timeline.id().equals(request.timeline()))) {
                    throw new Violation("H3", "two attempts of a seal have different results: " + request.timeline());
                }
                return;
            }
            HistoryRules.checkCut(source, request.cut(), sealed);
            result = sealed;
            source.former |= restore;
            coverage.count(
                    restore
                            ? HistoryVisited.RESTORES
                            : point ? HistoryVisited.RESTORE_POINTS : HistoryVisited.BRANCHES);
            source.pointOf.ifPresent(database -> coverage.count(HistoryVisited.SEALS_OF_RESTORE_POINTS));
            if (source.base().systemIdentifier() != 1) {
                coverage.count(HistoryVisited.BRANCHES_OF_BRANCHES);
            }
            Lsn cut = sealed.cut();
            SimTimeline child = new SimTimeline(
                    sealed.base(), source.pagesAt(cut), source.lastCommitAt(cut), clock.instant(), any(RETENTIONS));
            child.pointOf = point ? Optional.of(source) : Optional.empty();
            live.add(child);
            directlyAfter(0, () -> {
                rules.checkKept(child);
                rules.checkContents(child);
            });
        }

        private void abandon() {
            if (isOpen()) {
                abandoned = true;
                coverage.count(HistoryVisited.SEALS_ABANDONED);
                delete(request.timeline());
            }
        }
    }

    /** A sleeping database is collected only when the last collection has asked for it. */
    private void collectWhenDue(SimTimeline timeline, long until) {
        directlyAfter(
                0,
                () -> collect(timeline).ifPresent(again -> {
                    long delay = ChronoUnit.MICROS.between(clock.instant(), again);
                    if (scheduler.now() + delay < until) {
                        coverage.count(HistoryVisited.COLLECTIONS_OF_SLEEPING_DATABASES);
                        scheduler.at(null, delay, () -> collectWhenDue(timeline, until));
                    }
                }));
    }

    private void checkAtRest() throws IOException {
        // One sweep may remove a marker's last pin only after it has passed that marker.
        pageservers.getFirst().sweep();
        pageservers.getFirst().sweep();
        for (SimTimeline timeline : live) {
            rules.checkKept(timeline);
            rules.checkContents(timeline);
            readers.checkSlot(timeline);
            timeline.pointOf
                    .filter(source -> source.windowBegin().isAfter(timeline.windowBegin()))
                    .ifPresent(source -> coverage.count(HistoryVisited.RESTORE_POINTS_READ_BEYOND_THE_WINDOW));
        }
        rules.checkMinimal(live, clock.instant());
    }

    private void added(String key) {
        if (key.contains("/anchors/")) {
            coverage.count(HistoryVisited.NEWEST_MANIFESTS_MARKED_AS_ANCHORS);
        } else if (key.endsWith("/trimmed")) {
            coverage.count(HistoryVisited.BASE_IMAGES_GIVEN_UP);
        } else if (key.contains("/snapshots/")) {
            planCheck();
        }
    }

    private void removed(String key) {
        if (key.contains("/snapshots/")) {
            removed(key, HistoryVisited.MANIFESTS_DELETED);
        } else if (key.contains("/snapshot-copies/") && !quiet && scheduler.chance(0.2)) {
            databases().forEach(timeline -> directlyAfter(0, () -> readers.raceCollector(timeline, key)));
        } else if (key.contains("/layers/")) {
            removed(key, HistoryVisited.LAYERS_DELETED);
        } else if (key.contains("/wal/") && !key.endsWith(".history")) {
            removed(key, HistoryVisited.WAL_SEGMENTS_DELETED);
        } else if (key.contains("/lineage/")) {
            removed(key, HistoryVisited.LINEAGE_CHUNKS_DELETED);
        } else if (key.contains("-only-")) {
            removed(key, HistoryVisited.PINS_NARROWED);
        } else if (key.startsWith(Pins.DELETED)) {
            removed(key, HistoryVisited.MARKERS_REMOVED);
        } else if (key.startsWith("attempts/") && quiet) {
            removed(key, HistoryVisited.ATTEMPTS_SWEPT);
        }
    }

    private void removed(String key, HistoryVisited kind) {
        coverage.count(kind);
        if (!trustsClock()) {
            scheduler.fail(new Violation("clock", "deleted while the clock is in doubt: " + key));
        }
        planCheck();
    }

    /** A broken manifest stays for the grace period at least, so one check can follow many changes. */
    private void planCheck() {
        if (!checkPlanned) {
            checkPlanned = true;
            directlyAfter(8 * MINUTE, () -> {
                checkPlanned = false;
                for (SimTimeline timeline : live) {
                    rules.checkKept(timeline);
                    readers.checkSlot(timeline);
                }
            });
        }
    }

    /** Runs work outside a task: at one instant, and without faults. */
    private void directlyAfter(long delay, SimTasks.Work work) {
        scheduler.at(null, delay, () -> {
            try {
                work.run();
            } catch (IOException e) {
                throw new Violation("H1", "object storage cannot be read: " + e.getMessage(), e);
            }
        });
    }

    private TimelineId newId() {
        return new TimelineId("%032x".formatted(++timelines));
    }

    private <T> T any(List<T> choices) {
        return choices.get(scheduler.random().nextInt(choices.size()));
    }
}
