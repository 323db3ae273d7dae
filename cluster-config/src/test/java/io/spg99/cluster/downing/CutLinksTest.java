package io.spg99.cluster.downing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.cluster.downing.CutLinks.Link;
import io.spg99.testrules.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;

class CutLinksTest {

    private static final int MEMBERS = 8;

    /** The first three are dearer, as control nodes are. */
    private static int cost(int member) {
        return member < 3 ? 3 : 2;
    }

    private static int cost(Set<Integer> members) {
        return members.stream().mapToInt(CutLinksTest::cost).sum();
    }

    private static boolean covers(Set<Integer> given, List<Link<Integer>> links) {
        return links.stream().allMatch(link -> given.contains(link.kept()) || given.contains(link.given()));
    }

    @Provide
    Arbitrary<List<Link<Integer>>> links() {
        List<Link<Integer>> all = new ArrayList<>();
        for (int kept = 0; kept < MEMBERS; kept++) {
            for (int given = kept + 1; given < MEMBERS; given++) {
                all.add(new Link<>(kept, given));
            }
        }
        return Arbitraries.subsetOf(all).map(List::copyOf);
    }

    @Property(tries = 300, seed = Seed.FIXED)
    void whoStaysReachesAllWhoStay_andNoCheaperSetWouldDo(@ForAll("links") List<Link<Integer>> links) {
        Set<Integer> given = CutLinks.toGiveUp(links, CutLinksTest::cost);
        assertTrue(covers(given, links));
        int cheapest = IntStream.range(0, 1 << MEMBERS)
                .mapToObj(bits -> IntStream.range(0, MEMBERS)
                        .filter(member -> (bits >> member & 1) == 1)
                        .boxed()
                        .collect(Collectors.toSet()))
                .filter(set -> covers(set, links))
                .mapToInt(CutLinksTest::cost)
                .min()
                .orElseThrow();
        assertEquals(cheapest, cost(given));
    }

    @Test
    void givenOneCutLinkBetweenEquals_thenTheLaterIsGivenUp() {
        assertEquals(Set.of(1), CutLinks.toGiveUp(List.of(new Link<>(0, 1)), CutLinksTest::cost));
    }

    @Test
    void givenManyMembersInTwoHalves_thenThereIsAnAnswerSoon() {
        List<Link<Integer>> links = new ArrayList<>();
        for (int kept = 0; kept < 60; kept++) {
            for (int given = 60; given < 120; given++) {
                links.add(new Link<>(kept, given));
            }
        }
        assertTrue(covers(CutLinks.toGiveUp(links, member -> 1), links));
    }
}
