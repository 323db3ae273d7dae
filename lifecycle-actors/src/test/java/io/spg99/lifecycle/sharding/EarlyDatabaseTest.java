package io.spg99.lifecycle.sharding;

import static io.spg99.lifecycle.database.DatabaseFixtures.start;

import io.spg99.lifecycle.database.Database;
import io.spg99.testrules.IdleActors;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class EarlyDatabaseTest {

    @AutoClose("shutdownTestKit")
    private final ActorTestKit kit = ActorTestKit.create();

    private final TestProbe<Database.Command> received = kit.createTestProbe();
    private final CompletableFuture<Behavior<Database.Command>> actor = new CompletableFuture<>();
    private final ActorRef<Database.Command> early = kit.spawn(EarlyDatabase.until(actor));

    @Test
    void givenWaitingMessages_whenTheNodeHasStarted_thenTheActorGetsThemInOrderWithoutAFurtherOne() {
        Database.Command start = start(kit.system().ignoreRef());
        Database.Command stop = new Database.Stop(kit.system().ignoreRef());
        early.tell(start);
        early.tell(stop);
        IdleActors.await(kit.system().executionContext());

        actor.complete(Behaviors.monitor(Database.Command.class, received.ref(), Behaviors.ignore()));

        received.expectMessage(start);
        received.expectMessage(stop);
    }

    @Test
    void whenItsShardLeaves_thenItStopsWithoutWaitingForTheNode() {
        early.tell(Database.Leave.INSTANCE);

        received.expectTerminated(early);
    }
}
