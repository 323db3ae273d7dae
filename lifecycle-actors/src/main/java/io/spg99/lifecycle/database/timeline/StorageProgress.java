package io.spg99.lifecycle.database.timeline;

import io.spg99.base.time.ClusterClock;
import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.limit.ContentsReport;
import io.spg99.compute.slot.SlotReport;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.HistoryServices;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.InternalMessage.FromPageserver;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.QuorumChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.Backdating;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineMeasured;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.SnapshotWait;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.DatabaseSize;
import io.spg99.lifecycle.model.StorageState;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.history.WalContents;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.pageserver.PageserverReply;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.safekeeper.WalSource;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Tracks how far a database's WAL and snapshots have come, and passes that on between the quorum, the Pageserver and
 * the writer.
 */
public final class StorageProgress {

    /** About the time that the cluster needs to notice a lost Pageserver. */
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    /** A writer that was killed during a stop leaves WAL after its last checkpoint, which no snapshot can contain. */
    private static final Duration LAST_SNAPSHOT_LIMIT = Duration.ofDays(1);

    /** The system database reports no less WAL than this part of the amount that makes a snapshot due. */
    private static final int ROUTINE_PARTS = 16;

    /** A Pageserver waits no longer than this for a long gap to fill. */
    private static final Duration PLAN_LIMIT = Duration.ofSeconds(30);

    /** The clock may be changed while a timer runs. */
    private static final Duration LONGEST_TIMER = Duration.ofHours(1);

    private record PlannedGap(long bytes, Instant until) {}

    private record SizeReport(int generation, ContentsReport.Size size) {}

    private final DatabaseContext actor;
    private final Computes computes;
    private final QuorumChild quorum;
    private final ActorRef<PageserverReply> pageserverReplies;

    private final SnapshotDelay delay;
    private final ReportedChanges changes = new ReportedChanges();

    private Measures measures = Measures.NONE;

    /** The quorum's last report of the WAL. */
    private Optional<QuorumEvent.Advanced> lastAdvance = Optional.empty();

    /** The Pageserver that got that report last; empty if there was none. */
    private Optional<ActorRef<PageserverCommand>> told = Optional.empty();

    /** How often {@link #onCheckDue} has found that report without a snapshot. */
    private long checks;

    private Optional<Instant> unarchivedSince = Optional.empty();

    /** The writer's last report. Its estimate of a recovery changes each second, so nothing stores it. */
    private Optional<GenerationEvent.Load> lastLoad = Optional.empty();

    private Optional<PlannedGap> plannedGap = Optional.empty();

    /** A writer repeats its last measurement in each report. */
    private Optional<SizeReport> lastSize = Optional.empty();

    public StorageProgress(DatabaseContext actor, Computes computes, QuorumChild quorum) {
        this.actor = actor;
        this.computes = computes;
        this.quorum = quorum;
        this.pageserverReplies = actor.context().messageAdapter(PageserverReply.class, FromPageserver::new);
        HistoryServices history = actor.services().historyServices();
        this.delay = new SnapshotDelay(
                history.routineCommits().isPresent() ? 0 : history.lags().walForSnapshot());
    }

    public void onAdvanced(Existing database, QuorumEvent.Advanced advanced) {
        onWalEnd(advanced.end());
        lastAdvance = Optional.of(advanced);
        delay.onReport(known(database), advanced, database.made().timeline().segmentSize(), actor.now());
        snapshotDueAt(database).ifPresent(this::startTimer);
    }

    // ---- WAL that waits for its snapshot ------------------------------------------------------------------------

    public void onFallingAsleep(Existing database) {
        delay.onFallingAsleep(database.generation());
    }

    public void onStoppedCleanly(Existing database) {
        delay.onStoppedCleanly(database.generation());
    }

    /** The request also concerns a database that sleeps already. A writer that runs gets the snapshot at its end. */
    public void onStopRequested(Existing database) {
        delay.onFallingAsleep(0);
        if (database.lifecycle() != Lifecycle.READY) {
            hurrySnapshot(database);
        }
    }

    /** Makes the snapshot of ended generations due, if it waits. */
    public void hurrySnapshot(Existing database) {
        if (delay.hurry(known(database))) {
            proceedLater();
        }
    }

    private void proceedLater() {
        actor.tellSelf(new InternalMessage.FromHistory(HistoryEvent.Proceed.INSTANCE));
    }

    /** Returns from where the last upload of a generation must examine the WAL, if that is to wait. */
    public Optional<Lsn> unexaminedFrom(Lsn end) {
        return delay.unexaminedFrom(end);
    }

