package io.spg99.lifecycle.actor;

import static io.spg99.testrules.Waits.get;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.StoredDatabase;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.sharding.ShardedDatabases;
import io.spg99.lifecycle.sharding.ShardingKit;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.apache.pekko.persistence.testkit.javadsl.PersistenceTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Requests that change a database take effect once, although their actor ends before it can answer. */
@Slow.Control
class RepeatedRequestTest {

    private static final Host HOST = new Host(ShardingKit.node(), ShardingKit.quorum()).alone();

    private static final Copy COPY = new Copy(Samples.SOURCE, false);

    /** A compute node with real sharding. No seal ends, so restores, moves and restore points stay open. */
    private static final class Host {

        final ActorTestKit kit;
        final ShardedDatabases databases;
        final PersistenceTestKit journal;

        Host(ActorTestKit kit, Behavior<QuorumCommand> quorum) {
            this.kit = kit;
            this.journal = PersistenceTestKit.create(kit.system());
            this.databases = ShardingKit.host(
                    kit.system(),
                    ShardingKit.services(
                                    kit, kit.<PoolsCommand>createTestProbe().getRef(), quorum)
                            .with(new FakeHistories().services(0)),
                    DatabaseFixtures.nodeStates());
        }

        Host alone() {
            ShardingKit.join(kit, kit);
            return this;
        }

        void create(String id) {
            assertInstanceOf(DatabaseReply.Accepted.class, get(databases.create(Samples.spec(id))));
        }

        <T> List<T> written(String id, Class<T> kind) {
            return journal.persistedInStorage(StoredDatabase.persistenceId(id)).stream()
                    .filter(kind::isInstance)
                    .map(kind::cast)
                    .toList();
        }

        /** The actor restarts at its next write. */
        void failNextWrite(String id) {
            journal.failNextPersisted(StoredDatabase.persistenceId(id));
        }

        void restartActorAfter(String id, Class<? extends DatabaseEvent> event) {
            await().until(() -> !written(id, event).isEmpty());
            failNextWrite(id);
            get(databases.change(id, Samples.TUNABLES, Optional.empty()));
        }
    }

    @AfterAll
    static void stop() {
        HOST.kit.shutdownTestKit();
    }

    @Test
    void givenADeletion_whenItsActorRestarts_thenTheDatabaseIsDeleted() {
        HOST.create("deleted");
        HOST.failNextWrite("deleted");

        DatabaseReply reply = get(HOST.databases.delete("deleted", false));

        assertEquals(
                "deleting",
                assertInstanceOf(DatabaseReply.Accepted.class, reply).view().state());
    }

    @Test
    void givenARestore_whenItsActorRestarts_thenTheCallerGetsTheOneThatRuns() {
        HOST.create("restored");
        assertRunsOnce("restored", HOST.databases.restore("restored", COPY, List.of()));
    }

    @Test
    void givenAMove_whenItsActorRestarts_thenTheCallerGetsTheOneThatRuns() {
        HOST.create("moved");
        GroupMove move = new GroupMove(SafekeeperGroup.FIRST, new SafekeeperGroup(2), false);
        assertRunsOnce("moved", HOST.databases.move("moved", move));
    }

    private static void assertRunsOnce(String id, CompletionStage<DatabaseReply> request) {
        HOST.restartActorAfter(id, DatabaseEvent.RestoreStarted.class);

        DatabaseReply.Accepted reply = assertInstanceOf(DatabaseReply.Accepted.class, get(request));

        assertTrue(reply.view().history().restoring());
        assertEquals(
                List.of(reply.operation().orElseThrow().id()),
                HOST.written(id, DatabaseEvent.RestoreStarted.class).stream()
                        .map(DatabaseEvent.RestoreStarted::timelineId)
                        .toList());
    }

    @Test
    void givenARestorePoint_whenItsActorRestarts_thenItIsCreatedOnceAndDeleted() {
        HOST.create("point");
        CompletionStage<HistoryReply> creation =
                HOST.databases.points("point", new PointRequest.Create("v1", Samples.SOURCE, Optional.empty()));
        HOST.restartActorAfter("point", DatabaseEvent.RestorePointSet.class);
        HistoryReply created = assertInstanceOf(HistoryReply.Points.class, get(creation));
        assertEquals(
                1, HOST.written("point", DatabaseEvent.RestorePointSet.class).size());

        HOST.failNextWrite("point");

        assertEquals(created, get(HOST.databases.points("point", new PointRequest.Delete("v1"))));
        assertEquals(
                1,
                HOST.written("point", DatabaseEvent.RestorePointRemoved.class).size());
    }

    @Test
    void givenARequest_whenItsNodeIsLostWithoutAnAnswer_thenAnotherNodeExecutesIt() {
        CompletableFuture<Boolean> reached = new CompletableFuture<>();
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        Host staying = new Host(ShardingKit.node(), ShardingKit.quorum()).alone();
        // An actor cannot stop, and so cannot refuse its requests, while its child is blocked.
        Host lost = new Host(ShardingKit.node(), Behaviors.setup(context -> {
            reached.complete(true);
            over.orTimeout(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS).join();
            return Behaviors.ignore();
        }));
        try {
            staying.create("first");
            ShardingKit.join(lost.kit, staying.kit);
            AtomicInteger number = new AtomicInteger();
            // A new shard goes to the second node as soon as that has registered.
            CompletableFuture<DatabaseReply> request = await().pollInterval(Duration.ofMillis(500))
                    .until(
                            () -> staying.databases
                                    .create(Samples.spec("db" + number.incrementAndGet()))
                                    .toCompletableFuture(),
                            creation -> get(CompletableFuture.anyOf(reached, creation)) instanceof Boolean);

            Cluster.get(staying.kit.system())
                    .manager()
                    .tell(new Down(Cluster.get(lost.kit.system()).selfMember().address()));

            assertInstanceOf(DatabaseReply.Accepted.class, get(request));
        } finally {
            over.complete(true);
            lost.kit.shutdownTestKit();
            staying.kit.shutdownTestKit();
        }
    }
}
