package io.spg99.compute.generation;

import static io.spg99.compute.generation.GenerationFixtures.generationSpec;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.compute.ComputeMessage;
import io.spg99.compute.job.JobReport;
import io.spg99.compute.limit.ContentsReport;
import io.spg99.compute.limit.WriteLimits;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.placement.GenerationHost;
import io.spg99.compute.replica.Replica;
import io.spg99.compute.replica.ReplicaEvent;
import io.spg99.compute.slot.SlotReport;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.compute.sql.LoginScope;
import io.spg99.compute.statement.InterruptedSession;
import io.spg99.compute.statement.RunningStatement;
import io.spg99.compute.statement.StatementFigures;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.pageserver.ReplayCost;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Everything that a Database actor and a generation on another node say to each other comes back the same from CBOR. */
public class GenerationMessagesTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final Lsn END = Lsn.parse("FFFFFFFF/FFFFFFF8");
    public static final TimelineBase BASE = new TimelineBase(
            new TimelineId("00112233445566778899aabbccddeeff"), -5, 1 << 22, new Lsn(0x3000000), new byte[] {0, -1, 7});
    public static final Recovery RECOVERY = new Recovery(
            WalHistory.of(1, new Lsn(0x3000000)).append(4, END),
            END,
            List.of(
                    new WalSource(SafekeeperId.ALL.getFirst(), "10.0.0.1", 6500, null),
                    new WalSource(SafekeeperId.ALL.getLast(), "10.0.0.2", 6501, "/run/spg99/wal")));

    public static GenerationSpec standby(int generation, int writer, int failures) {
        return new GenerationSpec(
                "db",
                "app",
                "tnt_1",
                "image",
                BASE,
                generation,
                3,
                ServerProfile.L1,
                OptionalInt.of(writer),
                failures,
                Optional.empty(),
                0,
                "tenant",
                false,
                WriteLimits.NONE,
                Optional.empty(),
                List.of(),
                true,
                false);
    }

    /** Also what {@code PlacementTest} and {@code RemoteGenerationTest} begin. */
    public static GenerationSpec spec(String databaseId, int generation, OptionalInt writer, int failures) {
        return generationSpec(
                databaseId,
                "app",
                "tnt_1",
                "image",
                BASE,
                generation,
                3,
                ServerProfile.L1,
                writer,
                failures,
                Optional.of(Instant.ofEpochSecond(1_800_000_000, 123_456_000)));
    }

    private static <T extends ComputeMessage> T copy(T message) {
        return KIT.serializationTestKit().verifySerialization(message, false);
    }

    private static void checkAll(Class<?> kind, ComputeMessage... messages) {
        Set<Class<?>> spoken = Arrays.stream(kind.getPermittedSubclasses())
                .filter(type -> type != GenerationCommand.Private.class)
                .collect(Collectors.toSet());
        assertEquals(spoken, Stream.of(messages).map(Object::getClass).collect(Collectors.toSet()));
        for (ComputeMessage message : messages) {
            assertEquals(message, copy(message));
        }
    }

    @Test
    void givenEveryCommand_whenSerialized_thenItComesBackTheSame() {
        checkAll(
                GenerationCommand.class,
                new GenerationCommand.Recover(RECOVERY),
                new GenerationCommand.TakeOver(RECOVERY),
                GenerationCommand.ShareHot.INSTANCE,
                GenerationCommand.ShareWorkingSet.INSTANCE,
                new GenerationCommand.TimelineAt(END, RECOVERY.sources(), BASE.start()),
                GenerationCommand.Checkpoint.INSTANCE,
                GenerationCommand.PrepareHandOver.INSTANCE,
                new GenerationCommand.SnapshotPublished(END, Optional.of(ReplayCost.ASSUMED), Optional.empty()),
                new GenerationCommand.SetLimits(new WriteLimits(1L << 40, 20_000_000)),
                GenerationCommand.Probe.INSTANCE,
                GenerationCommand.CustomerWaits.INSTANCE,
                GenerationCommand.Attend.INSTANCE,
                new GenerationCommand.LastUsed(Optional.of(Instant.EPOCH)),
                GenerationCommand.Stay.INSTANCE,
                GenerationCommand.Measure.INSTANCE,
                new GenerationCommand.LoginsSaved(7, true),
                new GenerationCommand.LookAtStatements(List.of("12.34")),
                new GenerationCommand.RunJobs(3, Instant.EPOCH),
                new GenerationCommand.JobsSaved(5, true),
                GenerationCommand.HandOver.INSTANCE,
                GenerationCommand.Maintain.INSTANCE,
                GenerationCommand.MaintainAtStop.INSTANCE,
                GenerationCommand.EndMaintenance.INSTANCE,
                GenerationCommand.Stop.INSTANCE,
                GenerationCommand.Kill.INSTANCE);
    }

    @Test
    void givenTheMessagesOfReplicas_whenSerialized_thenTheyComeBackTheSame() {
        checkAll(
                ReplicaEvent.class,
                new ReplicaEvent.Begun(
                        "r1", KIT.<Replica.Command>createTestProbe().getRef(), true),
                new ReplicaEvent.Replayed(
                        "r1",
                        new WriterAddress("10.0.0.1", 5432, "/run/spg99", false),
                        END,
                        Lsn.ZERO,
                        Optional.empty()),
                new ReplicaEvent.Logged("r1", List.of(new LogLine(Instant.EPOCH, "ERROR", "25006", 7, "refused"))),
                new ReplicaEvent.SleepWanted("r1"),
                new ReplicaEvent.Failed("r1", "the disk is full", false),
                new ReplicaEvent.Failed("r1", "no node has memory", true));
        for (ComputeMessage command : List.of(
                new Replica.Renew(END, RECOVERY.sources(), Lsn.ZERO, Optional.of(Instant.EPOCH)),
                new Replica.Renew(END, RECOVERY.sources(), Lsn.ZERO, Optional.empty()),
                new Replica.Follow(RECOVERY),
                Replica.Stop.INSTANCE)) {
            assertEquals(command, copy(command));
        }
    }

    @Test
    void givenEveryEvent_whenSerialized_thenItComesBackTheSame() {
        checkAll(
                GenerationEvent.class,
                new GenerationEvent.InLine(4),
                new GenerationEvent.Probed(4, GenerationEvent.Probed.Stage.FLUSH, true, false),
                new GenerationEvent.AwaitsRoom(4, "no memory", true),
                new GenerationEvent.Jobs(
                        4,
                        5,
                        3,
                        true,
                        new JobReport(
                                Optional.of(Instant.EPOCH),
                                Optional.of(Duration.ofMillis(-7)),
                                List.of("job 1"),
                                Optional.of("job 2"),
                                List.of(Duration.ofMillis(20)),
                                1,
                                List.of("job 3 has failed"),
                                Optional.empty(),
                                List.of("job 4"),
                                List.of(5L))),
                new GenerationEvent.SleepWanted(4),
                new GenerationEvent.MoveWanted(4, 1L << 33, Optional.empty()),
                new GenerationEvent.MoveWanted(4, 1, Optional.of("db2")),
                new GenerationEvent.Accepting(4, new WriterAddress("10.0.0.1", 5432, "/run/spg99/db/4", false), false),
                new GenerationEvent.Configured(4, 3, Map.of("image", Duration.ofNanos(1_234_567))),
                new GenerationEvent.Followed(
                        4, END, Lsn.ZERO, Optional.of(new WriterAddress("10.0.0.1", 40_001, "/run/spg99", false))),
                new GenerationEvent.HandOverPrepared(4, Optional.of(Duration.ofMillis(1500)), true),
                new GenerationEvent.HandedOver(4),
                new GenerationEvent.Busy(4),
                new GenerationEvent.Slots(
                        4,
                        new SlotReport(
                                List.of(new SlotReport.Slot(
                                        "feed",
                                        "pgoutput",
                                        true,
                                        END,
                                        END,
                                        1,
                                        2,
                                        new SlotReport.Usage(0.5, "keeps WAL"))),
                                Map.of("old", "keeps too much"))),
                new GenerationEvent.Maintained(4),
                new GenerationEvent.Checkpointed(4),
                new GenerationEvent.Load(
                        4,
                        Duration.ofMillis(12),
                        1L << 33,
                        3,
                        4,
                        true,
                        Optional.of(Duration.ofMillis(1500)),
                        Optional.empty(),
                        false,
                        Optional.empty(),
                        0,
                        Optional.empty(),
                        Duration.ZERO,
                        Optional.empty()),
                new GenerationEvent.Figures(
                        4, 5, 6, 7, 8, 9, END, Optional.of(Duration.ofNanos(1_234_567)), 10, 11, Duration.ofMillis(12)),
                new GenerationEvent.Logins(
                        4,
                        List.of(
                                new GenerationEvent.Login("reader", "SCRAM-SHA-256$4096:", Optional.empty()),
                                new GenerationEvent.Login("other", "SCRAM-SHA-256$4096:", Optional.of(4_102_444_800L))),
                        LoginScope.range("a", Optional.of("z")),
                        7,
                        true,
                        List.of()),
                new GenerationEvent.Logged(
                        4, List.of(new LogLine(Instant.ofEpochMilli(1), "ERROR", "42P01", 12, "no such \"table\""))),
                new GenerationEvent.Executed(4, List.of(new StatementFigures(-5, "SELECT $1", 3, 1.5, 1, 3, 0, 9))),
                new GenerationEvent.Running(
                        4,
                        List.of(new RunningStatement(
                                "12.34",
                                12,
                                "tnt_1",
                                "psql",
                                "active",
                                Instant.ofEpochMilli(1),
                                Optional.of(Instant.ofEpochMilli(1)),
                                Optional.empty(),
                                "SELECT 1",
                                List.of(0, 11),
                                2,
                                Optional.of(11))),
                        60,
                        Map.of("12.34", true),
                        Map.of("12.34", new InterruptedSession("tnt_1", "psql", true))),
                new GenerationEvent.Ended(
                        4,
                        false,
                        "failed",
                        true,
                        true,
                        Optional.of(new ContentsReport(
                                Optional.of(Instant.ofEpochMilli(1)), Optional.of(new ContentsReport.Size(8192, 1))))),
                new GenerationEvent.Ended(4, true, "stopped on request"));
        assertEquals(
                new GenerationEvent.HandOverPrepared(4, Optional.empty()),
                copy(new GenerationEvent.HandOverPrepared(4, Optional.empty())));
    }

    @Test
    void givenABeginning_whenSerialized_thenItComesBackTheSame() {
        ActorRef<GenerationEvent> owner =
                KIT.createTestProbe(GenerationEvent.class).getRef();
        ActorRef<GenerationHost.Begun> asker =
                KIT.createTestProbe(GenerationHost.Begun.class).getRef();
        for (OptionalInt writer : List.of(OptionalInt.empty(), OptionalInt.of(4))) {
            GenerationSpec spec = spec("db1", 5, writer, 2);
            GenerationHost.Begin copy = copy(new GenerationHost.Begin(spec, owner, asker));
            GenerationSpec sent = copy.spec();
            // Records with an array are equal only to themselves.
            assertArrayEquals(BASE.firstWal(), sent.base().firstWal());
            assertEquals(
                    spec,
                    generationSpec(
                            sent.databaseId(),
                            sent.databaseName(),
                            sent.roleName(),
                            sent.image(),
                            BASE,
                            sent.generation(),
                            sent.configured(),
                            sent.profile(),
                            sent.writer(),
                            sent.failures(),
                            sent.wantedSince()));
            assertEquals(BASE.timeline(), sent.base().timeline());
            assertEquals(BASE.systemIdentifier(), sent.base().systemIdentifier());
            assertEquals(owner, copy.owner());
            assertEquals(asker, copy.replyTo());
        }
        ActorRef<GenerationCommand> generation =
                KIT.createTestProbe(GenerationCommand.class).getRef();
        assertEquals(new GenerationHost.Begun(generation), copy(new GenerationHost.Begun(generation)));
    }
}
