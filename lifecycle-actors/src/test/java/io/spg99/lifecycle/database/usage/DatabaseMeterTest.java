package io.spg99.lifecycle.database.usage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.metrics.FakeMeterStore;
import io.spg99.lifecycle.metrics.Figure;
import io.spg99.lifecycle.metrics.MeterBook;
import io.spg99.lifecycle.metrics.MeterStore;
import io.spg99.lifecycle.metrics.Sample;
import io.spg99.postgres.wal.Lsn;
import io.spg99.testrules.MutableClock;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.Test;

class DatabaseMeterTest {

    private final MutableClock clock = new MutableClock();
    private final FakeMeterStore store = new FakeMeterStore();
    private final MeterBook book = new MeterBook(store, clock);
    private final DatabaseMeter meter = new DatabaseMeter("db1", book);
    private final TestInbox<LeaseEvent> gateway = TestInbox.create();

    /** A second later. */
    private boolean load(int generation, long cpuMillis) {
        clock.advance(Duration.ofSeconds(1));
        return meter.load(
                DatabaseFixtures.load(generation, Duration.ofMillis(cpuMillis), 1 << 20, 0, 0),
                ServerProfile.L1,
                0,
                Optional.of(5L),
                clock.instant());
    }

    private boolean renew(String name, int connections, int idle) {
        return meter.lease(new LeaseCommand.Renew(name, 2, connections, 0, idle, gateway.getRef()), clock.instant());
    }

    private static GenerationEvent.Figures figures(int generation, long rollbacks, long wal, long misses) {
        return new GenerationEvent.Figures(
                generation,
                0,
                rollbacks,
                0,
                0,
                1,
                new Lsn(wal),
                Optional.of(Duration.ofMillis(2)),
                0,
                misses,
                Duration.ZERO);
    }

    private Sample written() {
        book.flush().toCompletableFuture().join();
        return store.written.stream()
                .flatMap(batch -> batch.measured().stream())
                .map(measured -> measured.sample())
                .reduce(Sample.EMPTY, Sample::plus);
    }

    @Test
    void timeAwakeIsCountedBetweenReportsOfOneWriterAndNotWhileItSleeps() {
        load(2, 0);
        load(2, 300);
        load(2, 300);
        clock.advance(Duration.ofHours(1));
        load(3, 50);
        Sample sample = written();
        assertEquals(Optional.of(4.0), sample.get(Figure.AWAKE_SECONDS));
        assertEquals(Optional.of(0.3), sample.get(Figure.CPU_SECONDS));
        assertEquals(4 * 0.5, store.cuSeconds(), "L1 is half a compute unit");
    }

    @Test
    void aReportAfterSomeTimeIsSpreadOverTheStepsThatItIsAbout() {
        load(2, 0);
        clock.advance(Duration.ofSeconds(24));
        load(2, 250);
        book.flush().toCompletableFuture().join();
        List<MeterStore.Measured> steps = store.written.getFirst().measured().stream()
                .sorted(Comparator.comparing(MeterStore.Measured::at))
                .toList();
        assertEquals(
                List.of(10.0, 10.0, 6.0),
                steps.stream()
                        .map(step -> step.sample().get(Figure.AWAKE_SECONDS).orElseThrow())
                        .toList());
        assertEquals(
                0.1, steps.get(1).sample().get(Figure.CPU_SECONDS).orElseThrow(), 1e-9, "an hundredth of a processor");
        assertEquals(Optional.of(1.0), steps.get(1).sample().get(Figure.PROFILE));
    }

    @Test
    void givenIdleServerConnections_whenNoFiguresFollow_thenLaterStepsHaveThemUntilTheWriterIsAskedAgain() {
        load(2, 0);
        meter.figures(figures(2, 0, 0, 0));
        written();
        store.written.clear();
        clock.advance(Duration.ofSeconds(30));

        assertFalse(load(2, 0));
        assertEquals(Optional.of(1.0), written().get(Figure.SERVER_CONNECTIONS));
        clock.advance(Duration.ofSeconds(30));
        assertTrue(load(2, 0));
    }

    @Test
    void aWriterThatStopsWasAwakeUntilThen() {
        load(2, 0);
        clock.advance(Duration.ofSeconds(7));
        meter.ends(3, ServerProfile.L1, Optional.empty(), clock.instant());
        meter.ends(2, ServerProfile.L1, Optional.empty(), clock.instant());
        assertEquals(Optional.of(8.0), written().get(Figure.AWAKE_SECONDS));
    }

    @Test
    void aMachineThatSleepsKeepsNoDatabaseAwake() {
        load(2, 0);
        clock.advance(Duration.ofHours(8));
        load(2, 0);
        assertEquals(Optional.of(61.0), written().get(Figure.AWAKE_SECONDS));
        assertEquals(61 * 0.5, store.cuSeconds());
    }

    @Test
    void aWriterThatIsUsedIsToSayMoreOften() {
        assertFalse(renew("gw1", 3, 2), "there is none");
        load(2, 0);
        assertFalse(renew("gw1", 3, 2), "it has just said something");
        clock.advance(Duration.ofSeconds(5));
        assertFalse(renew("gw1", 3, 3), "nobody asks for anything over these connections");
        assertTrue(renew("gw1", 3, 2));
    }

    @Test
    void theWriterIsAskedForMoreAtItsBeginningAndThenOnlyWhenItIsUsed() {
        assertTrue(load(2, 0));
        for (int second = 0; second < 60; second++) {
            assertFalse(load(2, 0));
        }
        renew("gw1", 3, 3);
        assertFalse(load(2, 0), "nobody asks for anything over these connections");
        renew("gw1", 3, 2);
        assertTrue(load(2, 0));
        renew("gw1", 3, 2);
        for (int second = 0; second < 9; second++) {
            assertFalse(load(2, 0), "not that often");
        }
        assertTrue(load(2, 0));
        assertFalse(load(2, 0));
    }

    @Test
    void countsGoOnOverGenerationsAndMayBeginAnew() {
        meter.figures(figures(2, 100, 1000, 5));
        meter.figures(figures(2, 103, 1500, 7));
        meter.figures(figures(3, 104, 1600, 1));
        meter.figures(figures(4, 2, 1700, 0));
        Sample sample = written();
        assertEquals(Optional.of(3.0 + 1 + 2), sample.get(Figure.ROLLBACKS));
        assertEquals(Optional.of(700.0), sample.get(Figure.WAL_BYTES));
        assertEquals(Optional.of(2.0 + 1), sample.get(Figure.READ_THROUGH_MISSES));
        assertEquals(Optional.of(0.002), sample.get(Figure.COMMIT_WAIT_SECONDS));
    }

    @Test
    void connectionsAreThoseOfAllGatewaysThatStillSaySo() {
        renew("gw1", 3, 0);
        renew("gw2", 4, 0);
        load(2, 0);
        assertEquals(Optional.of(7.0), written().get(Figure.CONNECTIONS));
        store.written.clear();
        clock.advance(Duration.ofMinutes(1));
        renew("gw2", 4, 0);
        load(2, 0);
        assertEquals(Optional.of(4.0), written().get(Figure.CONNECTIONS));
    }
}
