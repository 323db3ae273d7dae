package io.spg99.storage.object;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class AnswerTimesTest {

    private final AnswerTimes times = new AnswerTimes(Duration.ofMillis(200));

    private long waitAfter(int answers, int millis) {
        for (int i = 0; i < answers; i++) {
            times.add(Duration.ofMillis(millis));
        }
        return times.waitForAnswer().toMillis();
    }

    @Test
    void theWaitFollowsNearlyAllAnswers_andNotTheOutliers() {
        assertEquals(1000, waitAfter(0, 0));
        assertEquals(200, waitAfter(32, 20));
        assertEquals(200, waitAfter(1, 2000));
        assertEquals(4000, waitAfter(1, 2000), "two in a row");
        waitAfter(2, 2000);
        assertEquals(200, waitAfter(1, 20), "four of 32");
        assertEquals(4000, waitAfter(1, 2000), "five of 32");
        assertEquals(200, waitAfter(28, 20));
    }

    @Test
    void givenABucketThatIsSlowFromTheStart_thenItsFirstAnswerSetsTheWait() {
        assertEquals(4000, waitAfter(1, 2000));
        assertEquals(Duration.ofSeconds(4), times.waitForBody());
    }

    @Test
    void givenAFastBucket_thenABodyGetsMoreTimeThanAnAnswer() {
        waitAfter(1, 20);

        assertEquals(Duration.ofSeconds(1), times.waitForBody());
    }
}
