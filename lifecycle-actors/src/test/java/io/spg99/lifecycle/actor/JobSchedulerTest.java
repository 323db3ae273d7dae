package io.spg99.lifecycle.actor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.job.JobObstacle;
import io.spg99.compute.job.JobReport;
import io.spg99.compute.server.StartQueue;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.sql.LoginScope;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.gateway.pool.PoolsEvent;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.JobSetting;
import io.spg99.lifecycle.view.StateChange;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When a Database actor wakes and sleeps for scheduled jobs, and when it lets its writer claim them. */
class JobSchedulerTest {

    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);
    private static final Duration HOUR = Duration.ofHours(1);

    @AutoClose
    private final World world = new World(KIT);

    private long reports;
    private long answered;

    @BeforeEach
    void create() {
        world.create();
    }

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    /** Returns a report whose next job is this far away. */
    static JobReport report(World world, Duration next, List<String> running, List<String> failures) {
        return new JobReport(
                Optional.of(world.clock.instant().plus(next)),
                Optional.of(next),
                running,
                Optional.empty(),
                List.of(),
                0,
                failures,
                Optional.empty(),
                List.of(),
                List.of());
    }

    private void report(Duration next, String... running) {
        send(report(world, next, List.of(running), List.of()), false);
    }

    private void send(JobReport report, boolean awaited) {
        world.report(new GenerationEvent.Jobs(2, ++reports, answered, awaited, report));
    }

    private void due() {
        world.database.tell(new Database.JobsDue(world.clock.instant(), world.replies.getRef()));
        world.accepted();
    }

    private Instant expectOrder() {
        GenerationCommand.RunJobs order = world.generation.expectMessageClass(GenerationCommand.RunJobs.class);
        answered = order.number();
        return order.since();
    }

    private void change(Tunables tunables) {
        world.database.tell(new Database.Change(tunables, Optional.empty(), world.replies.getRef()));
        world.accepted();
    }

    private void assertWriterHearsNothing() {
        world.awaitIdle();
        world.generation.expectNoMessage(Duration.ZERO);
    }

    private List<String> events(String kind) {
        world.awaitIdle();
        return world.catalog.changes.stream()
                .filter(change -> change.kind().equals(kind))
                .map(StateChange::reason)
                .toList();
    }

    @Test
    void givenASleepingDatabase_whenAJobIsDue_thenItWakesRunsItAndSleepsAtOnce() {
        due();
        world.boot(2);
        expectOrder();
        report(HOUR, "job 1");
        world.pools.expectNoMessage(Duration.ZERO);
        report(HOUR);
        world.expectPools(PoolsCommand.ReportIfIdle.class);
        world.say(new PoolsEvent.Idle(2));
        world.generation.expectMessage(GenerationCommand.Maintain.INSTANCE);
        world.say(new GenerationEvent.Maintained(2));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
        world.ended(2, "stopped");
        world.expectState("stopped");

        assertTrue(events("state").containsAll(List.of("a scheduled job is due", "its scheduled jobs have ended")));
        assertEquals(
                List.of(Optional.of(world.clock.instant().plus(HOUR).truncatedTo(ChronoUnit.MINUTES))),
                world.catalog.nextJobs);
        assertEquals(List.of(), world.catalog.jobsInDoubt);
        assertEquals(
                Optional.of(GenerationSpec.FOR_JOBS), world.started.getLast().wantedSince());
        assertTrue(
                world.scheduler.wakes().join("", Instant.EPOCH, () -> {}).isAdmitted(), "the next database may wake");
    }

    @Test
    void givenAWakeForAJob_whenAClientComesMeanwhile_thenItsIdleTimeoutApplies() {
        due();
        world.boot(2);
        expectOrder();
        world.acquire();
        report(HOUR);
        world.pools.expectNoMessage(Duration.ZERO);
    }

    @Test
    void givenARunningJobOrAnIntervalInSeconds_whenTheIdleTimeoutPasses_thenTheDatabaseStaysAwakeUntilTheyEnd() {
        world.wake(2);
        report(HOUR, "job \"cleanup\"");
        world.timePasses(Duration.ofMinutes(5));
        world.say(new PoolsEvent.Idle(2));
        assertWriterHearsNothing();

        Optional<Duration> soon = Optional.of(Duration.ofSeconds(50));
        send(
                new JobReport(
                        Optional.of(Instant.EPOCH),
                        soon,
                        List.of(),
                        Optional.of("job 2"),
                        List.of(),
                        1,
                        List.of(),
                        Optional.empty(),
                        List.of(),
                        List.of()),
                false);
        world.say(new PoolsEvent.Idle(2));
        assertWriterHearsNothing();
        world.pools.expectNoMessage(Duration.ZERO);

        report(HOUR);
        world.expectPools(PoolsCommand.ReportIfIdle.class);
    }

    @Test
    void givenAJobThatIsAlwaysDue_whenAStopIsRequested_thenOnlyTheCatalogWakesTheDatabaseAgain() {
        world.wake(2);
        world.database.tell(new Database.Stop(world.replies.getRef()));
        world.accepted();
        report(Duration.ZERO);
        world.ended(2, "stopped");
        world.expectState("stopped");
        assertEquals(1, world.started.size());
        due();
        assertEquals(2, world.started.size());
    }

    @Test
    void givenAnAwakeDatabase_whenTheReportedTimeComes_thenTheWriterIsAskedOnce() {
        world.wake(2);
        assertWriterHearsNothing();
        report(Duration.ofSeconds(30));
        world.timePasses(Duration.ofSeconds(29));
        assertWriterHearsNothing();
        world.timePasses(Duration.ofSeconds(2));
        expectOrder();
        due();
        assertWriterHearsNothing();
    }

    @Test
    void givenASessionThatHasChangedJobs_whenTheCatalogFails_thenItIsReleasedOnlyAfterAWriteThatSucceeds() {
        world.wake(2);
        world.catalog.jobFailures.set(1);
        send(report(world, HOUR, List.of(), List.of()), true);
        assertWriterHearsNothing();
        send(report(world, HOUR, List.of(), List.of()), true);
        world.generation.expectMessage(new GenerationCommand.JobsSaved(2, true));
    }

    @Test
    void givenALostWriter_whenItMayHaveChangedJobs_thenTheCatalogCountsThemAsDue() {
        world.wake(2);
        world.ended(2, "crashed");
        world.expectState("stopped");
        assertEquals(List.of(2), world.catalog.jobsInDoubt);
    }

    @Test
    void givenOtherWakesOnTheNode_whenAJobIsDue_thenItWaitsForAllOfThem() {
        StartQueue.Ticket otherJob = world.scheduler.wakes().join("", Instant.EPOCH, () -> {});
        world.clientsWait.set(true);
        due();
        otherJob.release();
        world.timePasses(Duration.ofSeconds(1));
        world.awaitIdle();
        assertEquals(List.of(), world.started);
        world.clientsWait.set(false);
        world.timePasses(Duration.ofSeconds(1));
        world.boot(2);
        expectOrder();
    }

    @Test
    void givenAJobThatWaitsForItsWake_whenAClientConnects_thenTheDatabaseWakesAtOnceAndRunsIt() {
        StartQueue.Ticket otherJob = world.scheduler.wakes().join("", Instant.EPOCH, () -> {});
        due();
        world.wake(2);
        expectOrder();
        otherJob.release();
        assertTrue(world.scheduler.wakes().join("", Instant.EPOCH, () -> {}).isAdmitted());
    }

    @Test
    void givenListenersOfASleepingDatabase_whenAJobWakesIt_thenItRunsOnlyWhenTheyListenAgain() {
        CompletableFuture<Boolean> listening = new CompletableFuture<>();
        world.listeners.set(listening);
        due();
        world.boot(2);
        assertWriterHearsNothing();
        listening.complete(true);
        expectOrder();
    }

    @Test
    void givenASubscription_whenANewWriterReportsIt_thenTheAnswerWaitsUntilListenersListenAgain() {
        CompletableFuture<Boolean> listening = new CompletableFuture<>();
        world.listeners.set(listening);
        world.wake(2);
        world.report(new GenerationEvent.Logins(2, List.of(), LoginScope.ALL, 1, true, List.of()));
        assertWriterHearsNothing();
        listening.complete(true);
        world.generation.expectMessage(new GenerationCommand.LoginsSaved(1, true));
    }

    @Test
    void givenAUsedUpPlan_whenAJobIsDue_thenTheDatabaseSleepsOnAndAnEventSaysWhy() {
        world.metered.exhausted = Optional.of("choose another plan");
        due();
        due();
        assertEquals(List.of(), world.started);
        assertEquals(
                List.of("no job can start, because the database may not wake: choose another plan"), events("job"));
        assertEquals(List.of(Optional.of(JobObstacle.QUOTA)), List.copyOf(world.catalog.jobObstacles));
    }

    @Test
    void givenPollsThatFail_whenTheirCauseChangesOrEnds_thenTheCatalogLearnsOfEachChange() {
        world.wake(2);
        for (String problem : List.of("SQLSTATE 28000", "SQLSTATE 28000", "SQLSTATE 55P03", "no answer")) {
            send(
                    new JobReport(
                            Optional.of(Instant.EPOCH),
                            Optional.empty(),
                            List.of(),
                            Optional.empty(),
                            List.of(),
                            0,
                            List.of(),
                            Optional.of(problem),
                            List.of(),
                            List.of()),
                    false);
        }
        report(Duration.ofHours(1));
        report(Duration.ofHours(1));

        assertEquals(4, events("job").size());
        assertEquals("jobs can start again", events("job").getLast());
        assertEquals(
                List.of(
                        Optional.of(JobObstacle.RIGHTS),
                        Optional.of(JobObstacle.LOCK),
                        Optional.of(JobObstacle.TABLES),
                        Optional.empty()),
                List.copyOf(world.catalog.jobObstacles));
    }

    @Test
    void givenJobsThatAreOff_whenTheyAreDueAndLaterTurnedOn_thenOnlyTimesFromThenOnCount() {
        world.catalog.nextJobs.add(Optional.of(Instant.EPOCH));
        change(JobSetting.turnedOff(Samples.TUNABLES));
        due();
        assertTrue(world.started.isEmpty());
        world.clockAdvances(HOUR);
        Instant turnedOn = world.clock.instant();
        change(Samples.TUNABLES);
        assertFalse(world.started.isEmpty());
        world.boot(2);
        assertEquals(turnedOn, expectOrder());
    }

    @Test
    void givenARunThatKeepsFailing_whenItIsReported_thenTheMetricCountsAllAndTheFeedHasOneAMinute() {
        world.wake(2);
        send(report(world, HOUR, List.of(), List.of("job 1 has failed")), false);
        send(report(world, HOUR, List.of(), List.of("job 1 has failed")), false);
        world.clockAdvances(Duration.ofMinutes(1));
        send(report(world, HOUR, List.of(), List.of("job 1 has failed")), false);
        assertEquals(List.of("job 1 has failed", "job 1 has failed"), events("job"));
        assertEquals(
                3,
                world.meters
                        .get("spg99.job.runs")
                        .tag("outcome", "failed")
                        .counter()
                        .count());
    }
}
