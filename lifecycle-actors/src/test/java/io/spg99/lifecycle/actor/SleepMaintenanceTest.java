package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.DatabaseFixtures.load;
import static io.spg99.lifecycle.database.DatabaseFixtures.start;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.pool.FreezeEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.gateway.pool.PoolsEvent;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When a Database actor has its writer do maintenance, and what ends that work. */
class SleepMaintenanceTest {

    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    @AutoClose
    private final World world = new World(KIT);

    @BeforeEach
    void wake() {
        world.create();
        world.wake(2);
        world.timePasses(Duration.ofMinutes(5));
    }

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    @Test
    void givenLongMaintenance_whenTheWriterKeepsReporting_thenTheDatabaseIsReadyUntilItIsDone() {
        becomeIdle();
        for (int report = 0; report < 5; report++) {
            world.timePasses(Duration.ofSeconds(8));
            world.say(new GenerationEvent.Busy(2));
            world.say(new PoolsEvent.Idle(2));
            assertEquals("ready", state());
        }

        world.say(new GenerationEvent.Maintained(2));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
    }

    @Test
    void givenMaintenance_whenTheWriterNeverAnswers_thenTheDatabaseStopsAnyway() {
        becomeIdle();
        assertEquals("ready", state());
        world.timePasses(Duration.ofSeconds(11));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
    }

    @Test
    void givenMaintenance_whenAClientConnects_thenTheWorkEndsAndTheDatabaseStaysReady() {
        becomeIdle();
        world.acquire();
        assertMaintenanceEndsWithoutAStop();
    }

    @Test
    void givenMaintenance_whenAnIdleSessionBecomesActive_thenTheWorkEndsAndTheDatabaseStaysReady() {
        becomeIdle();
        world.renew(1, 0);
        assertMaintenanceEndsWithoutAStop();
    }

    @Test
    void givenMaintenance_whenSessionsStayIdle_thenTheDatabaseStopsAfterIt() {
        becomeIdle();
        world.renew(3, 3);
        world.say(new GenerationEvent.Maintained(2));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
        world.maintenance.expectMessage(GenerationCommand.MaintainAtStop.INSTANCE);
    }

    @Test
    void givenMaintenance_whenTheIdleTimeoutBecomesNever_thenTheDatabaseStaysReady() {
        becomeIdle();
        change(new Tunables(Duration.ZERO, false, Profile.L1, Profile.L1, PoolMode.TRANSACTION));
        world.say(new GenerationEvent.Maintained(2));
        assertEquals("ready", state());
    }

    @Test
    void givenAutoscaling_whenMaintenanceUsesAllCpu_thenNoLargerProfileIsChosen() {
        change(new Tunables(Duration.ofMinutes(5), true, Profile.L1, Profile.L5, PoolMode.TRANSACTION));
        becomeIdle();
        for (int second = 0; second < 8; second++) {
            world.timePasses(Duration.ofSeconds(1));
            world.report(load(2, Duration.ofMillis(600L * second), 100L << 20, 0, 0));
            assertEquals("ready", state());
        }
        assertFalse(world.written().stream().anyMatch(DatabaseEvent.ProfileChosen.class::isInstance));
    }

    @Test
    void givenARequestedStop_whenAClientConnects_thenItsMaintenanceEnds() {
        requestStop();
        world.maintenance.expectMessage(GenerationCommand.MaintainAtStop.INSTANCE);
        world.acquire();
        world.maintenance.expectMessage(GenerationCommand.EndMaintenance.INSTANCE);
    }

    @Test
    void givenASlowStop_whenTheWriterReportsProgress_thenItIsKilledOnlyAfterItFallsSilent() {
        requestStop();
        for (int report = 0; report < 3; report++) {
            world.timePasses(Duration.ofSeconds(20));
            world.say(new GenerationEvent.Busy(2));
            world.database.tell(new Database.Stop(world.replies.getRef()));
            assertEquals("stopping", world.accepted().state());
        }
        world.generation.expectNoMessage(Duration.ofMillis(50));

        world.timePasses(Duration.ofSeconds(31));
        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
    }

    @Test
    void givenATransactionThatBeginsAsTheDatabaseFallsAsleep_thenTheWriterStopsOnlyAfterIt() {
        ActorRef<FreezeEvent> freeze = beginFreeze();
        world.renew(1, 0);
        world.say(new PoolsEvent.Idle(2));
        assertEquals("ready", state());

        freeze.tell(new FreezeEvent.Drained(2));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
    }

    @Test
    void givenATransactionThatOutlastsTheFreeze_thenTheDatabaseStaysReadyAndSleepsLater() {
        ActorRef<FreezeEvent> freeze = beginFreeze();
        world.renew(1, 0);
        freeze.tell(new FreezeEvent.Thawed(2, 1, 0));
        world.timePasses(Duration.ofMinutes(5));
        assertEquals("ready", state());

        world.drainsForSleep.set(true);
        becomeIdle();
        world.say(new GenerationEvent.Maintained(2));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
    }

    @Test
    void givenAnExporterThatKeepsThePoolsFromDraining_thenTheDatabaseStopsAnyway() {
        beginFreeze().tell(new FreezeEvent.Thawed(2, 0, 1));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
    }

    private ActorRef<FreezeEvent> beginFreeze() {
        world.drainsForSleep.set(false);
        becomeIdle();
        world.say(new GenerationEvent.Maintained(2));
        ActorRef<FreezeEvent> freeze =
                world.expectPools(PoolsCommand.FreezeForSleep.class).replyTo();
        world.timePasses(Duration.ofMillis(10));
        return freeze;
    }

    private void becomeIdle() {
        world.say(new PoolsEvent.Idle(2));
        world.generation.expectMessage(GenerationCommand.Maintain.INSTANCE);
    }

    private void requestStop() {
        world.database.tell(new Database.Stop(world.replies.getRef()));
        assertEquals("stopping", world.accepted().state());
        world.expectPools(PoolsCommand.WriterGone.class);
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
    }

    private void change(Tunables tunables) {
        world.database.tell(new Database.Change(tunables, Optional.empty(), world.replies.getRef()));
        world.accepted();
    }

    private void assertMaintenanceEndsWithoutAStop() {
        world.maintenance.expectMessage(GenerationCommand.EndMaintenance.INSTANCE);
        world.say(new GenerationEvent.Maintained(2));
        world.timePasses(Duration.ofSeconds(11));
        assertEquals("ready", state());
    }

    /** A start changes nothing in a ready database, and its answer shows that all earlier messages were handled. */
    private String state() {
        world.database.tell(start(world.replies.getRef()));
        return world.accepted().state();
    }
}
