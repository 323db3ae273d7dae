package io.spg99.compute.placement;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.generation.GenerationMessagesTest;
import io.spg99.testrules.IdleActors;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** What happens to a hosted generation whose owner goes away. */
class GenerationHostTest implements GenerationHost.Listener {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create(ManualTime.config());

    private final TestProbe<GenerationEvent> owner = KIT.createTestProbe();
    private final TestProbe<GenerationCommand> told = KIT.createTestProbe();
    private final TestProbe<String> orphaned = KIT.createTestProbe();
    private final AtomicReference<Set<HostedRun>> hosted = new AtomicReference<>(Set.of());
    private final ActorRef<GenerationHost.Request> host =
            KIT.spawn(GenerationHost.create((spec, events) -> generation(events), Optional.of(this)));

    @Override
    public void onChanged(Set<HostedRun> runs) {
        hosted.set(runs);
    }

    @Override
    public void onOrphaned(String databaseId) {
        orphaned.getRef().tell(databaseId);
    }

    private Behavior<GenerationCommand> generation(ActorRef<GenerationEvent> events) {
        return Behaviors.receiveMessage(command -> {
            told.getRef().tell(command);
            if (command instanceof GenerationCommand.TakeOver) {
                events.tell(new GenerationEvent.Configured(5, 1, Map.of()));
            }
            return Behaviors.same();
        });
    }

    /** Returns the stand-in, once the generation has received a command from it. */
    private ActorRef<GenerationCommand> begin(OptionalInt writer) {
        ActorRef<GenerationCommand> remote = KIT.spawn(RemoteGeneration.create(
                GenerationMessagesTest.spec("db1", 5, writer, 0), host.narrow(), owner.getRef()));
        remote.tell(GenerationCommand.ShareHot.INSTANCE);
        told.expectMessage(GenerationCommand.ShareHot.INSTANCE);
        return remote;
    }

    private void timePasses(Duration step) {
        IdleActors.moveTime(
                KIT.system().executionContext(),
                () -> ManualTime.get(KIT.system()).timePasses(step));
    }

    private void awaitHosted(HostedRun... runs) {
        await().untilAsserted(() -> assertEquals(Set.of(runs), hosted.get()));
    }

    @Test
    void givenACandidate_whenAnotherActorAdoptsIt_thenItServesThatOneAndEndsWithIt() {
        KIT.stop(begin(OptionalInt.of(4)));
        orphaned.expectMessage("db1");
        awaitHosted(new HostedRun("db1", 5, true, false));

        TestProbe<GenerationEvent> next = KIT.createTestProbe();
        ActorRef<GenerationCommand> adopted = KIT.spawn(RemoteGeneration.adopt("db1", 5, host, next.getRef()));
        adopted.tell(new GenerationCommand.TakeOver(GenerationMessagesTest.RECOVERY));
        next.expectMessageClass(GenerationEvent.Configured.class);
        timePasses(Duration.ofMinutes(1));
        awaitHosted(new HostedRun("db1", 5, false, false));

        KIT.stop(adopted);
        awaitHosted();
        orphaned.expectNoMessage(Duration.ZERO);
    }

    @Test
    void givenACandidate_whenNoActorAdoptsIt_thenItEndsAndALateAdoptionFails() {
        KIT.stop(begin(OptionalInt.of(4)));
        orphaned.expectMessage("db1");
        timePasses(Duration.ofSeconds(15));
        awaitHosted();

        KIT.spawn(RemoteGeneration.adopt("db1", 5, host, owner.getRef()));
        timePasses(Duration.ofSeconds(5));
        assertTrue(
                owner.expectMessageClass(GenerationEvent.Ended.class).reason().startsWith("its node does not answer"));
    }

    @Test
    void givenAStandby_whenTheNextActorNeedsHalfAMinute_thenItKeepsAskingAndIsAdopted() {
        ActorRef<GenerationCommand> remote = KIT.spawn(
                RemoteGeneration.create(GenerationMessagesTest.standby(5, 4, 0), host.narrow(), owner.getRef()));
        remote.tell(GenerationCommand.ShareHot.INSTANCE);
        told.receiveMessage();
        KIT.stop(remote);
        orphaned.expectMessage("db");

        timePasses(Duration.ofSeconds(30));

        orphaned.expectMessage("db");
        awaitHosted(new HostedRun("db", 5, true, true));
        KIT.spawn(RemoteGeneration.adopt("db", 5, host, owner.getRef()))
                .tell(new GenerationCommand.TakeOver(GenerationMessagesTest.RECOVERY));
        owner.expectMessageClass(GenerationEvent.Configured.class);
        awaitHosted(new HostedRun("db", 5, false, false));
    }

    @Test
    void givenAWriter_whenItsOwnerIsGone_thenItEndsAtOnce() {
        ActorRef<GenerationCommand> remote = begin(OptionalInt.empty());
        awaitHosted(new HostedRun("db1", 5, false, false));
        KIT.stop(remote);
        awaitHosted();
        orphaned.expectNoMessage(Duration.ZERO);
    }
}
