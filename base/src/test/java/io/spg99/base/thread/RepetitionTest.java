package io.spg99.base.thread;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RepetitionTest {

    private final Repetition repetition = new Repetition();

    private long repeatsIn(int ticks) {
        return IntStream.range(0, ticks).filter(tick -> repetition.onTick()).count();
    }

    @Test
    void aMessageIsRepeatedAtEveryTickAfterAChangeAndAtEveryFifthLater() {
        assertEquals(10, repeatsIn(10));
        assertEquals(12, repeatsIn(60));
        repetition.onChange();
        assertEquals(10, repeatsIn(10));
    }
}
