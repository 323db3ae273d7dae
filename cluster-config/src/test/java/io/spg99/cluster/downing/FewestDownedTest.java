package io.spg99.cluster.downing;

import static io.spg99.cluster.downing.EightNodes.ALL;
import static io.spg99.cluster.downing.EightNodes.address;
import static io.spg99.cluster.downing.EightNodes.cut;
import static io.spg99.cluster.downing.EightNodes.down;
import static io.spg99.cluster.downing.EightNodes.member;
import static io.spg99.cluster.downing.EightNodes.parted;
import static io.spg99.cluster.downing.EightNodes.strategy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Seed;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.Reachability;
import org.junit.jupiter.api.Test;

class FewestDownedTest {

    private static void assertAllSay(Set<Integer> down, Reachability reachability, Collection<Integer> heard) {
        for (int self : heard) {
            assertEquals(down, down(self, reachability, heard), "node " + self);
        }
    }

    @Test
    void whenOneControlNodeDoesNotReachTheOtherTwo_thenItAloneIsGivenUp() {
        assertAllSay(Set.of(2), cut(Set.of(), new int[] {1, 2}, new int[] {2, 3}), ALL);
        assertAllSay(Set.of(1), cut(Set.of(), new int[] {1, 2}, new int[] {1, 3}), ALL);
    }

    @Test
    void whenNoControlNodeReachesAnother_thenOneStays() {
        assertAllSay(Set.of(2, 3), cut(Set.of(), new int[] {1, 2}, new int[] {2, 3}, new int[] {1, 3}), ALL);
    }

    @Test
    void whenAControlNodeAndAnotherDoNotReachEachOther_thenTheOtherIsGivenUp() {
        assertAllSay(Set.of(4), cut(Set.of(), new int[] {1, 4}), ALL);
    }

    @Test
    void whenANodeHasDiedBesides_thenItIsGivenUpToo() {
        int[][] pairs = {{1, 2}, {2, 3}, {1, 8}, {2, 8}, {3, 8}, {4, 8}, {5, 8}, {6, 8}, {7, 8}};
        assertAllSay(Set.of(2, 8), cut(Set.of(8), pairs), List.of(1, 2, 3, 4, 5, 6, 7));
    }

    @Test
    void whenTheNetworkIsInTwoParts_thenThatWithMostControlNodesStays() {
        List<Integer> most = List.of(2, 3, 4, 5, 6, 7, 8);
        assertAllSay(Set.of(1), parted(most, List.of(1)), most);
        assertAllSay(Set.of(1), parted(List.of(1), most), List.of(1));
    }

    /** The lost zone has one of the three control nodes, and may have most of the members. */
    @Test
    void givenAControlNodeInEachOfThreeZones_whenAZoneIsLostOrCutOff_thenTheOtherTwoStay() {
        for (int control = 1; control <= 3; control++) {
            for (int others = 0; others <= 5; others++) {
                List<Integer> zone = new ArrayList<>(ALL.subList(3, 3 + others));
                zone.add(control);
                List<Integer> rest =
                        ALL.stream().filter(node -> !zone.contains(node)).toList();

                assertAllSay(Set.copyOf(zone), parted(rest, zone), rest);
                assertAllSay(Set.copyOf(zone), parted(zone, rest), zone);
            }
        }
    }

    /** This is why health reports such a zone. */
    @Test
    void givenTwoOfThreeControlNodesInOneZone_whenItIsLost_thenTheOthersGiveUp() {
        List<Integer> rest = List.of(3, 4, 5, 6, 7, 8);

        assertAllSay(Set.copyOf(rest), parted(rest, List.of(1, 2)), rest);
    }

    /** By all others, and by itself, when it is parted from them. */
    private static void assertTheFirstIsGivenUp(List<Member> members, List<Integer> others) {
        for (int self : others) {
            assertEquals(Set.of(1), down(strategy(self, members, parted(others, List.of(1)), others)), "node " + self);
        }
        assertEquals(Set.of(1), down(strategy(1, members, parted(List.of(1), others), List.of(1))));
    }

