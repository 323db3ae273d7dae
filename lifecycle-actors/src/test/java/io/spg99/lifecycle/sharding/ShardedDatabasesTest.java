package io.spg99.lifecycle.sharding;

import static io.spg99.lifecycle.database.DatabaseFixtures.acquire;
import static io.spg99.lifecycle.database.DatabaseFixtures.delete;
import static io.spg99.lifecycle.database.DatabaseFixtures.points;
import static io.spg99.lifecycle.database.DatabaseFixtures.restore;
import static io.spg99.lifecycle.database.DatabaseFixtures.start;
import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.spg99.compute.balance.Balance;
import io.spg99.compute.capacity.MovableWriter;
import io.spg99.compute.cpu.CpuLoad;
import io.spg99.compute.placement.GenerationHost;
import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.LifecycleMessage;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.view.CurrentLoad;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.History;
import io.spg99.lifecycle.view.RestorePointView;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.history.Commits;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.HistoryServiceCommand;
import io.spg99.storage.history.NotableCommit;
import io.spg99.storage.history.Retained;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.history.WalContents;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.SerializationTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A cluster of one node with real sharding: messages find their way, and all of them survive serialization. */
class ShardedDatabasesTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ShardingKit.node();

    @BeforeAll
    static void join() {
        ShardingKit.join(KIT, KIT);
    }

    @Test
    void givenAClusterOfOneThatIsStarting_whenADatabaseIsCreatedAndAsked_thenItsActorAnswersAfterTheStart() {
        TestProbe<PoolsCommand> pools = KIT.createTestProbe();
        TestProbe<LeaseEvent> gateway = KIT.createTestProbe();
        ShardedDatabases databases = ShardedDatabases.join(KIT.system());
        CompletionStage<DatabaseReply> creation = databases.create(Samples.spec("sharded1"));
        gateway.awaitAssert(() -> {
            assertEquals(
                    List.of(Set.of("sharded1")),
                    List.copyOf(get(databases.local()).actors().values()));
            return null;
        });
        databases.host(ShardingKit.services(KIT, pools.getRef()), DatabaseFixtures.nodeStates());
        DatabaseReply created = get(creation);
        assertEquals(
                "stopped",
                assertInstanceOf(DatabaseReply.Accepted.class, created).view().state());
        assertInstanceOf(DatabaseReply.Described.class, get(databases.describe("sharded1")));
        assertInstanceOf(DatabaseReply.NotFound.class, get(databases.describe("nobody")));
        databases.tell("sharded1", acquire("gw1", gateway.getRef()));
        pools.expectMessageClass(PoolsCommand.Ended.class);
        pools.expectMessageClass(PoolsCommand.SetIdleTimeout.class);
        pools.expectMessageClass(PoolsCommand.FromGateway.class);
    }

    @Test
    void givenAnyRemoteMessage_whenSerialized_thenItIsTheSame() {
        SerializationTestKit serialization = KIT.serializationTestKit();
        TestProbe<DatabaseReply> replies = KIT.createTestProbe();
        TestProbe<LeaseEvent> gateway = KIT.createTestProbe();
        DatabaseView view = DatabaseView.of(Samples.spec("db1"), "stopped", Instant.EPOCH);
        Stream<Object> leases = Stream.of(LeaseCommand.class.getPermittedSubclasses())
                .map(kind -> new Database.FromGateway(sample(kind, gateway.getRef())));
        Stream<Object> others = Stream.of(
                new Database.Create(Samples.spec("db1"), replies.getRef()),
                new Database.Describe(replies.getRef()),
                new Database.ClientWaits(new ClientOrigin("web", "10.0.0.7", "cron")),
                start(replies.getRef()),
                new Database.Start(true, replies.getRef()),
                new Database.JobsDue(Instant.EPOCH, replies.getRef()),
                new Database.Stop(replies.getRef()),
                new Database.Restart(2, replies.getRef()),
                new Database.SleepIfUnused(replies.getRef()),
                new Database.Change(Samples.TUNABLES, Optional.of(Profile.L2), replies.getRef()),
                new Database.Scale(Profile.L3, replies.getRef()),
                delete(true, replies.getRef()),
                new DatabaseReply.Accepted(view, 7, Optional.empty()),
                new DatabaseReply.Described(view),
                new DatabaseReply.Conflict("no"),
                new DatabaseReply.NotFound(),
                new DatabaseReply.Unavailable("later"),
                new DatabaseReply.Unavailable("moved", true));
        Stream.concat(leases, others).forEach(message -> serialization.verifySerialization(message, true));
    }

    @Test
    void givenADescriptionWithALoad_whenSerialized_thenItIsTheSame() {
        DatabaseView view = DatabaseView.of(Samples.spec("db1"), "ready", Instant.EPOCH);
        CurrentLoad load = new CurrentLoad(1.25, 2, 1L << 33, 4, Optional.of("it has one CPU"));
        DatabaseReply described =
                new DatabaseReply.Described(view, Optional.empty(), Optional.empty(), List.of(), Optional.of(load));
        assertEquals(described, readAs(described, DatabaseReply.Described.class));
    }

    private static Object readAs(LifecycleMessage message, Class<?> type) {
        Serialization serialization = SerializationExtension.get(KIT.system());
        int serializer = serialization.findSerializerFor(message).identifier();
        return serialization
                .deserialize(serialization.serialize(message).get(), serializer, type.getName())
                .get();
    }

    /** Some of them hold an array, so their JSON is compared. */
    @Test
    void givenAMessageAboutHistory_whenSerialized_thenItHasTheSameContent() throws IOException {
        Copy copy = new Copy(Samples.SOURCE, true, Optional.of("17-icu78-lz4"));
        ActorRef<HistoryReply> asker = KIT.<HistoryReply>createTestProbe().getRef();
        ActorRef<HistoryAnswer> actor = KIT.<HistoryAnswer>createTestProbe().getRef();
        Lsn lsn = Samples.BASE.end();
        Optional<Instant> at = Optional.of(Samples.AT);
        SealRequest seal = new SealRequest(
                Samples.TIMELINE,
                "image",
                Samples.BASE,
                new SealRequest.Cut(lsn, Optional.of(lsn), at),
                lsn,
                SealRequest.Contents.BRANCH,
                new TimelineOwner("db1", "demo", "app"),
                copy.build(),
                Optional.empty());
        NotableCommit drop = new NotableCommit(
                Samples.AT,
                lsn,
                "tnt",
                List.of(new NotableCommit.Change("delete", "table", "public.t", Optional.of(5L))),
                1);
        History history = new History(
                Samples.AT,
                "0/1",
                Samples.AT,
                "0/2",
                at,
                "1d",
                List.of(new History.Restore(
                        "restore", Samples.AT, "app", at, "0/1", Optional.of("0/2"), List.of("gid"), Optional.empty())),
                List.of(new History.Commit(
                        Samples.AT,
                        "0/1",
                        "tnt",
                        List.of(new History.Change("delete", "table", "public.t", Optional.of(5L))),
                        0,
                        false)),
                true);
        ObjectMapper json = ApiJson.MAPPER
                .copy()
                .registerModule(new SimpleModule().addSerializer(ActorRef.class, ToStringSerializer.instance));
        for (Object message : List.of(
                new Database.Locate(Moment.at(Samples.AT), asker),
                new Database.Locate(Moment.NOW, asker),
                new Database.Locate(Moment.named("v1"), asker),
                points(new PointRequest.Create("v1", Samples.SOURCE, Optional.of(Samples.AT)), asker),
                points(new PointRequest.Show(Optional.empty()), asker),
                points(new PointRequest.SetExpiry("v1", Optional.empty()), asker),
                points(new PointRequest.Delete("v1"), asker),
                new HistoryReply.Points(List.of(RestorePointView.of(Samples.POINT, Optional.of(1L)))),
                new HistoryReply.NoSuchPoint(),
                new Database.ShowHistory(Optional.of(lsn), 5, asker),
                restore(copy, KIT.<DatabaseReply>createTestProbe().getRef()),
                new Database.ChangeGroup(
                        new GroupMove(SafekeeperGroup.FIRST, new SafekeeperGroup(2), true),
                        DatabaseFixtures.newTimeline(),
                        KIT.<DatabaseReply>createTestProbe().getRef()),
                new NodeState(
                        "db1",
                        KIT.<GenerationHost.Request>createTestProbe().getRef(),
                        true,
                        1,
                        Set.of(),
                        Set.of(),
                        Set.of("bundled"),
                        Optional.empty(),
                        false,
                        Optional.of(new Balance.Report(
                                new CpuLoad(2, 2.5, 2, 1, true),
                                true,
                                List.of(new MovableWriter("db", Optional.of("17-icu"), 1, 100)),
                                Optional.of(new Balance.Move("db", "db1", "db2"))))),
                new HistoryReply.Located(Samples.SOURCE, false),
                new HistoryReply.Shown(history),
                new HistoryReply.Outside(Samples.AT, "0/1", Samples.AT, "0/2"),
                new HistoryReply.Conflict("no"),
                new HistoryReply.NotFound(),
                new HistoryReply.Unavailable("later"),
                new HistoryServiceCommand.Archive(
                        Samples.BASE, Samples.BASE.history(), lsn, List.of(), Optional.of(lsn), actor),
                new HistoryServiceCommand.Seal(seal, actor),
                new HistoryServiceCommand.Collect(Samples.BASE, Samples.AT, actor),
                new HistoryServiceCommand.ListCommits(
                        Samples.BASE, Samples.AT, Optional.empty(), 5, Optional.empty(), actor),
                new HistoryServiceCommand.ListCommits(Samples.BASE, Samples.AT, Optional.empty(), 0, at, actor),
                new HistoryAnswer.Listed(
                        new Commits(lsn, at, List.of(), Optional.empty()),
                        false,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(List.of(lsn))),
                new HistoryAnswer.Working(),
                new HistoryAnswer.Failed("no bucket", Optional.empty()),
                new HistoryAnswer.Failed("no build", Optional.of("17-vector")),
                new HistoryAnswer.Archived(Optional.of(new WalContents(true, false))),
                new HistoryAnswer.SealMade(new Sealed("image", Samples.BASE, lsn, at, List.of("gid"), 7)),
                new HistoryAnswer.SealRefused("no"),
                new HistoryAnswer.Collected(new Retained(lsn, 2, 1, at)),
                new HistoryAnswer.Listed(
                        new Commits(lsn, at, List.of(drop), Optional.empty()),
                        true,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()))) {
            Object read = KIT.serializationTestKit().verifySerialization(message, false);
            assertEquals(json.writeValueAsString(message), json.writeValueAsString(read));
        }
    }

    /** Whatever kinds of lease command the Gateway has, now or later. */
    private static LeaseCommand sample(Class<?> kind, ActorRef<LeaseEvent> replyTo) {
        Constructor<?> constructor = kind.getDeclaredConstructors()[0];
        Map<Class<?>, Object> plain =
                Map.of(String.class, "gw1", int.class, 2, boolean.class, true, Optional.class, Optional.empty());
        Object[] values = Stream.of(constructor.getParameterTypes())
                .map(type -> plain.getOrDefault(type, replyTo))
                .toArray();
        try {
            return (LeaseCommand) constructor.newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
