package io.spg99.lifecycle.database;

import static io.spg99.lifecycle.database.event.EventFixtures.replacement;
import static io.spg99.lifecycle.database.event.EventFixtures.restoreStarted;

import io.spg99.gateway.login.PoolMode;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.BaseMade;
import io.spg99.lifecycle.database.event.DatabaseEvent.CandidateStarting;
import io.spg99.lifecycle.database.event.DatabaseEvent.CooldownEnded;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseDeleted;
import io.spg99.lifecycle.database.event.DatabaseEvent.DeletionStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.DrainStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.FormerTimelineDeleted;
import io.spg99.lifecycle.database.event.DatabaseEvent.FreezeStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationEnded;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationReady;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationStarting;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffAbandoned;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffCompleted;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffPostponed;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.ProfileChosen;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestorePointRemoved;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestorePointSet;
import io.spg99.lifecycle.database.event.DatabaseEvent.SizeChanged;
import io.spg99.lifecycle.database.event.DatabaseEvent.StoppingStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineBegun;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineMeasured;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineReplaced;
import io.spg99.lifecycle.database.event.DatabaseEvent.TunablesChanged;
import io.spg99.lifecycle.database.event.DatabaseEvent.WakeFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.WriterStopping;
import io.spg99.lifecycle.database.event.DatabaseEvent.WriterSwitched;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.database.event.StopCause;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.DuePoint;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** One of everything that is written. */
public final class Samples {

    public static final Instant AT = Instant.parse("2026-11-22T09:00:00.123456Z");
    public static final TimelineId TIMELINE = new TimelineId("0123456789abcdef0123456789abcdef");
    public static final Tunables TUNABLES =
            new Tunables(Duration.ofMinutes(5), false, Profile.L1, Profile.L1, PoolMode.TRANSACTION);
    public static final TimelineBase BASE = new TimelineBase(
            TIMELINE, 7_300_000_000_000_000_001L, 16 << 20, Lsn.parse("0/3000000"), new byte[] {1, 2, 3});
    public static final WriterAddress WRITER = new WriterAddress("127.0.0.1", 5433, null, false);

    /** The timeline of a restore. */
    public static final Base RESTORED = new Base(
            "images/17.11/base.tar.zst",
            new TimelineBase(
                    new TimelineId("fedcba9876543210fedcba9876543210"),
                    7_300_000_000_000_000_002L,
                    16 << 20,
                    Lsn.parse("2/0"),
                    new byte[] {4, 5}));

    public static final LocatedMoment SOURCE = new LocatedMoment(
            "db1",
            "app",
            StoredBase.of(new Base("images/17.11/base.tar.zst", BASE)),
            Lsn.parse("0/5000000"),
            Optional.of(AT),
            Optional.of(AT));

    static final Measures MEASURES = Measures.NONE
            .withWalEnd(Lsn.parse("2/2"))
            .with(new Measures.Live(100, 2000))
            .with(new Measures.Archive(Lsn.parse("2/2"), AT, 4, 5))
            .with(new Measures.Trim(
                    TIMELINE.value(),
                    AT,
                    Duration.ofDays(1),
                    AT,
                    Lsn.parse("0/4000000"),
                    Lsn.parse("0/5000000"),
                    123,
                    Optional.of(AT)));

    public static final RestorePoint POINT = new RestorePoint(
            "before_migration",
            RESTORED.timeline().timeline().value(),
            SOURCE,
            AT,
            Optional.of(AT),
            Optional.of(new RestorePoint.Kept(StoredBase.of(RESTORED), Lsn.parse("0/4000000"), Optional.of(AT), 789)),
            Optional.empty());

    /** Every kind of event, each once. */
    public static final List<DatabaseEvent> EVENTS = List.of(
            new DatabaseCreated(spec("db1"), AT),
            BaseMade.of(new Base("images/17.11/base.tar.zst", BASE), AT),
            new TimelineCreated(AT),
            new TunablesChanged(new Tunables(Duration.ZERO, true, Profile.L1, Profile.L5, PoolMode.TRANSACTION), AT),
            new DatabaseEvent.DatabaseRenamed("shop", AT),
            new GenerationStarting(2, AT),
            new GenerationReady(2, WRITER, 0, Optional.empty(), AT),
            new GenerationFailed(2, "out of luck", AT),
            new WakeFailed("out of luck, again", AT),
            new StoppingStarted(2, StopCause.IDLE, AT),
            new GenerationEnded(2, true, "stopped", Optional.of(AT), Optional.empty(), AT, Optional.empty()),
            new TimelineMeasured(
                    new Measures(
                            Optional.of(Lsn.parse("0/5000000")),
                            Optional.of(Lsn.parse("0/4000000")),
                            Optional.of(123L),
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty()),
                    Optional.of(AT),
                    AT),
            new ProfileChosen(Profile.L3, "asked for", AT),
            new SizeChanged(Profile.L2, AT),
            new HandoffStarted(3, Profile.L3, AT),
            new FreezeStarted(AT),
            new DrainStarted(AT),
            new HandoffPostponed("clients are at work", AT),
            new HandoffAbandoned("out of luck", AT),
            new HandoffFailed("out of luck, again", AT),
            new WriterStopping(AT),
            new CandidateStarting(AT),
            new WriterSwitched(3, WRITER, 1, AT),
            new HandoffCompleted(AT),
            new CooldownEnded(AT),
            new DatabaseEvent.StandbyStarted(4, AT),
            new DatabaseEvent.TakeoverStarted("out of luck", AT),
            new TimelineBegun(
                    TIMELINE.value(),
                    1,
                    Optional.of(Lsn.parse("0/4000000")),
                    Optional.of(AT),
                    MEASURES,
                    AT,
                    Optional.empty()),
            restoreStarted(RESTORED.timeline().timeline().value(), new Copy(SOURCE, true), AT),
            new RestoreFailed("out of luck", AT, false),
            new TimelineReplaced(
                    StoredBase.of(RESTORED),
                    1,
                    4,
                    Lsn.parse("0/6000000"),
                    456,
                    replacement(
                            Replacement.Kind.RESTORE,
                            "db1",
                            "app",
                            Optional.of(AT),
                            Lsn.parse("0/4000000"),
                            List.of("gid")),
                    MEASURES,
                    AT),
            new FormerTimelineDeleted(TIMELINE.value(), AT),
            new RestorePointSet(POINT, AT),
            new RestorePointRemoved(POINT.timelineId(), AT),
            new DatabaseEvent.ScheduleAdvanced(
                    Optional.of(new DuePoint(AT, Instant.parse("2026-11-23T00:00:00Z"))), AT),
            new DatabaseEvent.DatabaseHidden(AT.plusSeconds(3600), AT),
            new DatabaseEvent.DatabaseUndeleted("shop", "acme", AT),
            new DeletionStarted(AT),
            new DatabaseDeleted(AT));

    private Samples() {}

    public static DatabaseSpec spec(String databaseId) {
        return new DatabaseSpec(
                databaseId,
                "app",
                "t1",
                "demo",
                "tnt_0123456789",
                Profile.L1,
                TIMELINE.value(),
                TUNABLES,
                Optional.empty(),
                Optional.empty());
    }
}
