package io.spg99.cluster.downing;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.Reachability;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.util.Version;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/** Control nodes 1 to 3 and five others, as one of them sees them. */
final class EightNodes {

    static final List<Integer> ALL = IntStream.rangeClosed(1, 8).boxed().toList();

    /** Pekko's default for {@code monitored-by-nr-of-members}. */
    static final int WATCHERS = 9;

    private EightNodes() {}

    static UniqueAddress address(int node) {
        return new UniqueAddress(new Address("pekko", "spg99", "10.0.0." + node, 7000), (long) node);
    }

    static Member member(int node, MemberStatus status) {
        Set<String> roles = new TreeSet<>();
        roles.add(node <= 3 ? "control" : "safekeeper");
        roles.add("dc-default");
        return new Member(
                address(node), node, status, CollectionConverters.asScala(roles).toSet(), Version.Zero());
    }

    /** Each pair of nodes that do not reach each other; the dead observe nobody. */
    static Reachability cut(Collection<Integer> dead, int[]... pairs) {
        Reachability reachability = Reachability.empty();
        for (int[] pair : pairs) {
            if (!dead.contains(pair[0])) {
                reachability = reachability.unreachable(address(pair[0]), address(pair[1]));
            }
            if (!dead.contains(pair[1])) {
                reachability = reachability.unreachable(address(pair[1]), address(pair[0]));
            }
        }
        return reachability;
    }

    /** What one of the nodes decides. */
    static Set<Integer> down(int self, Reachability reachability, Collection<Integer> heard) {
        return down(strategy(self, reachability, heard));
    }

    static Set<Integer> down(FewestDowned strategy) {
        return CollectionConverters.asJava(strategy.nodesToDown(strategy.decide())).stream()
                .map(node -> (int) node.longUid())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    static FewestDowned strategy(int self, Reachability reachability, Collection<Integer> heard) {
        return strategy(self, allUp(), reachability, heard);
    }

    static List<Member> allUp() {
        return ALL.stream().map(node -> member(node, MemberStatus.up())).toList();
    }

    static FewestDowned strategy(int self, List<Member> members, Reachability reachability, Collection<Integer> heard) {
        FewestDowned strategy = new FewestDowned("default", address(self), Option.apply("control"), WATCHERS);
        show(strategy, self, members, reachability, heard);
        return strategy;
    }

    /** Tells a node what Pekko would. */
    static void show(
            FewestDowned strategy,
            int self,
            List<Member> members,
            Reachability reachability,
            Collection<Integer> heard) {
        for (Member member : members) {
            boolean missed = reachability.allUnreachableOrTerminated().contains(member.uniqueAddress());
            if (missed && !member.uniqueAddress().equals(address(self))) {
                strategy.addUnreachable(member);
            } else {
                strategy.addReachable(member);
            }
        }
        strategy.setReachability(reachability);
        strategy.setSeenBy(CollectionConverters.asScala(
                        heard.stream().map(node -> address(node).address()).collect(Collectors.toSet()))
                .toSet());
    }

    /** Nodes that all others miss, or that miss all others. */
    static Reachability parted(Collection<Integer> observers, Collection<Integer> missed) {
        Reachability reachability = Reachability.empty();
        for (int observer : observers) {
            for (int subject : missed) {
                reachability = reachability.unreachable(address(observer), address(subject));
            }
        }
        return reachability;
    }
}