    @Test
    void givenAControlNodeThatLeaves_whenAnotherIsLost_thenThatOneAloneIsGivenUp() {
        List<Member> members = ALL.stream()
                .map(node -> member(node, node == 2 ? MemberStatus.leaving() : MemberStatus.up()))
                .toList();
        assertTheFirstIsGivenUp(members, List.of(2, 3, 4, 5, 6, 7, 8));
    }

    @Test
    void givenTwoControlNodes_whenTheyArePartedFromEachOther_thenTheOneWithMostMembersStays() {
        List<Member> members = ALL.stream()
                .filter(node -> node != 2)
                .map(node -> member(node, MemberStatus.up()))
                .toList();
        assertTheFirstIsGivenUp(members, List.of(3, 4, 5, 6, 7, 8));
    }

    @Test
    void givenTwoControlNodesWithAsManyOthers_whenTheyAreParted_thenTheFirstStays() {
        List<Member> members = ALL.stream()
                .filter(node -> node != 2 && node != 8)
                .map(node -> member(node, MemberStatus.up()))
                .toList();
        List<Integer> one = List.of(1, 4, 5);
        List<Integer> other = List.of(3, 6, 7);
        assertEquals(Set.copyOf(other), down(strategy(1, members, parted(one, other), one)));
        assertEquals(Set.copyOf(other), down(strategy(3, members, parted(other, one), other)));
    }

    /** Returns the one control node, nodes 4 to 6 with this status, and two nodes that are up. */
    private static List<Member> oneControlNode(MemberStatus ofFourToSix) {
        return Stream.of(1, 4, 5, 6, 7, 8)
                .map(node -> member(node, node >= 4 && node <= 6 ? ofFourToSix : MemberStatus.up()))
                .toList();
    }

    @Test
    void givenNodesThatDownedThemselvesWhileTheControlNodeWasFrozen_thenTheirReportsDownNobody() {
        List<Integer> live = List.of(1, 7, 8);
        Reachability reports = parted(List.of(4, 5, 6), List.of(1));
        for (int self : live) {
            FewestDowned view = strategy(self, oneControlNode(MemberStatus.down()), reports, live);
            assertEquals(Set.of(), down(view), "node " + self);

            // Pekko announces a removal before it withdraws that member's reports.
            List.of(4, 5, 6).forEach(node -> view.remove(member(node, MemberStatus.removed())));
            assertEquals(Set.of(), down(view), "node " + self);
        }
    }

    @Test
    void givenNodesThatReportedTheControlNodeAndWereThenLost_thenTheyAloneAreDowned() {
        List<Integer> live = List.of(1, 7, 8);
        Reachability reports = parted(live, List.of(4, 5, 6))
                .unreachable(address(4), address(1))
                .unreachable(address(5), address(1));
        for (int self : live) {
            for (MemberStatus status : List.of(MemberStatus.up(), MemberStatus.joining(), MemberStatus.weaklyUp())) {
                assertEquals(Set.of(4, 5, 6), down(strategy(self, oneControlNode(status), reports, live)));
            }
        }
    }

    @Test
    void givenMoreMembersThanWatchers_whenTheWatchersMissTheReporters_thenThoseAloneAreDowned() {
        List<Integer> live = IntStream.rangeClosed(1, 12).boxed().toList();
        List<Member> members = IntStream.rangeClosed(1, 14)
                .mapToObj(node -> member(node, MemberStatus.up()))
                .toList();
        Reachability reports = parted(live.subList(0, EightNodes.WATCHERS), List.of(13, 14))
                .unreachable(address(13), address(1))
                .unreachable(address(14), address(1));
        for (int self : live) {
            assertEquals(Set.of(13, 14), down(strategy(self, members, reports, live)), "node " + self);
        }
    }

