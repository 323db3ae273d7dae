package io.spg99.compute.generation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StartLineTest {

    private final List<String> called = new ArrayList<>();

    private StartLine.Place join(StartLine line, String name) {
        return line.join(Instant.EPOCH, () -> called.add(name));
    }

    @Test
    void givenRoom_whenSomebodyComes_thenItStartsWithoutACall() {
        StartLine line = new StartLine(2);

        assertTrue(join(line, "a").isStarting());
        assertTrue(join(line, "b").isStarting());
        assertFalse(join(line, "c").isStarting());
        assertEquals(List.of(), called);
    }

    @Test
    void givenALine_whenStartsAreOver_thenTheNextOnesAreCalledInTheOrderInWhichTheyCame() {
        StartLine line = new StartLine(2);
        StartLine.Place a = join(line, "a");
        StartLine.Place b = join(line, "b");
        StartLine.Place c = join(line, "c");
        StartLine.Place d = join(line, "d");
        join(line, "e");

        b.over();
        assertTrue(c.isStarting());
        assertFalse(d.isStarting());
        a.over();
        c.over();

        assertEquals(List.of("c", "d", "e"), called);
    }

    @Test
    void givenOneThatWasWantedEarlier_whenItJoinsLater_thenItIsCalledFirst() {
        StartLine line = new StartLine(1);
        StartLine.Place starting = join(line, "starting");
        line.join(Instant.ofEpochMilli(2), () -> called.add("second"));
        StartLine.Place first = line.join(Instant.ofEpochMilli(1), () -> called.add("first"));

        starting.over();
        first.over();

        assertEquals(List.of("first", "second"), called);
    }

    @Test
    void givenOneThatWaits_whenItLeaves_thenItIsNeverCalledAndKeepsNobodysPlace() {
        StartLine line = new StartLine(1);
        StartLine.Place a = join(line, "a");
        StartLine.Place b = join(line, "b");
        StartLine.Place c = join(line, "c");

        b.over();
        a.over();

        assertEquals(List.of("c"), called);
        assertTrue(c.isStarting());
    }

    @Test
    void givenAStartThatIsOver_whenThatIsSaidAgain_thenOnlyOneHasItsPlace() {
        StartLine line = new StartLine(1);
        StartLine.Place a = join(line, "a");
        join(line, "b");
        join(line, "c");

        a.over();
        a.over();

        assertEquals(List.of("b"), called);
        assertFalse(a.isStarting());
    }

    @Test
    void givenALine_whenAllHaveLeft_thenThereIsRoomForAsManyAsBefore() {
        StartLine line = new StartLine(2);
        List.of(join(line, "a"), join(line, "b"), join(line, "c")).forEach(StartLine.Place::over);

        assertTrue(join(line, "d").isStarting());
        assertTrue(join(line, "e").isStarting());
        assertFalse(join(line, "f").isStarting());
    }

    @Test
    void givenNoPlaceAtAll_thenThatIsRefused() {
        assertThrows(IllegalArgumentException.class, () -> new StartLine(0));
    }
}
