package io.spg99.base.message;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class MessageBoundsTest {

    @Test
    void aLongTextKeepsBothEnds_andOnlyWholeCharacters() {
        assertEquals("я".repeat(10), MessageBounds.text("я".repeat(10), 20));
        assertEquals("a😀 [...] 😀z", MessageBounds.text("a" + "😀".repeat(5) + "z", 20));
    }

    @Test
    void aLongListKeepsTheWantedEnd() {
        assertEquals(List.of(1, 2), MessageBounds.first(List.of(1, 2, 3), 2));
        assertEquals(List.of(2, 3), MessageBounds.last(List.of(1, 2, 3), 2));
        assertEquals(List.of(1), MessageBounds.last(List.of(1), 2));
    }
}
