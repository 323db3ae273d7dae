package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.event.EventFixtures.replacement;
import static io.spg99.lifecycle.database.event.EventFixtures.restoreStarted;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.base.time.DeletionTime;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.DeletionPolicy;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.HistoryServices;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.database.event.StopCause;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.lifecycle.view.HistoryView;
import io.spg99.lifecycle.view.RestorePointView;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.settings.DatabaseSetting;
import io.spg99.storage.history.Preparation;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;

/**
 * A real Database actor with a schedule, over a {@link ModelBucket}. Wakes and restores are written into its journal. As
 * in a cluster, the actor runs only after those and when the catalog says that it is due, and always starts from its
 * journal. The clock begins on Sunday, 2026-11-22, at 10:00.
 */
final class ScheduledDatabase {

    /** Frequent snapshots keep the many recoveries short. */
    static final Config CONFIG = ConfigFactory.parseString("""
                    spg99.lifecycle.database.snapshot-every = 5
                    pekko.persistence.testkit.snapshots.serialize = false
                    """).withFallback(World.CONFIG);

    private static final Duration RETRY = Duration.ofHours(6);

    final ModelBucket bucket = new ModelBucket();
    final World world;

    /** The gaps in time that are in doubt. */
    volatile List<DeletionTime.Gap> gaps = List.of();

    private final TestProbe<HistoryReply> answers;
    private Tunables tunables = Samples.TUNABLES;
    private TimelineBase base = Samples.BASE;
    private int generation = 1;
    private int runs;

    ScheduledDatabase(ActorTestKit kit, String schedule) {
        this(kit, schedule, Optional.empty());
    }

    /** @param parent present for a branch */
    ScheduledDatabase(ActorTestKit kit, String schedule, Optional<LocatedMoment> parent) {
        answers = kit.createTestProbe();
        world = new World(
                kit,
                new HistoryServices(
                                bucket,
                                0,
                                DatabaseFixtures.unboundLags(),
                                group -> true,
                                DeletionPolicy.FINAL,
                                Optional.empty(),
                                DeletionTime::of)
                        .withDeletionTime(now -> new DeletionTime(now, gaps)));
        world.deletesTimelines.set(true);
        bucket.clock = world.clock;
        bucket.isDeleted = world.store.deletedTimelines::contains;
        bucket.begin(base, "empty");
        DatabaseSpec spec = Samples.spec(world.id);
        write(
                new DatabaseEvent.DatabaseCreated(
                        parent.map(source -> spec.withFrom(new Copy(source, false)))
                                .orElse(spec),
                        now()),
                DatabaseEvent.BaseMade.of(new Base("image", base), now()),
                new DatabaseEvent.TimelineCreated(now()));
        set(DatabaseSetting.POINT_SCHEDULE, schedule);
    }

    Instant now() {
        return world.clock.instant();
    }

    /** Returns how often the catalog has made the actor run. */
    int runs() {
        return runs;
    }

    /** Returns what the catalog has. */
    HistoryView view() {
        return world.catalog.views.getLast().history();
    }

    void set(DatabaseSetting setting, String value) {
        tunables = StoredSettings.with(tunables, setting, value);
        world.database.tell(new Database.Change(tunables, Optional.empty(), world.replies.getRef()));
        world.accepted();
    }

    void write(DatabaseEvent... events) {
        world.awaitIdle();
        world.journal.persistForRecovery("Database|" + world.id, Arrays.asList((Object[]) events));
        run();
    }

    private void run() {
        world.restart();
        // The answer comes after the recovery.
        ask(new PointRequest.Show(Optional.of("any")));
    }

    /** Moves the clock, and does what a control node does on the way. */
    void passTo(Instant time) {
        Instant earliest = now();
        while (view().historyDueAt().isPresent()) {
            Instant next = Collections.max(List.of(view().historyDueAt().get(), earliest));
            if (next.isAfter(time)) {
                break;
            }
            jumpTo(next);
            runs++;
            run();
            boolean stillDue = view().historyDueAt().filter(now()::isBefore).isEmpty();
            earliest = stillDue ? now().plus(RETRY) : now();
        }
        jumpTo(time);
    }

