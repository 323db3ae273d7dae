package io.spg99.lifecycle.database.timeline;

import static io.spg99.lifecycle.database.event.EventFixtures.replacement;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.time.DeletionTime;
import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.BaseMade;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineReplaced;
import io.spg99.lifecycle.database.event.DatabaseEvent.TunablesChanged;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.database.event.SnapshotWait;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.Retention;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.postgres.wal.Lsn;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** A database that was created at 9:00 and restored at 11:00, seen at 12:00. */
class HistoryWindowTest {

    private static final Instant CREATED = Instant.parse("2026-12-26T09:00:00Z");
    private static final Instant RESTORED = CREATED.plus(Duration.ofHours(2));
    private static final Instant NOW = CREATED.plus(Duration.ofHours(3));
    private static final Lsn FORMER_END = Lsn.parse("0/6000000");
    private static final Lsn END = Lsn.parse("2/500");
    private static final String CURRENT = Samples.RESTORED.timeline().timeline().value();

    private static Existing database(Duration retention) {
        Measures measures = Measures.NONE
                .withSnapshot(END, 50)
                .with(new Measures.Live(10, 300))
                .with(new Measures.Archive(END, NOW, 0, 0));
        Replacement restore =
                replacement(Replacement.Kind.RESTORE, "db1", "app", Optional.empty(), FORMER_END, List.of());
        DatabaseState state = new DatabaseState.Absent();
        for (DatabaseEvent event : List.of(
                new DatabaseCreated(Samples.spec("db1"), CREATED),
                BaseMade.of(new Base("image", Samples.BASE), CREATED),
                new TimelineCreated(CREATED),
                new TunablesChanged(Samples.TUNABLES.with(new Retention(retention, Optional.empty())), CREATED),
                new TimelineReplaced(
                        StoredBase.of(Samples.RESTORED), 0, 4, FORMER_END, 1000, restore, measures, RESTORED),
                new TimelineCreated(RESTORED))) {
            state = DatabaseState.transition(state, event);
        }
        return (Existing) state;
    }

    /** Returns the id of the timeline that has the moment. */
    private static Optional<String> find(Existing database, Measures known, Moment moment) {
        return HistoryWindow.of(database, known, NOW, NOW)
                .find(database.spec(), moment)
                .map(source -> source.base().timelineId());
    }

    private static Optional<String> find(Duration retention, Moment moment) {
        return find(database(retention), database(retention).measures(), moment);
    }

    @Test
    void aTimeOrAnLsnBelongsToTheTimelineThatTheDatabaseHadThen() {
        Duration day = Duration.ofDays(1);
        assertEquals(Optional.of(Samples.TIMELINE.value()), find(day, Moment.at(RESTORED.minusNanos(1000))));
        assertEquals(Optional.of(Samples.TIMELINE.value()), find(day, Moment.at(FORMER_END)));
        assertEquals(Optional.of(CURRENT), find(day, Moment.at(RESTORED)));
        assertEquals(Optional.of(CURRENT), find(day, Moment.at(END)));
        assertEquals(Optional.of(CURRENT), find(Duration.ZERO, Moment.NOW));
    }

    @Test
    void momentsBeforeTheCreationOrTheRetentionBetweenTimelinesAndInTheFutureAreOutside() {
        Duration day = Duration.ofDays(1);
        assertEquals(Optional.empty(), find(day, Moment.at(CREATED.minusSeconds(1))));
        assertEquals(Optional.empty(), find(Duration.ofMinutes(30), Moment.at(RESTORED)));
        assertEquals(Optional.empty(), find(day, Moment.at(FORMER_END.plus(1))));
        assertEquals(Optional.empty(), find(day, Moment.at(END.plus(1))));
        assertEquals(Optional.empty(), find(day, Moment.at(NOW.plusSeconds(60))));
    }

    @Test
    void aLongerRetentionDoesNotBringBackWhatWasDeleted() {
        Existing database = database(Duration.ofDays(7));
        Instant keptFrom = CREATED.plusSeconds(3600);
        Lsn earliest = Lsn.parse("0/5000000");
        Measures known = database.measures()
                .with(new Measures.Trim(
                        Samples.TIMELINE.value(),
                        NOW,
                        Duration.ofHours(2),
                        keptFrom,
                        earliest,
                        END,
                        600,
                        Optional.empty()));

        assertEquals(Optional.empty(), find(database, known, Moment.at(keptFrom.minusSeconds(1))));
        assertEquals(Optional.empty(), find(database, known, Moment.at(earliest.plus(-1))));
        assertTrue(find(database, known, Moment.at(keptFrom)).isPresent());
        assertEquals(Optional.of(650L), new HistoryPlan(database, known).storedBytes());
    }

    @Test
    void theStoredBytesIncludeWalThatWaitsForItsSnapshot() {
        Existing database = database(Duration.ZERO);
        Measures known = database.measures();
        Measures waiting = known.with(SnapshotWait.after(END, NOW, known).upTo(END.plus(9000), 1, Optional.of(NOW)));

        assertEquals(Optional.of(1050L), new HistoryPlan(database, known).storedBytes());
        assertEquals(Optional.of(10_050L), new HistoryPlan(database, waiting).storedBytes());
        assertEquals(
                Optional.of(1100L), new HistoryPlan(database, waiting.withSnapshot(END.plus(9000), 100)).storedBytes());
    }

    @Test
    void theLiveDataIsTheSnapshotWithItsSharedLayersAndTheWalSince() {
        Existing database = database(Duration.ZERO);
        Measures known = database.measures();

        assertEquals(Optional.of(310L), new HistoryPlan(database, known).liveBytes());
        assertEquals(Optional.of(250_310L), new HistoryPlan(database, known.withWalEnd(END.plus(250_000))).liveBytes());
    }

    @Test
    void aFormerTimelineIsChargedAsHistoryAndStaysLongEnoughForAnUndo() {
        Existing database = database(Duration.ZERO);
        HistoryPlan plan = new HistoryPlan(database, database.measures());

        assertEquals(Optional.of(1050L), plan.storedBytes());
        assertEquals(Optional.of(740L), plan.historyBytes());
        assertEquals(
                Optional.of(RESTORED.plusSeconds(600)),
                plan.formerDueAt(DeletionTime.BY_DATE, UnaryOperator.identity()));
        assertTrue(find(Duration.ZERO, Moment.at(FORMER_END)).isPresent());
    }
}
