package io.spg99.lifecycle.model;

import static io.spg99.lifecycle.model.StorageState.FULL;
import static io.spg99.lifecycle.model.StorageState.NEARLY_FULL;
import static io.spg99.lifecycle.model.StorageState.OK;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DatabaseSizeTest {

    private static final Optional<Long> LIMIT = Optional.of(100L);

    private static List<StorageState> states(Optional<DatabaseSize> first, long... sizes) {
        List<StorageState> states = new ArrayList<>();
        Optional<DatabaseSize> last = first;
        for (long bytes : sizes) {
            last = Optional.of(DatabaseSize.after(last, bytes, false, LIMIT));
            states.add(last.orElseThrow().state());
        }
        return states;
    }

    @Test
    void givenASizeNearTheBound_thenTheStateChangesOnlyAfterItHasFallen() {
        assertEquals(
                List.of(OK, NEARLY_FULL, NEARLY_FULL, NEARLY_FULL, OK, OK, NEARLY_FULL),
                states(Optional.empty(), 79, 80, 75, 101, 74, 79, 80));
    }

    @Test
    void givenARefusal_thenTheDatabaseIsFullUntilItsSizeHasFallen() {
        DatabaseSize full = DatabaseSize.after(Optional.empty(), 10, true, LIMIT);

        assertEquals(FULL, full.state());
        assertEquals(List.of(FULL, FULL, OK), states(Optional.of(full), 99, 76, 74));
    }

    @Test
    void givenAnotherLimit_thenTheStateFollowsWithoutAMeasurement() {
        DatabaseSize full = DatabaseSize.after(Optional.empty(), 99, true, LIMIT);

        assertEquals(FULL, full.stateUnder(Optional.of(50L)));
        assertEquals(NEARLY_FULL, full.stateUnder(Optional.of(110L)));
        assertEquals(OK, full.stateUnder(Optional.of(130L)));
        assertEquals(OK, full.stateUnder(Optional.empty()));
        assertEquals(
                NEARLY_FULL,
                DatabaseSize.after(Optional.empty(), 99, false, Optional.empty())
                        .stateUnder(LIMIT));
    }
}
