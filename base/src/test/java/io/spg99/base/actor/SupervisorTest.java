package io.spg99.base.actor;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.testrules.Waits;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.Kill;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SupervisorTest {

    private final ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "node");
    private final Supervisor supervisor = Supervisor.of(system);
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

    @AfterEach
    void end() {
        system.terminate();
        Waits.get(system.getWhenTerminated());
    }

    private Behavior<String> worker() {
        return Behaviors.setup(_ -> {
            events.add("started");
            return Behaviors.receive(String.class)
                    .onMessage(String.class, this::onOrder)
                    .onSignal(PostStop.class, _ -> onOrder("stopped"))
                    .build();
        });
    }

    private Behavior<String> onOrder(String order) {
        return switch (order) {
            case "throw" -> throw new IllegalStateException("as ordered");
            case "assert" -> throw new AssertionError("as ordered");
            case "stop" -> Behaviors.stopped();
            default -> {
                events.add(order);
                yield Behaviors.same();
            }
        };
    }

    private void expect(String... expected) throws InterruptedException {
        for (String event : expected) {
            assertEquals(event, events.poll(HANG_SECONDS, TimeUnit.SECONDS));
        }
    }

    private void assertNodeEnds(String cause) {
        Waits.await("the end of the node", system.getWhenTerminated().toCompletableFuture()::isDone);
        assertEquals(Optional.of(cause + ", so the node has stopped"), supervisor.failure());
    }

    @Test
    void aRestartedActorGetsTheMessagesThatCameMeanwhile_andIsNamedAfterItsThirdFailure() throws Exception {
        ActorRef<String> actor = supervisor.spawn(worker(), "worker", OnFailure.RESTART);

        List.of("throw", "assert", "work").forEach(actor::tell);
        expect("started", "started", "started", "work");
        assertEquals(List.of(), supervisor.restarting());

        actor.tell("throw");
        expect("started");
        assertEquals(List.of("worker"), supervisor.restarting());
        assertEquals(Optional.empty(), supervisor.failure());
    }

    @ParameterizedTest
    @EnumSource(names = {"END_NODE", "END_NODE_UNTIL_DONE"})
    void anExceptionEndsTheNode(OnFailure policy) {
        supervisor.spawn(worker(), "worker", policy).tell("throw");

        assertNodeEnds("the actor 'worker' failed");
    }

    @ParameterizedTest
    @EnumSource(names = {"RESTART", "END_NODE"})
    void anActorThatStopsEndsTheNode(OnFailure policy) {
        supervisor.spawn(worker(), "worker", policy).tell("stop");

        assertNodeEnds("the actor 'worker' stopped unexpectedly");
    }

    @Test
    void anExceptionInAnAdapterCountsToo() {
        Behavior<String> piping = Behaviors.setup(context -> {
            context.pipeToSelf(CompletableFuture.completedStage("result"), (result, _) -> {
                throw new IllegalStateException(result);
            });
            return worker();
        });

        supervisor.spawn(piping, "worker", OnFailure.END_NODE);

        assertNodeEnds("the actor 'worker' failed");
    }

    @Test
    void anActorThatStopsInItsSetupEndsTheNode() {
        supervisor.spawn(Behaviors.setup(_ -> Behaviors.stopped()), "worker", OnFailure.RESTART);

        assertNodeEnds("the actor 'worker' stopped unexpectedly");
    }

    @Test
    void anActorThatPekkoStopsEndsTheNode() {
        supervisor.spawn(worker(), "worker", OnFailure.RESTART).unsafeUpcast().tell(Kill.getInstance());

        assertNodeEnds("the actor 'worker' stopped unexpectedly");
    }

    @Test
    void aChildThatThrowsInItsSetupIsNamedByItsPath() {
        Behavior<String> child = Behaviors.setup(_ -> onOrder("throw"));
        Behavior<String> parent = Behaviors.setup(context -> {
            Supervisor.spawnChild(context, child, "child", OnFailure.END_NODE, Props.empty());
            return Behaviors.empty();
        });

        supervisor.spawn(parent, "parent", OnFailure.RESTART);

        assertNodeEnds("the actor 'parent/child' failed");
    }

    @Test
    void neitherAnActorThatIsDoneNorAnOrderlyEndIsAFailure() throws Exception {
        supervisor.spawn(worker(), "done", OnFailure.END_NODE_UNTIL_DONE).tell("stop");
        expect("started", "stopped");
        supervisor.spawn(worker(), "lasting", OnFailure.END_NODE);
        expect("started");

        end();

        expect("stopped");
        assertEquals(Optional.empty(), supervisor.failure());
    }
}
