package io.spg99.control.imports;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FollowVerdictTest {

    private static final FollowReading WORKING = new FollowReading.Enabled(7, 0);
    private static final FollowReading NO_WORKER = new FollowReading.Enabled(0, 0);

    private static Optional<String> error(Optional<String> shown, List<FollowReading> readings) {
        FollowVerdict verdict = FollowVerdict.NONE;
        for (FollowReading reading : readings) {
            verdict = verdict.next(reading);
        }
        return verdict.error(shown, "acme/shop");
    }

    private static String error(List<FollowReading> readings) {
        return error(Optional.empty(), readings).orElse("");
    }

    @Test
    void aShortInterruptionIsNoError() {
        assertEquals(
                "",
                error(List.of(
                        WORKING, WORKING, NO_WORKER, FollowReading.Other.STOPPED, new FollowReading.Enabled(8, 0))));
        assertEquals("", error(Collections.nCopies(100, FollowReading.Other.UNKNOWN)));
    }

    @Test
    void eachLastingCauseHasItsAdvice() {
        List<FollowReading> failing = List.of(
                new FollowReading.Enabled(0, 1), new FollowReading.Enabled(9, 2), new FollowReading.Enabled(0, 3));

        assertTrue(error(failing).contains("does not help, so run 'spg99 db cutover acme/shop --abort'"));
        assertTrue(error(List.of(WORKING, new FollowReading.Enabled(0, 1), new FollowReading.Enabled(0, 1)))
                .contains("refuses the login"));
        assertTrue(error(Collections.nCopies(15, FollowReading.Other.STOPPED)).contains("'spg99 db start acme/shop'"));
        assertTrue(error(Collections.nCopies(15, FollowReading.Other.DISABLED)).contains("--follow' enables it"));
    }

    @Test
    void anErrorStaysUntilOneWorkerHasLastedForTwoReadings() {
        Optional<String> shown = Optional.of("earlier");

        assertEquals(shown, error(shown, List.of(WORKING)));
        assertEquals(Optional.empty(), error(shown, List.of(NO_WORKER, NO_WORKER, NO_WORKER, WORKING, WORKING)));
    }
}
