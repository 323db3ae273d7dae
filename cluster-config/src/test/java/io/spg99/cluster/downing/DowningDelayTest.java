package io.spg99.cluster.downing;

import static io.spg99.cluster.downing.EightNodes.ALL;
import static io.spg99.cluster.downing.EightNodes.address;
import static io.spg99.cluster.downing.EightNodes.allUp;
import static io.spg99.cluster.downing.EightNodes.cut;
import static io.spg99.cluster.downing.EightNodes.down;
import static io.spg99.cluster.downing.EightNodes.member;
import static io.spg99.cluster.downing.EightNodes.parted;
import static io.spg99.cluster.downing.EightNodes.show;
import static io.spg99.cluster.downing.EightNodes.strategy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.Reachability;
import org.junit.jupiter.api.Test;

class DowningDelayTest {

    private static final int SELF = 4;
    private static final Duration NOTICING = Duration.ofSeconds(2);
    private static final Duration ALMOST = NOTICING.minusMillis(1);

    private static final Reachability ONE_LINK = cut(Set.of(), new int[] {2, 3});
    private static final Reachability TWO_LINKS = cut(Set.of(), new int[] {2, 3}, new int[] {1, 2});

    private long nanos;
    private final FewestDowned view = strategy(SELF, Reachability.empty(), ALL);
    private final DowningDelay delay = new DowningDelay(view, NOTICING, () -> nanos);

    private void hear(Reachability reachability, Collection<Integer> heard) {
        show(view, SELF, allUp(), reachability, heard);
        delay.onReachabilityChanged();
    }

    private boolean isOverAfter(Duration time) {
        nanos += time.toNanos();
        return delay.isOver(Duration.ofNanos(nanos));
    }

    @Test
    void whenTheLinksOfOneNodeAreFoundCutOneAfterTheOther_thenItAloneIsGivenUp() {
        hear(ONE_LINK, ALL);
        assertEquals(Set.of(3), down(view), "what half of the picture says");
        assertFalse(isOverAfter(ALMOST));

        hear(TWO_LINKS, ALL);
        assertFalse(isOverAfter(ALMOST));

        assertTrue(isOverAfter(Duration.ofMillis(1)));
        assertEquals(Set.of(2), down(view));
    }

    @Test
    void whenTheSameIsToldAgain_thenTheWaitIsNoLonger() {
        hear(ONE_LINK, ALL);
        assertFalse(isOverAfter(ALMOST));

        hear(ONE_LINK, ALL);

        assertTrue(isOverAfter(Duration.ofMillis(1)));
    }

    @Test
    void whenAMachineIsLost_thenNothingIsWaitedFor() {
        List<Integer> others = List.of(2, 3, 4, 5, 6, 7, 8);

        hear(parted(List.of(2, 5), List.of(1)), others);

        assertTrue(isOverAfter(Duration.ZERO));
    }

    @Test
    void whenTheReportersOfALiveMemberAreSilent_thenTheDecisionWaitsUntilTheirLossIsDetected() {
        List<Integer> live = List.of(1, 2, 3, 4, 5, 6);
        hear(parted(List.of(7, 8), List.of(1)), live);
        assertFalse(isOverAfter(NOTICING.plus(PatientDetector.ALLOWANCE.multipliedBy(2))));

        hear(parted(live, List.of(7, 8)).unreachable(address(7), address(1)).unreachable(address(8), address(1)), live);

        assertTrue(isOverAfter(Duration.ZERO));
        assertEquals(Set.of(7, 8), down(view));
    }

    @Test
    void whenASilentReporterIsNeverMissed_thenTheWaitEnds() {
        hear(parted(List.of(8), List.of(1)), List.of(1, 2, 3, 4));

        assertTrue(isOverAfter(NOTICING.plusSeconds(31)));
    }

    @Test
    void whenOnlySomeMembersMissASilentReporter_thenTheOthersAreAwaited() {
        hear(parted(List.of(2, 5), List.of(8)).unreachable(address(8), address(1)), List.of(1, 2, 3, 4, 5));

        assertFalse(isOverAfter(NOTICING));
    }

    @Test
    void whenASilentReporterIsExiting_thenItIsNotAwaited() {
        hear(ONE_LINK.unreachable(address(7), address(3)), List.of(1, 2, 3, 4, 5, 6, 8));
        view.add(member(7, MemberStatus.exiting()));

        assertTrue(isOverAfter(NOTICING));
    }

    @Test
    void whenALinkComesAndGoes_thenItIsDecidedAllTheSame() {
        for (int second = 0; second < 12; second++) {
            hear(second % 2 == 0 ? ONE_LINK : TWO_LINKS, ALL);
            assertFalse(isOverAfter(Duration.ofSeconds(1)));
        }

        assertTrue(isOverAfter(Duration.ofMillis(1)));
    }

    @Test
    void whenOneAloneMissesAnother_orAControlNodeHasNotHeard_thenItIsWaitedFor() {
        hear(parted(List.of(2), List.of(8)), List.of(1, 2, 3, 4));
        assertFalse(isOverAfter(NOTICING));

        hear(parted(List.of(2, 5), List.of(8)), List.of(1, 2, 4));
        assertFalse(isOverAfter(NOTICING));

        hear(parted(List.of(2, 5), List.of(8)), List.of(1, 2, 3, 4));
        assertTrue(isOverAfter(Duration.ZERO));
    }
}
