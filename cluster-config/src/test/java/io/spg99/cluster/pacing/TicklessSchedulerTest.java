package io.spg99.cluster.pacing;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.Scheduler;
import org.apache.pekko.event.NoLogging;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import scala.concurrent.ExecutionContext;

class TicklessSchedulerTest {

    private static final long MILLI = 1_000_000;
    private static final long TICK = 20 * MILLI;
    private static final Duration SOON = Duration.ofMillis(1);
    private static final Duration NEVER = Duration.ofDays(100_000);
    private static final ExecutionContext DIRECTLY = ExecutionContext.fromExecutor(Runnable::run);

    private final BlockingQueue<String> fired = new LinkedBlockingQueue<>();

    @AutoClose
    private final TicklessScheduler scheduler = new TicklessScheduler(
            ConfigFactory.parseString("pekko.scheduler.tick-duration = 1ms"),
            NoLogging.getInstance(),
            Thread.ofPlatform().daemon().factory());

    private Cancellable once(Duration delay, String name) {
        return scheduler.scheduleOnce(delay, () -> fired.add(name), DIRECTLY);
    }

    private void expect(String name) throws InterruptedException {
        assertEquals(name, fired.poll(HANG_SECONDS, TimeUnit.SECONDS));
    }

    @Test
    void aSingleTimerIsNeverEarlyAndAtMostOneTickLate() {
        for (long now = 0; now < 200 * MILLI; now += 7 * MILLI + 1) {
            for (long delay : List.of(1L, TICK, 100 * MILLI, 5000 * MILLI)) {
                long late = TicklessScheduler.due(now, delay, false, TICK) - now - delay;
                assertTrue(late >= 0 && late < TICK, "now=" + now + " delay=" + delay + " late=" + late);
            }
        }
    }

    @Test
    void aPeriodicTimerIsNeverEarlyAndAtMostOneSlotLate() {
        for (long now = 0; now < 500 * MILLI; now += 7 * MILLI + 1) {
            for (long delay : List.of(TICK, 100 * MILLI, 140 * MILLI, 5000 * MILLI)) {
                long late = TicklessScheduler.due(now, delay, true, TICK) - now - delay;
                assertTrue(
                        late >= 0 && late < TicklessScheduler.SLOT.toNanos(),
                        "now=" + now + " delay=" + delay + " late=" + late);
            }
        }
    }

    @Test
    void periodicTimersKeepTheirIntervalsWithinATenthAndShareFewerThanTenWakeUpsASecond() {
        long minute = 60_000 * MILLI;
        Set<Long> wakeUps = new HashSet<>();
        for (long interval : List.of(100 * MILLI, 200 * MILLI, 500 * MILLI, 1000 * MILLI)) {
            for (long start = 0; start < 50 * MILLI; start += 7 * MILLI) {
                long due = TicklessScheduler.due(start, interval, true, TICK);
                while (due <= minute) {
                    wakeUps.add(due);
                    // Each repetition is scheduled only when its task has run.
                    long next = TicklessScheduler.due(due + 5 * MILLI, interval, true, TICK);
                    assertEquals(interval + interval / 10, next - due);
                    due = next;
                }
            }
        }
        assertEquals(545, wakeUps.size());
    }

    @Test
    void aTimerThatIsDueSoonerThanAllOthersFiresFirst() throws InterruptedException {
        Cancellable later = once(NEVER, "later");
        for (int round = 0; round < 20; round++) {
            Cancellable sooner = once(SOON, "sooner");
            expect("sooner");
            assertFalse(sooner.cancel(), "it has fired");
            assertFalse(sooner.isCancelled());
        }
        assertTrue(later.cancel());
        assertTrue(later.isCancelled());
        assertFalse(later.cancel());
    }

    @Test
    void aTaskThatItsExecutorRefusesStopsNoOtherTimer() throws InterruptedException {
        scheduler.scheduleOnce(SOON, () -> {}, ExecutionContext.fromExecutor(task -> {
            fired.add("refused");
            throw new IllegalStateException("refused");
        }));
        expect("refused");
        once(SOON, "next");
        expect("next");
    }

    @Test
    void periodicTimersRepeatUntilTheyAreCancelled() throws InterruptedException {
        for (boolean fixedRate : List.of(false, true)) {
            Runnable task = () -> fired.add("again");
            Cancellable timer = fixedRate
                    ? scheduler.scheduleAtFixedRate(Duration.ZERO, SOON, task, DIRECTLY)
                    : scheduler.scheduleWithFixedDelay(SOON, SOON, task, DIRECTLY);
            for (int run = 0; run < 3; run++) {
                expect("again");
            }
            assertTrue(timer.cancel());
            // Timers fire on one thread, so a run that had begun has ended before this one.
            once(SOON, "end");
            while (!"end".equals(fired.take())) {}
            once(SOON.multipliedBy(5), "nothing between");
            expect("nothing between");
        }
    }

    @Test
    void aPeriodicTaskThatThrowsRunsAgain() throws InterruptedException {
        CountDownLatch withDelay = new CountDownLatch(2);
        CountDownLatch atRate = new CountDownLatch(2);

        scheduler.scheduleWithFixedDelay(SOON, SOON, () -> countAndThrow(withDelay), DIRECTLY);
        scheduler.scheduleAtFixedRate(SOON, SOON, () -> countAndThrow(atRate), DIRECTLY);

        assertTrue(withDelay.await(HANG_SECONDS, TimeUnit.SECONDS));
        assertTrue(atRate.await(HANG_SECONDS, TimeUnit.SECONDS));
    }

    private static void countAndThrow(CountDownLatch runs) {
        runs.countDown();
        throw new IllegalStateException("as planned");
    }

    @Test
    void aPeriodicTimerWithoutAnIntervalIsRefused() {
        assertThrows(
                IllegalArgumentException.class,
                () -> scheduler.scheduleWithFixedDelay(SOON, Duration.ZERO, () -> {}, DIRECTLY));
        assertThrows(
                IllegalArgumentException.class,
                () -> scheduler.scheduleAtFixedRate(SOON, Duration.ZERO, () -> {}, DIRECTLY));
    }

    @Test
    void closingRunsOnlyTheTasksThatAskForItAndRefusesNewOnes() {
        once(NEVER, "ordinary");
        scheduler.scheduleOnce(NEVER, (Scheduler.TaskRunOnClose) () -> fired.add("on close"), DIRECTLY);
        scheduler.close();
        assertEquals(List.of("on close"), new ArrayList<>(fired));
        assertThrows(IllegalStateException.class, () -> once(SOON, "late"));
    }
}