    /** The last upload of a generation has ended. */
    public void onExamined(Existing database, QuorumEvent.Advanced wal, Optional<WalContents> contents) {
        if (delay.unexaminedFrom(wal.end()).isEmpty()) {
            return;
        }
        Duration retention = database.spec().tunables().retention().history();
        Optional<SnapshotWait> wait = delay.onExamined(known(database), wal, contents, retention, actor.now());
        if (wait.isPresent()) {
            measures = measures.with(wait.get());
        } else {
            endWait(database);
            askForSnapshot(database);
        }
    }

    /**
     * Ends the wait if it is due, and otherwise sets the timer. A sleeping database persists the end first, because a
     * wake relies on the journal to know that no newer snapshot exists.
     */
    public Optional<DatabaseStep.Go> proceed(Existing database) {
        Optional<Instant> due = snapshotDueAt(database);
        if (due.filter(time -> !time.isAfter(actor.now())).isEmpty()) {
            due.ifPresent(this::startTimer);
            return Optional.empty();
        }
        endWait(database);
        if (!database.isAsleep()) {
            askForSnapshot(database);
            return Optional.empty();
        }
        TimelineMeasured measured = new TimelineMeasured(known(database), Optional.empty(), actor.now());
        return Optional.of(DatabaseStep.go("a snapshot is due", this::askForSnapshot, measured));
    }

    private Optional<Instant> snapshotDueAt(Existing database) {
        Measures known = known(database);
        Instant now = actor.now();
        boolean wasSetBack = known.currentWait()
                .flatMap(SnapshotWait::changedAt)
                .filter(changed -> ClusterClock.isAhead(changed, now))
                .isPresent();
        Optional<Instant> ofChanges =
                new HistoryPlan(database, known).snapshotDueAt().map(due -> wasSetBack ? now : due);
        return Stream.concat(ofChanges.stream(), delay.dueAt(now).stream())
                .filter(due -> database.lifecycle() != Lifecycle.CREATING)
                .min(Comparator.naturalOrder());
    }

    private void startTimer(Instant due) {
        long millis = Duration.between(actor.now(), due).toMillis() + 1;
        actor.timers()
                .start(DatabaseTimer.SNAPSHOT_DUE, Duration.ofMillis(Math.clamp(millis, 1, LONGEST_TIMER.toMillis())));
    }

    private void endWait(Existing database) {
        delay.end(lastAdvance);
        known(database)
                .currentWait()
                .filter(SnapshotWait::waits)
                .ifPresent(wait -> measures = measures.with(wait.ended(actor.now())));
    }

    /** A Pageserver takes a running writer's report for a request only when it is repeated. */
    private void askForSnapshot(Existing database) {
        if (awaitsSnapshot(database)) {
            tellPageserver(database);
            if (!lastAdvance.orElseThrow().over()) {
                tellPageserver(database);
            }
        }
    }

    // ---- what the quorum, the archive and the Pageserver report -------------------------------------------------

    /**
     * Notes if this machine's clock, by which the writer dates its commits, is behind. The WAL cannot show that. Returns
     * true if the journal lacks the note.
     */
    public boolean noteBackdating(Existing database) {
        Duration behind = ClusterClock.OF_PROCESS.error().negated();
        if (behind.isPositive()) {
            Instant now = actor.now();
            Optional<Backdating> last =
                    known(database).backdating().filter(note -> note.concerns(database.historyStart(now), now));
            measures = measures.withBackdating(Optional.of(Backdating.covering(last, behind, now)));
        }
        return !known(database).backdating().equals(database.measures().backdating());
    }

    public void onWalEnd(Lsn end) {
        measures = measures.withWalEnd(end);
        if (unarchivedSince.isEmpty()
                && measures.archive()
                        .filter(archive -> !end.isAfter(archive.end()))
                        .isEmpty()) {
            unarchivedSince = Optional.of(actor.now());
        }
    }

    /** Promises have shown where the WAL of a sleeping database ends. A writer that was lost has not reported that. */
    public void onEndFound(Existing database, QuorumEvent.Advanced wal) {
        boolean reported = lastAdvance
                .filter(last -> last.over() && last.end().equals(wal.end()))
                .isPresent();
        onAdvanced(database, wal);
        if (!reported && (awaitsSnapshot(database) || needsNoSnapshot(database, wal))) {
            tellPageserver(database);
        }
    }

    /** @param seenAt when the end of the archive was the end of the WAL, as far as the actor knew */
    public void onArchived(Existing database, Measures.Archive archive, Instant seenAt) {
        if (!archive.end().isBefore(HistoryWindow.archivedEnd(database, known(database)))) {
            measures = measures.with(archive);
        }
        unarchivedSince =
                measures.walEnd().filter(end -> end.isAfter(archive.end())).map(end -> seenAt);
    }

