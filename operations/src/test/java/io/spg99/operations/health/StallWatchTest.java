package io.spg99.operations.health;

import static java.util.concurrent.CompletableFuture.completedStage;
import static java.util.concurrent.CompletableFuture.failedStage;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.lifecycle.view.LongOperation;
import io.spg99.testrules.IdleActors;
import io.spg99.testrules.WaitLimits;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StallWatchTest {

    private static final Duration OPERATION_STALL = Duration.ofMinutes(10);

    @AutoClose("shutdownTestKit")
    private final ActorTestKit kit = ActorTestKit.create(ManualTime.config());

    private final BlockingQueue<List<Fault>> found = new LinkedBlockingQueue<>();

    private volatile Instant now = Instant.EPOCH;
    private volatile boolean catalogAnswers = true;
    private volatile boolean coordinatorAnswers = true;
    private volatile Set<String> silent = Set.of();
    private volatile CompletionStage<List<LongOperation>> operations = completedStage(List.of());

    @BeforeEach
    void start() {
        kit.spawn(StallWatch.create(
                new StallWatch.Ports(
                        () -> catalogAnswers,
                        () -> completedStage(coordinatorAnswers),
                        () -> Set.of("d1", "d2"),
                        id -> silent.contains(id) ? failedStage(new TimeoutException()) : completedStage(id),
                        () -> operations,
                        found::add,
                        () -> now),
                OPERATION_STALL));
    }

    /** Returns the kinds and subjects of the faults at the next look. */
    private List<String> lookAfter(Duration time) throws InterruptedException {
        now = now.plus(time);
        IdleActors.moveTime(
                kit.system().executionContext(),
                () -> ManualTime.get(kit.system()).timePasses(StallWatch.INTERVAL));
        return Objects.requireNonNull(found.poll(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS)).stream()
                .map(fault -> (fault.kind().word() + " " + fault.subject()).strip())
                .toList();
    }

    private void restoreIs(String progress) {
        operations = completedStage(List.of(new LongOperation(
                "op1",
                LongOperation.Kind.RESTORE,
                LongOperation.State.RUNNING,
                Optional.of("acme"),
                Optional.of("shop"),
                Optional.of("d3"),
                Optional.empty(),
                Optional.of(progress),
                Optional.empty(),
                List.of(),
                Instant.EPOCH,
                Optional.empty(),
                Optional.empty())));
    }

    @Test
    void givenASilentCoordinatorAndActor_thenEachIsAFaultOnceThatHasLastedAndUntilItAnswers() throws Exception {
        coordinatorAnswers = false;
        silent = Set.of("d2");

        assertEquals(List.of(), lookAfter(Duration.ofHours(1)));
        assertEquals(List.of(), lookAfter(StallWatch.SILENCE.minusSeconds(1)));
        assertEquals(List.of("shard_coordinator", "database d2"), lookAfter(Duration.ofSeconds(1)));
        coordinatorAnswers = true;
        assertEquals(List.of("database d2"), lookAfter(Duration.ZERO));
        silent = Set.of();
        assertEquals(List.of(), lookAfter(Duration.ZERO));
    }

    @Test
    void givenAnOutageOfTheCatalog_thenItsTimeCountsAgainstNothingElse() throws Exception {
        silent = Set.of("d1");
        lookAfter(Duration.ZERO);

        catalogAnswers = false;
        assertEquals(List.of(), lookAfter(Duration.ofHours(1)));
        catalogAnswers = true;
        assertEquals(List.of(), lookAfter(Duration.ofHours(1)));
        assertEquals(List.of("database d1"), lookAfter(StallWatch.SILENCE));
    }

    @Test
    void givenAnOperation_thenItIsAFaultOnlyWhileItsProgressStaysTheSame() throws Exception {
        restoreIs("replaying");
        lookAfter(Duration.ZERO);
        restoreIs("switching");
        assertEquals(List.of(), lookAfter(OPERATION_STALL));
        assertEquals(List.of("operation op1"), lookAfter(OPERATION_STALL));

        operations = failedStage(new TimeoutException());
        assertEquals(List.of("operation op1"), lookAfter(Duration.ZERO));
        operations = completedStage(List.of());
        assertEquals(List.of(), lookAfter(Duration.ZERO));
    }
}
