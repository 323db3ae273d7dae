package io.spg99.pageserver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.pageserver.PageserverCommand.Advance;
import io.spg99.storage.pageserver.PageserverReply;
import io.spg99.storage.pageserver.SnapshotPlan;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.Test;

/** Checks the times of snapshots, without actors or a clock. */
class SnapshotScheduleTest {

    private enum Writer {
        RUNNING,
        STARTING,
        ENDED
    }

    private static final PageserverSettings SETTINGS = PageserverSettings.defaults();
    private static final long GAP = SETTINGS.walForSnapshot();
    private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");
    private static final TimelineBase BASE =
            new TimelineBase(new TimelineId("%032x".formatted(1)), 7, 4 << 20, new Lsn(4 << 20), new byte[160]);

    private final SnapshotSchedule schedule = new SnapshotSchedule(SETTINGS, NOW);

    @Test
    void givenLittleWal_thenItsAgeDecides_andMoreReportsDoNotPutItOff() {
        assertEquals(Optional.of(NOW.plus(SETTINGS.mostAge())), report(100, Writer.RUNNING, NOW));
        assertEquals(Optional.empty(), report(200, Writer.RUNNING, NOW.plusSeconds(1)));
        assertTrue(schedule.job().mayWait());
        assertEquals(at(200), schedule.job().end());
    }

    @Test
    void givenAWriterWithoutAPlan_whenItHasWrittenTheLeastGap_thenASnapshotIsDueAtOnce() {
        report(100, Writer.RUNNING, NOW);

        assertEquals(Optional.empty(), report(100 + GAP - 1, Writer.RUNNING, NOW));
        assertEquals(Optional.of(NOW), report(100 + GAP, Writer.RUNNING, NOW));
    }

    @Test
    void givenACheckpointAfterTheGap_whenTheSafekeepersHaveIt_thenASnapshotIsDueAtOnce() {
        Optional<Lsn> checkpoint = Optional.of(at(GAP + 100));

        assertEquals(
                Optional.of(NOW.plus(SETTINGS.mostAge())),
                schedule.onAdvance(advance(GAP, Writer.RUNNING, checkpoint), NOW));
        assertEquals(Optional.of(NOW), schedule.onAdvance(advance(GAP + 200, Writer.RUNNING, checkpoint), NOW));
    }

    @Test
    void givenAnEndedWriter_thenItsSnapshotWaitsForAStart_andIsNeeded() {
        assertEquals(Optional.of(NOW.plus(SETTINGS.delay())), report(100, Writer.ENDED, NOW));
        assertFalse(schedule.job().mayWait());
        assertTrue(schedule.job().ended());
    }

    @Test
    void givenARepeatedPosition_thenItIsARequest_unlessItBringsACheckpoint() {
        report(100, Writer.RUNNING, NOW);

        assertFalse(schedule.isRequest(advance(100, Writer.RUNNING, Optional.of(at(50)))));
        assertEquals(Optional.of(NOW.plus(SETTINGS.delay())), report(100, Writer.RUNNING, NOW));
        assertFalse(schedule.job().mayWait());
    }

    @Test
    void givenALateReport_thenThePositionDoesNotGoBack() {
        report(200, Writer.RUNNING, NOW);
        report(100, Writer.RUNNING, NOW);

        assertEquals(at(200), schedule.job().end());
    }

    @Test
    void givenASeriesOfStarts_thenTheyPostponeASnapshotOnlyUntilTheLimitOfTheFirst() {
        Instant limit = NOW.plus(SETTINGS.bootLimit());
        Instant later = NOW.plusSeconds(5);
        report(100, Writer.ENDED, NOW);

        assertEquals(Optional.of(limit), report(100, Writer.STARTING, NOW));
        assertEquals(Optional.of(later.plus(SETTINGS.delay())), report(200, Writer.ENDED, later));
        assertEquals(Optional.of(limit), report(200, Writer.STARTING, later));
    }

    @Test
    void givenAReportDuringTheWork_thenItIsPlannedWhenTheWorkHasEnded() {
        report(100, Writer.ENDED, NOW);
        schedule.onStarted();

        assertEquals(Optional.empty(), report(200, Writer.ENDED, NOW));
        schedule.onDone(at(100), at(100), GAP, NOW);
        assertEquals(Optional.of(NOW.plus(SETTINGS.delay())), schedule.planNext(NOW));
    }

    @Test
    void givenWorkThatCoveredAllWal_thenTheScheduleRests() {
        report(100, Writer.ENDED, NOW);
        schedule.onStarted();
        schedule.onDone(at(100), at(90), GAP, NOW);

        assertEquals(Optional.empty(), schedule.planNext(NOW));
        assertTrue(schedule.isResting());
        assertEquals(at(90), schedule.snapshotEnd());
    }

    @Test
    void givenFailedWork_thenNoReportShortensThePause() {
        report(100, Writer.RUNNING, NOW);
        schedule.onStarted();

        assertEquals(NOW.plus(SETTINGS.retryAfter()), schedule.onFailed(NOW));
        assertEquals(Optional.empty(), report(2 * GAP, Writer.ENDED, NOW));
        assertFalse(schedule.isResting());
    }

    @Test
    void givenALongGap_thenItFallsInSteps_andLapsesAfterTheLongestWait() {
        schedule.onDone(at(100), at(100), 8 * GAP, NOW);
        assertEquals(new SnapshotPlan(8 * GAP, true, false), schedule.planForWriter(NOW));

        schedule.onDone(at(200), at(200), GAP, NOW);
        assertEquals(new SnapshotPlan(4 * GAP, true, false), schedule.planForWriter(NOW));
        assertEquals(
                new SnapshotPlan(GAP, true, false), schedule.planForWriter(NOW.plus(SnapshotSpacing.LONGEST_WAIT)));
    }

    private Optional<Instant> report(long wal, Writer writer, Instant now) {
        return schedule.onAdvance(advance(wal, writer, Optional.empty()), now);
    }

    private static Advance advance(long wal, Writer writer, Optional<Lsn> checkpoint) {
        return new Advance(
                BASE,
                "image",
                BASE.history(),
                at(wal),
                List.of(),
                writer == Writer.ENDED,
                writer == Writer.STARTING,
                TestInbox.<PageserverReply>create().getRef(),
                BASE.end(),
                checkpoint,
                "tenant");
    }

    private static Lsn at(long wal) {
        return BASE.end().plus(wal);
    }
}