    /** The commits that the archive lacks so far are not meant to be there yet, so they are no lag. */
    public void onUploadDelayed() {
        unarchivedSince = Optional.empty();
    }

    public ReportedChanges changes() {
        return changes;
    }

    /** Notes what any generation reports about the contents. Returns true if the storage state is another one now. */
    public boolean onContents(Existing database, GenerationEvent event) {
        Optional<ContentsReport> report = switch (event) {
            case GenerationEvent.Load load -> load.contents();
            case GenerationEvent.Ended ended -> {
                changes.onEnded(ended);
                yield ended.contents();
            }
            default -> Optional.empty();
        };
        report.ifPresent(changes::onReport);
        return report.flatMap(ContentsReport::size)
                .map(size -> new SizeReport(event.generation(), size))
                .filter(size -> computes.isWriter(size.generation()) && !lastSize.equals(Optional.of(size)))
                .map(size -> onSize(database, size))
                .orElse(false);
    }

    private boolean onSize(Existing database, SizeReport report) {
        long refusalsBefore = lastSize.filter(last -> last.generation() == report.generation())
                .map(last -> last.size().refusals())
                .orElse(0L);
        lastSize = Optional.of(report);
        Optional<Long> limit = database.storageLimit();
        Optional<DatabaseSize> before = known(database).size();
        DatabaseSize size =
                DatabaseSize.after(before, report.size().bytes(), report.size().refusals() > refusalsBefore, limit);
        measures = measures.with(size);
        return size.state()
                != database.measures()
                        .size()
                        .map(stored -> stored.stateUnder(limit))
                        .orElse(StorageState.OK);
    }

    public void onSlots(List<SlotReport.Slot> slots) {
        measures = measures.withSlots(slots);
    }

    /** Returns true if the names have changed. */
    public boolean onSubscriptions(Existing database, List<String> names) {
        boolean changed = !known(database).subscriptions().orElse(List.of()).equals(names);
        if (changed) {
            measures = measures.withSubscriptions(names);
        }
        return changed;
    }

    public void onTrimmed(Existing database, Measures.Trim trim, long liveBytes) {
        Measures known = known(database);
        measures = measures.with(trim);
        if (trim.timelineId().equals(database.spec().timelineId())) {
            long shared = known.live().map(Measures.Live::shared).orElse(0L);
            // A trim has counted all objects.
            long withoutWaiting = Math.max(0, trim.storedBytes() - known.waitingBytes());
            measures = measures.withStoredBytes(withoutWaiting).with(new Measures.Live(liveBytes, shared));
        }
    }

    /** Returns since when commits have been waiting to be archived, as far as this incarnation of the actor knows. */
    public Optional<Instant> unarchivedSince() {
        return unarchivedSince;
    }

    /** Returns the Safekeepers that serve the WAL, best first; none before the quorum's first report. */
    public List<WalSource> walSources() {
        return lastAdvance.map(QuorumEvent.Advanced::sources).orElse(List.of());
    }

    /** Returns the quorum's last report, if that has WAL of the running writer. */
    public Optional<QuorumEvent.Advanced> walOfWriter(Existing database) {
        return lastAdvance.filter(last -> !last.over() && last.history().last().generation() == database.generation());
    }

    /** Forgets everything about a timeline that was replaced. */
    public void forget() {
        measures = Measures.NONE;
        lastAdvance = Optional.empty();
        delay.end(lastAdvance);
        told = Optional.empty();
        unarchivedSince = Optional.empty();
        plannedGap = Optional.empty();
    }

    public void onSnapshot(Existing database, PageserverReply.Snapshot snapshot) {
        if (snapshot.end().isAfter(snapshotEnd(database))) {
            measures = measures.with(SnapshotWait.after(snapshot.end(), actor.now(), known(database)));
        }
        measures = measures.withSnapshot(snapshot.end(), snapshot.storedBytes());
        snapshot.liveBytes().ifPresent(own -> measures = measures.with(new Measures.Live(own, snapshot.sharedBytes())));
        quorum.tell(new QuorumCommand.Horizon(snapshot.horizon()));
        computes.tellWriter(new GenerationCommand.SnapshotPublished(snapshot.end()));
    }

    /** Passes a sign of the Pageserver's progress on to the writer. */
    public void onProgress(Existing database, PageserverReply.Progress progress) {
        plannedGap = progress.plan()
                .map(plan -> new PlannedGap(plan.gap(), actor.now().plus(PLAN_LIMIT)));
        computes.tellWriter(new GenerationCommand.SnapshotPublished(
                snapshotEnd(database), Optional.of(progress.cost()), progress.plan()));
    }

