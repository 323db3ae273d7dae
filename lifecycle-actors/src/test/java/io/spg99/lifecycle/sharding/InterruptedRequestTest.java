package io.spg99.lifecycle.sharding;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Samples;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumReply;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Sharding stops a Database actor while it works on a request, as it does when a compute node has joined. */
class InterruptedRequestTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ShardingKit.node();

    /** How many more actors are stopped while they wait for their Safekeepers. */
    private static final AtomicInteger STOPS = new AtomicInteger();

    private static final ShardedDatabases DATABASES = ShardingKit.host(
            KIT.system(),
            ShardingKit.services(KIT, KIT.<PoolsCommand>createTestProbe().getRef(), quorum()),
            DatabaseFixtures.nodeStates());

    @BeforeAll
    static void join() {
        ShardingKit.join(KIT, KIT);
    }

    @Test
    void givenACreation_whenItsActorLeavesTwice_thenTheCallerGetsTheDatabase() {
        STOPS.set(2);

        DatabaseReply reply = create("moved");

        assertEquals(
                "stopped",
                assertInstanceOf(DatabaseReply.Accepted.class, reply).view().state());
    }

    @Test
    void givenACreation_whenEachActorLeaves_thenTheCallerLearnsThatItWasInterrupted() {
        STOPS.set(Integer.MAX_VALUE);

        DatabaseReply reply = create("restless");

        assertTrue(assertInstanceOf(DatabaseReply.Unavailable.class, reply).interrupted());
    }

    private static DatabaseReply create(String id) {
        return DATABASES.create(Samples.spec(id)).toCompletableFuture().join();
    }

    private static Behavior<QuorumCommand> quorum() {
        return Behaviors.setup(context -> {
            if (STOPS.getAndDecrement() > 0) {
                ActorRef database = Adapter.toClassic(context).parent();
                Adapter.toClassic(context)
                        .actorSelection(database.path().parent())
                        .tell(new ShardRegion.Passivate(Database.Leave.INSTANCE), database);
                return Behaviors.ignore();
            }
            return Behaviors.receiveMessage(message -> {
                if (message instanceof QuorumCommand.Create create) {
                    create.replyTo().tell(new QuorumReply.Created());
                }
                return Behaviors.same();
            });
        });
    }
}