    @Test
    void givenAnExitingNodeThatReportedAnotherAndWasThenLost_thenItIsDownedSoThatTheClusterConverges() {
        List<Integer> live = List.of(1, 7, 8);
        Reachability reports = parted(live, List.of(4)).unreachable(address(4), address(1));

        assertEquals(Set.of(4), down(strategy(7, oneControlNode(MemberStatus.exiting()), reports, live)));
    }

    @Test
    void givenTheOnlyControlNodeIsDown_thenAllOthersFollow() {
        List<Integer> others = List.of(4, 5);
        List<Member> members =
                List.of(member(1, MemberStatus.down()), member(4, MemberStatus.up()), member(5, MemberStatus.up()));
        FewestDowned view = strategy(4, members, parted(others, List.of(1)), others);

        assertFalse(view.unreachable().isEmpty(), "Pekko decides only while a member is unreachable");
        assertEquals(Set.copyOf(others), down(view));
    }

    @Test
    void givenTheOnlyControlNodeHasLeft_whenALinkIsCut_thenOneEndIsDowned() {
        List<Integer> others = List.of(4, 5, 6);
        List<Member> members =
                others.stream().map(node -> member(node, MemberStatus.up())).toList();

        assertEquals(Set.of(6), down(strategy(4, members, cut(Set.of(), new int[] {5, 6}), others)));
    }

    /** Some reports crossed before the last link broke. */
    @Test
    void givenAnyPartitionAndAnyReportsFromItsOtherSide_thenBothSidesDownTheOneWithFewerControlNodes() {
        Random random = Seed.random();
        for (int round = 0; round < 200; round++) {
            List<Integer> nodes = new ArrayList<>(ALL);
            Collections.shuffle(nodes, random);
            int size = 1 + random.nextInt(nodes.size() - 1);
            List<Integer> here = nodes.subList(0, size);
            List<Integer> there = nodes.subList(size, nodes.size());
            Reachability reports = parted(here, there);
            for (int crossed = random.nextInt(10); crossed > 0; crossed--) {
                reports = reports.unreachable(
                        address(there.get(random.nextInt(there.size()))), address(here.get(random.nextInt(size))));
            }

            boolean staysHere = here.stream().filter(node -> node <= 3).count() >= 2;
            assertAllSay(Set.copyOf(staysHere ? there : here), reports, here);
        }
    }

    /** Node 9 does not watch node 3, so not all of this side miss the author of the report that has crossed. */
    @Test
    void givenTwelveMembersAndACrossedReport_whenOneControlNodeHasMostMembers_thenItsSideStillGivesUp() {
        List<Member> members = IntStream.rangeClosed(1, 12)
                .mapToObj(node -> member(node, MemberStatus.up()))
                .toList();
        List<Integer> here = List.of(1, 4, 5, 6, 7, 8, 9);
        Reachability reports = parted(here, List.of(2, 3, 10, 11, 12))
                .reachable(address(9), address(3))
                .unreachable(address(3), address(1));

        assertEquals(Set.copyOf(here), down(strategy(4, members, reports, here)));
    }

    @Test
    void givenALeavingControlNode_whenOnlyTheOtherSideSeesItExiting_thenBothSidesDownTheSameOne() {
        List<Integer> small = List.of(2, 3);
        List<Integer> large = List.of(1, 4, 5, 6, 7, 8);
        FewestDowned behind = strategy(3, parted(small, large), small);
        behind.add(member(2, MemberStatus.leaving()));
        FewestDowned ahead = strategy(1, parted(large, small), large);
        ahead.add(member(2, MemberStatus.exiting()));

        assertEquals(Set.of(2, 3), down(behind));
        assertEquals(Set.of(3), down(ahead));
    }

    @Test
    void givenARollingUpgrade_whenAControlNodeIsLostWhileAnotherExits_thenTheSideWithMostMembersStays() {
        List<Integer> live = List.of(3, 4, 5, 6, 7, 8);
        FewestDowned view = strategy(3, parted(live, List.of(1)), live);
        view.add(member(1, MemberStatus.up()));
        view.add(member(2, MemberStatus.exiting()));

        assertEquals(Set.of(1), down(view));
    }