    /** Returns how many bytes of WAL the Pageserver lets pass before its next snapshot. */
    long gap() {
        return plannedGap
                .filter(planned -> actor.now().isBefore(planned.until()))
                .map(PlannedGap::bytes)
                .orElse(actor.services().historyServices().lags().walForSnapshot());
    }

    public void onLoad(GenerationEvent.Load load) {
        lastLoad = Optional.of(load);
    }

    /** Also tells the Pageserver of a new checkpoint that the last report covers, because no other report may follow. */
    public void onLoad(Existing database, GenerationEvent.Load load) {
        Optional<Lsn> before = plannedCheckpoint(database);
        onLoad(load);
        Lsn least = snapshotEnd(database)
                .plus(actor.services().historyServices().lags().walForSnapshot());
        plannedCheckpoint(database)
                .filter(checkpoint -> !before.equals(Optional.of(checkpoint)) && !checkpoint.isBefore(least))
                .filter(checkpoint ->
                        checkpoint.isBefore(lastAdvance.orElseThrow().end()))
                .ifPresent(checkpoint -> tellPageserver(database));
    }

    /**
     * Returns the writer's last checkpoint, which lets the Pageserver plan a long gap. A Safekeeper whose disk fills up
     * needs a checkpoint for each snapshot that frees WAL, so there is no plan then.
     */
    private Optional<Lsn> plannedCheckpoint(Existing database) {
        return delay.passed()
                .filter(advanced -> !advanced.over() && !advanced.diskLow())
                .flatMap(advanced -> loadOfWriter(database))
                .flatMap(GenerationEvent.Load::checkpoint);
    }

    private Optional<GenerationEvent.Load> loadOfWriter(Existing database) {
        return lastLoad.filter(load -> database.lifecycle() == Lifecycle.READY && computes.isWriter(load.generation()));
    }

    /** Returns the estimated time of a recovery, if the database is ready and its writer has reported one. */
    public Optional<Duration> recovery(Existing database) {
        return loadOfWriter(database).flatMap(GenerationEvent.Load::recovery);
    }

    /** Only a snapshot lets the Safekeepers cut a lineage, and one that exceeds a message could never get a snapshot. */
    public boolean hasTooManyTerms(Existing database, WalHistory lineage) {
        return lineage.from(snapshotEnd(database)).terms().size() >= WalHistory.MAX_TERMS_WITHOUT_SNAPSHOT;
    }

    /** Returns where the timeline begins if no snapshot is known. */
    private Lsn snapshotEnd(Existing database) {
        return known(database).snapshotEnd().orElse(database.made().timeline().end());
    }

    /**
     * Passes the quorum's report on. The system database keeps a little WAL to itself: metrics make it grow all the
     * time, and the Pageserver would spend dozens of requests on a snapshot of a few kB every ten minutes.
     */
    public void tellPageserverIfWorthwhile(Existing database, QuorumEvent.Advanced advanced) {
        HistoryServices history = actor.services().historyServices();
        long least = history.lags().walForSnapshot() / ROUTINE_PARTS;
        boolean keeps = history.routineCommits().isPresent()
                && database.lifecycle() == Lifecycle.READY
                && !advanced.over()
                && known(database)
                        .snapshotEnd()
                        .filter(snapshot -> snapshot.plus(least).isAfter(advanced.end()))
                        .isPresent();
        if (!keeps && delay.passed().equals(lastAdvance)) {
            tellPageserver(database);
        }
    }

    /**
     * Tells the Pageserver where the WAL ends, and whether the database is booting: a snapshot that is due then waits,
     * so that clients need not.
     */
    public void tellPageserver(Existing database) {
        checks = 0;
        if (delay.passed().equals(lastAdvance) || awaitsSnapshot(database)) {
            delay.passed().ifPresent(report -> tell(database, report, owner(database)));
        }
    }

    /** Repeats the last report, for which a Pageserver of any release makes a snapshot of however little WAL. */
    public void requireSnapshot(Existing database) {
        if (database.lifecycle() != Lifecycle.READY) {
            return;
        }
        if (lastAdvance.filter(last -> !last.over()).isPresent()) {
            endWait(database);
        }
        if (awaitsSnapshot(database)) {
            tellPageserver(database);
        }
    }