    /** Moves the clock while the platform is down. */
    void jumpTo(Instant time) {
        world.clockAdvances(Duration.between(now(), time));
    }

    /** Runs the actor if it is due, without the pause after a failure. */
    void reconcile() {
        passTo(now());
    }

    /** Wakes the database for a minute, and commits these rows. */
    void commit(String rows) {
        use(now().plusSeconds(60), Map.of(now().plusSeconds(30), rows));
    }

    void read() {
        use(now().plusSeconds(60), Map.of());
    }

    /** Wakes the database now, and lets it sleep with a complete archive. */
    void use(Instant until, Map<Instant, String> commits) {
        Instant start = now();
        generation++;
        new TreeMap<>(commits).forEach((at, rows) -> bucket.append(base.timeline(), at, Optional.of(rows)));
        bucket.append(base.timeline(), until, Optional.empty());
        jumpTo(until);
        write(
                new DatabaseEvent.GenerationStarting(generation, start),
                new DatabaseEvent.GenerationReady(generation, Samples.WRITER, 1, Optional.empty(), start),
                new DatabaseEvent.StoppingStarted(generation, StopCause.IDLE, until),
                new DatabaseEvent.GenerationEnded(
                        generation,
                        true,
                        "stopped",
                        Optional.of(until),
                        Optional.of(measures(generation)),
                        until,
                        Optional.empty()));
    }

    private Measures measures(int archivedGeneration) {
        Lsn end = bucket.end(base.timeline());
        return Measures.NONE
                .withWalEnd(end)
                .withSnapshot(end, 10)
                .with(new Measures.Archive(end, now(), archivedGeneration, 0));
    }

    /** Gives the database a new timeline with these rows. */
    void restore(String rows) {
        replace(rows, Replacement.Kind.RESTORE, new Copy(present(), true));
    }

    void reset(String rows, LocatedMoment parent, Preparation preparation) {
        replace(rows, Replacement.Kind.RESET, new Copy(parent, false).with(Optional.of(preparation)));
    }

    private void replace(String rows, Replacement.Kind kind, Copy from) {
        Lsn formerEnd = bucket.end(base.timeline());
        Lsn start = base.start().plus(1L << 32);
        TimelineId timeline = new TimelineId("%032x".formatted(start.value()));
        base = new TimelineBase(timeline, 1, base.segmentSize(), start, base.firstWal());
        bucket.begin(base, rows);
        Replacement replacement =
                replacement(kind, from.source().databaseId(), "app", Optional.of(now()), formerEnd, List.of());
        write(
                restoreStarted(timeline.value(), from, now()),
                new DatabaseEvent.TimelineReplaced(
                        StoredBase.of(new Base("image", base)),
                        0,
                        generation,
                        formerEnd,
                        0,
                        replacement,
                        measures(0),
                        now()),
                new DatabaseEvent.TimelineCreated(now()));
    }

    LocatedMoment present() {
        return new LocatedMoment(
                world.id,
                "app",
                StoredBase.of(new Base("image", base)),
                bucket.end(base.timeline()),
                Optional.empty(),
                Optional.of(now()));
    }

    HistoryReply ask(PointRequest request) {
        return answerTo(DatabaseFixtures.points(request, answers.getRef()));
    }

    HistoryReply locate(String point) {
        return answerTo(new Database.Locate(Moment.named(point), answers.getRef()));
    }

    private HistoryReply answerTo(Database.Command request) {
        world.database.tell(request);
        HistoryReply reply = answers.receiveMessage();
        world.awaitIdle();
        return reply;
    }

    /** Returns the points of the answer, oldest first. */
    List<RestorePointView> points(PointRequest request) {
        return assertInstanceOf(HistoryReply.Points.class, ask(request))
                .points()
                .reversed();
    }

    List<RestorePointView> points() {
        return points(new PointRequest.Show(Optional.empty()));
    }

    String rowsOf(RestorePointView point) {
        return point.state().equals(RestorePointView.READY)
                ? bucket.rowsOfPoint(new TimelineId(point.operationId().orElseThrow()))
                : point.state();
    }
}
