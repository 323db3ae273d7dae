package io.spg99.postgres.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SafekeeperGroupTest {

    private static final TimelineId RANDOM = new TimelineId("00112233445566778899aabbccddeeff");

    @Test
    void anIdWithoutTheMarkIsInTheFirstGroup() {
        assertEquals(SafekeeperGroup.FIRST, RANDOM.group());
        assertEquals(RANDOM, RANDOM.in(SafekeeperGroup.FIRST));
    }

    /** This is a stored format. */
    @Test
    void aGoldenIdNamesItsGroup() {
        TimelineId golden = new TimelineId("0011223344556677885afe6709c0de1f");

        assertEquals(new SafekeeperGroup(31), golden.group());
        assertEquals(golden, RANDOM.in(new SafekeeperGroup(31)));
    }

    @Test
    void everyGroupSurvivesItsIdAndItsText() {
        for (int number = 1; number <= SafekeeperGroup.MOST; number++) {
            SafekeeperGroup group = new SafekeeperGroup(number);
            assertEquals(group, RANDOM.in(group).group());
            assertEquals(group, RANDOM.in(new SafekeeperGroup(7)).in(group).group());
            assertEquals(Optional.of(group), SafekeeperGroup.parse(" " + group + "\n"));
        }
    }

    @Test
    void otherTextIsNoGroup() {
        for (String text : List.of("", "0", "256", "-1", "2.0", "two", "99999999999")) {
            assertEquals(Optional.empty(), SafekeeperGroup.parse(text), text);
        }
    }
}
