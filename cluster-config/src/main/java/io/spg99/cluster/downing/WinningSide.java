package io.spg99.cluster.downing;

import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;

/**
 * Decides whether one side of a partition may continue. More control nodes win, then more members, and then the side
 * with the first address.
 *
 * <p>The two sides can know different statuses of a member. So a side counts only its members that are up, and counts
 * for the other side every member that may be up there. Two sides can then both lose, but they cannot both win.
 *
 * <pre>
 * status here        counts for this side   counts for the other side
 * up                 yes                    yes
 * joining            no                     yes, because a leader there may have made it up
 * down               no                     yes, because it may not have learned that
 * leaving, exiting   no                     no, because a member that leaves is the first to know
 * </pre>
 */
final class WinningSide {

    private WinningSide() {}

    /**
     * @param members all that are not removed, in the order of their addresses
     * @param isHere false for each member that may be on the other side
     */
    static boolean isHere(Collection<Member> members, Predicate<Member> isHere, Predicate<Member> isControl) {
        List<Member> others = members.stream().filter(isHere.negate()).toList();
        // These have no leader that could make one of them up, and Pekko removes downed members without any count.
        if (others.stream().noneMatch(member -> isUp(member) || is(member, MemberStatus.leaving()))) {
            return true;
        }
        List<Member> here =
                members.stream().filter(isHere).filter(WinningSide::isUp).toList();
        if (here.stream().noneMatch(isControl)) {
            return others.stream().noneMatch(isControl);
        }
        List<Member> there = others.stream().filter(member -> !leaves(member)).toList();
        long more = here.stream().filter(isControl).count()
                - there.stream().filter(isControl).count();
        if (more == 0) {
            more = (long) here.size() - there.size();
        }
        if (more != 0) {
            return more > 0;
        }
        return members.stream()
                .filter(member -> isControl.test(member) && (here.contains(member) || there.contains(member)))
                .limit(1)
                .allMatch(isHere);
    }

    private static boolean isUp(Member member) {
        return !leaves(member) && !is(member, MemberStatus.joining(), MemberStatus.weaklyUp(), MemberStatus.down());
    }

    private static boolean leaves(Member member) {
        return is(member, MemberStatus.leaving(), MemberStatus.exiting());
    }

    private static boolean is(Member member, MemberStatus... statuses) {
        return Stream.of(statuses).anyMatch(member.status()::equals);
    }
}