    @Test
    void givenARollingUpgrade_whenALeavingControlNodeIsLost_thenItAloneIsDowned() {
        List<Integer> live = List.of(1, 3);
        List<Member> members =
                List.of(member(1, MemberStatus.up()), member(2, MemberStatus.leaving()), member(3, MemberStatus.up()));

        assertEquals(Set.of(2), down(strategy(1, members, parted(live, List.of(2)), live)));
    }

    @Test
    void whenTheOtherControlNodesAreNeitherHeardNorMissed_thenNobodyIsDownedHoweverLongThatLasts() {
        List<Integer> here = List.of(1, 4, 5);
        FewestDowned view = strategy(1, parted(here, List.of(8)), here);
        view.setOverdue(true);

        assertEquals(Set.of(), down(view));
    }

    @Test
    void givenTwoControlNodesThatWereDownedForCutLinks_whenTheyEnd_thenTheThirdStays() {
        List<Integer> live = List.of(1, 4, 5, 6, 7, 8);
        FewestDowned view = strategy(1, parted(live, List.of(2, 3)), live);
        List.of(2, 3).forEach(node -> view.add(member(node, MemberStatus.down())));

        assertEquals(Set.of(), down(view));
    }

    @Test
    void givenTwoJoiningControlNodes_whenBothAreLost_thenTheFirstStays() {
        List<Integer> live = List.of(1, 4, 5, 6, 7, 8);
        FewestDowned view = strategy(1, parted(live, List.of(2, 3)), live);
        List.of(2, 3).forEach(node -> view.add(member(node, MemberStatus.joining())));

        assertEquals(Set.of(2, 3), down(view));
    }

    @Test
    void givenTheOnlyControlNodeLeaves_whenMostOthersAreLost_thenTheyAloneAreDowned() {
        List<Integer> lost = List.of(4, 5, 6);
        FewestDowned view = strategy(1, oneControlNode(MemberStatus.up()), parted(List.of(1), lost), List.of(1, 7, 8));
        view.add(member(1, MemberStatus.leaving()));

        assertEquals(Set.copyOf(lost), down(view));
    }

    /** Pekko's ring gives no new watcher to a member that is reported already. */
    @Test
    void whenOnlyALostMemberHasReportedASilentOne_thenThatOneIsDownedAfterTheLimit() {
        List<Integer> live = List.of(1, 2, 3, 4, 5, 6);
        FewestDowned view = strategy(1, parted(live, List.of(8)).unreachable(address(8), address(7)), live);
        assertEquals(Set.of(8), down(view));

        view.setOverdue(true);

        assertEquals(Set.of(7, 8), down(view));
    }

    @Test
    void whenANodeIsCutOffAndStillMissesNotAll_thenItDecidesNothing() {
        Reachability first = Reachability.empty();
        for (int node : List.of(3, 4, 5, 6, 7, 8)) {
            first = first.unreachable(address(1), address(node));
        }
        assertFalse(strategy(1, first, List.of(1)).haveVotersHeard());
        assertTrue(strategy(1, first.unreachable(address(1), address(2)), List.of(1))
                .haveVotersHeard());
        assertTrue(strategy(1, first, List.of(1, 2)).haveVotersHeard());
    }

    @Test
    void whenOneAloneMissesOthers_thenItIsInDoubt_butNotIfNobodyElseIsThere() {
        List<Integer> others = List.of(2, 3, 4, 5, 6, 7, 8);
        assertTrue(strategy(1, parted(List.of(1), List.of(4, 5, 7, 8)), ALL).isOneAloneInDoubt());
        assertTrue(strategy(2, parted(List.of(1), List.of(4, 5, 7, 8)), ALL).isOneAloneInDoubt());
        assertFalse(strategy(1, parted(List.of(1), others), List.of(1)).isOneAloneInDoubt());
        assertFalse(strategy(2, parted(others, List.of(1)), others).isOneAloneInDoubt());
    }
}
