package io.spg99.lifecycle.database;

import static io.spg99.lifecycle.database.Samples.AT;
import static io.spg99.lifecycle.database.Samples.TIMELINE;
import static io.spg99.lifecycle.database.event.EventFixtures.restoreStarted;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.lifecycle.database.event.DatabaseEvent.BaseMade;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineCreated;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.postgres.wal.TimelineId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The operator can delete every timeline that {@link StoredDatabase#inUse} leaves out. */
class StoredDatabaseTest {

    private static final TimelineId PARENT = Samples.RESTORED.timeline().timeline();
    private static final TimelineId TARGET = new TimelineId("a".repeat(32));

    private static final Copy FROM_PARENT = new Copy(
            new LocatedMoment(
                    "db0",
                    "parent",
                    StoredBase.of(Samples.RESTORED),
                    Samples.RESTORED.timeline().end(),
                    Optional.empty(),
                    Optional.empty()),
            true);

    private final List<Object> events =
            new ArrayList<>(List.of(new DatabaseCreated(Samples.spec("db1").withFrom(FROM_PARENT), AT)));

    private Set<TimelineId> inUse(int recovery) {
        return Set.copyOf(StoredDatabase.replay(events).inUse(recovery));
    }

    private void finishCreation() {
        events.add(BaseMade.of(new Base("image", Samples.BASE), AT));
        events.add(new TimelineCreated(AT));
    }

    @Test
    void givenABranch_whenItIsCreated_thenItUsesItsSourceOnlyUntilThen() {
        assertEquals(Set.of(TIMELINE, PARENT), inUse(0));

        finishCreation();

        assertEquals(Set.of(TIMELINE), inUse(0));
    }

    @Test
    void givenARecoveredPlatform_whenADatabaseHasNoNewTimelineYet_thenItUsesTheOneThatItWillGet() {
        TimelineId next = Timelines.afterRecovery(TIMELINE, 2);
        assertEquals(Set.of(TIMELINE, PARENT, next), inUse(2));

        finishCreation();

        assertEquals(Set.of(TIMELINE, next), inUse(2));
    }

    @Test
    void givenARestore_whenItRunsOrHasFailed_thenItsTimelineIsInUse() {
        finishCreation();

        events.add(restoreStarted(TARGET.value(), FROM_PARENT, AT));
        assertEquals(Set.of(TIMELINE, PARENT, TARGET), inUse(0));

        events.add(new RestoreFailed("refused", AT, false));
        assertEquals(Set.of(TIMELINE, TARGET), inUse(0));
    }
}