    /**
     * Repeats the last report while no snapshot contains its WAL. A Pageserver that has taken the timeline over gets
     * it at once. The same Pageserver gets it again, at growing intervals, only if a generation ended there: no other
     * report follows that one, and a repeated report of a running writer would mean that commits wait.
     */
    public void onCheckDue(Existing database) {
        if (!awaitsSnapshot(database)) {
            return;
        }
        checks++;
        Optional<ActorRef<PageserverCommand>> owner = owner(database);
        QuorumEvent.Advanced advanced = delay.passed().orElseThrow();
        boolean repeatDue = advanced.over() && Long.bitCount(checks) == 1;
        if (!owner.equals(told) || repeatDue) {
            tell(database, advanced, owner);
        } else {
            actor.timers().start(DatabaseTimer.CHECK_PAGESERVER, CHECK_INTERVAL);
        }
    }

    private Optional<ActorRef<PageserverCommand>> owner(Existing database) {
        return actor.services().pageservers().of(database.made().timeline().timeline());
    }

    private void tell(Existing database, QuorumEvent.Advanced advanced, Optional<ActorRef<PageserverCommand>> owner) {
        Base base = database.made();
        if (needsNoSnapshot(database, advanced)) {
            owner.ifPresent(pageserver -> pageserver.tell(new PageserverCommand.Forget(
                    base.timeline().timeline(), actor.context().getSystem().ignoreRef())));
            return;
        }
        owner.ifPresent(pageserver -> pageserver.tell(new PageserverCommand.Advance(
                base.timeline(),
                base.image(),
                advanced.history(),
                advanced.end(),
                advanced.sources(),
                advanced.over(),
                database.lifecycle() == Lifecycle.BOOTING,
                pageserverReplies,
                snapshotEnd(database),
                plannedCheckpoint(database),
                database.spec().tenant())));
        told = owner;
        actor.timers().start(DatabaseTimer.CHECK_PAGESERVER, CHECK_INTERVAL);
    }

    /**
     * Test suites drop many small databases, and a snapshot of each would take more CPU than its wake. The archive has
     * their WAL, and a start after an undelete replays it.
     */
    private boolean needsNoSnapshot(Existing database, QuorumEvent.Advanced advanced) {
        long least = actor.services().historyServices().lags().walForSnapshot();
        return database.isHidden()
                && database.lifecycle() != Lifecycle.DELETING
                && snapshotEnd(database).plus(least).isAfter(advanced.end());
    }

    /** A report during a deletion would make a Pageserver write objects after it has answered {@code Forget}. */
    public boolean awaitsSnapshot(Existing database) {
        Lsn snapshotEnd = known(database).snapshotEnd().orElse(Lsn.ZERO);
        return database.lifecycle() != Lifecycle.DELETING
                && delay.passed()
                        .filter(advanced -> advanced.end().isAfter(snapshotEnd) && !needsNoSnapshot(database, advanced))
                        .isPresent();
    }

    /**
     * Returns true if the database was stopped and its WAL is archived, but no Pageserver has made the snapshot of its
     * end yet, although that does not wait. This needs only persistent state, so it survives the loss of a machine with
     * the Pageserver and the actor.
     */
    public boolean lacksLastSnapshot(Existing database) {
        Measures known = known(database);
        Optional<SnapshotWait> wait = known.waitOfArchive();
        Optional<Instant> wantedSince = wait.isPresent()
                ? wait.get().endedAt()
                : Optional.of(database.lastUsed().orElse(database.timelineSince()))
                        .filter(used -> database.lifecycle() == Lifecycle.STOPPED
                                && database.lastError().isEmpty());
        return database.isAsleep()
                && !database.isHidden()
                && wantedSince
                        .filter(since -> actor.now().isBefore(since.plus(LAST_SNAPSHOT_LIMIT)))
                        .isPresent()
                && known.archive()
                        .filter(archive -> archive.generation() == database.generation())
                        .filter(archive ->
                                archive.end().isAfter(database.made().timeline().end()))
                        .filter(archive ->
                                archive.end().isAfter(known.snapshotEnd().orElse(Lsn.ZERO)))
                        .isPresent();
    }

    /** Returns true if this incarnation must ask the Safekeepers about the WAL, before it can ask for that snapshot. */
    public boolean needsWalReport(Existing database) {
        return lastAdvance.isEmpty() && lacksLastSnapshot(database);
    }

    /** Returns only what was reported since the actor recovered. */
    public Measures reported() {
        return measures;
    }

    /** Returns what object storage holds for the database, its former timelines included. */
    public Optional<Long> storedBytes(Existing database) {
        return new HistoryPlan(database, known(database)).storedBytes();
    }

    /** Returns the reported measures, completed by the persisted ones. */
    public Measures known(Existing database) {
        return measures.or(database.measures());
    }
}
