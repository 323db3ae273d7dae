package io.spg99.lifecycle.database.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.lifecycle.metrics.RoutineCommits.Answer;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ArchiveDelayTest {

    private final ArchiveDelay delay = new ArchiveDelay();
    private Instant now = Instant.EPOCH;

    /** An upload is due every three seconds. */
    private int uploadsIn(int seconds, Optional<Answer> answer) {
        int uploads = 0;
        for (int passed = 0; passed < seconds; passed += 3) {
            now = now.plusSeconds(3);
            uploads += delay.mayWait(answer, now) ? 0 : 1;
        }
        return uploads;
    }

    @Test
    void routineCommitsCostOneUploadAMinute() {
        assertEquals(10, uploadsIn(630, Optional.of(new Answer(true, 7))));
        assertEquals(7, delay.mark());
    }

    @Test
    void anyOtherCommitIsUploadedAtOnceAndSoIsWhatFollowsIt() {
        assertEquals(0, uploadsIn(30, Optional.of(new Answer(true, 7))));
        assertEquals(1, uploadsIn(3, Optional.of(new Answer(false, 8))));
        assertEquals(1, uploadsIn(30, Optional.of(new Answer(true, 9))));
    }

    @Test
    void nothingWaitsWhileTheCatalogDoesNotAnswer() {
        assertEquals(10, uploadsIn(30, Optional.empty()));
        assertEquals(0, delay.mark());
    }
}
