package io.spg99.cluster.downing;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.HeartbeatNodeRing;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.Reachability;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.util.Version;
import scala.jdk.javaapi.CollectionConverters;

/**
 * A random cluster at the moment at which its network splits into a left and a right side.
 *
 * @param watchers the value of {@code monitored-by-nr-of-members}
 */
record Partition(List<Host> hosts, int watchers) {

    private static final MemberStatus JOINING = MemberStatus.joining();
    private static final MemberStatus UP = MemberStatus.up();
    private static final MemberStatus LEAVING = MemberStatus.leaving();
    private static final MemberStatus EXITING = MemberStatus.exiting();
    private static final MemberStatus DOWN = MemberStatus.down();

    /** The side has not heard of the member yet, or has removed it. */
    private static final MemberStatus UNKNOWN = MemberStatus.removed();

    /** A member's status as its own side knows it, and as the far side does. */
    record Statuses(MemberStatus own, MemberStatus far) {

        Statuses swapped() {
            return new Statuses(far, own);
        }
    }

    private static final Statuses SETTLED = new Statuses(UP, UP);

    /** Changes that can happen on either side. A node begins to join and to leave by itself. */
    private static final List<Statuses> ANYWHERE = List.of(
            new Statuses(JOINING, UNKNOWN),
            new Statuses(JOINING, JOINING),
            new Statuses(MemberStatus.weaklyUp(), JOINING),
            new Statuses(JOINING, MemberStatus.weaklyUp()),
            new Statuses(LEAVING, UP),
            new Statuses(LEAVING, LEAVING),
            new Statuses(EXITING, EXITING),
            new Statuses(UP, DOWN),
            new Statuses(DOWN, UP),
            new Statuses(DOWN, DOWN));

    /** The leader's last step, for a member on its side. It takes a step only when all have seen the previous one. */
    private static final List<Statuses> BY_THE_LEADER = List.of(
            new Statuses(UP, JOINING),
            new Statuses(UP, MemberStatus.weaklyUp()),
            new Statuses(EXITING, LEAVING),
            new Statuses(UNKNOWN, EXITING));

    record Host(UniqueAddress address, boolean control, boolean left, Statuses statuses) {

        MemberStatus statusOn(boolean leftSide) {
            return left == leftSide ? statuses.own() : statuses.far();
        }

        Member as(MemberStatus status) {
            Set<String> roles = Set.of(control ? "control" : "compute", "dc-default");
            return new Member(
                    address, 1, status, CollectionConverters.asScala(roles).toSet(), Version.Zero());
        }
    }

    /** @param changing whether members join, leave and are downed at that moment */
    static Partition of(int size, boolean changing, Random random) {
        int controls = Math.min(size, random.nextBoolean() ? 3 : 1 + random.nextInt(5));
        double leftShare = random.nextDouble();
        // The leader is on the left.
        int leader = random.nextInt(size);
        int right = (leader + 1 + random.nextInt(size - 1)) % size;
        boolean rightHasSettled = !changing || random.nextInt(4) > 0;
        List<Host> hosts = new ArrayList<>();
        for (int node = 0; node < size; node++) {
            boolean control = node < controls;
            boolean left = node == leader || (node != right && random.nextDouble() < (control ? 0.5 : leftShare));
            boolean settled = !changing
                    || node == leader
                    || (node == right && rightHasSettled)
                    || random.nextInt(control ? 2 : 4) > 0;
            Statuses statuses = settled ? SETTLED : change(left, random);
            // The guarantee does not cover a side of which all members were downed just before the partition.
            if (!left && !rightHasSettled && statuses.far().equals(DOWN)) {
                statuses = SETTLED;
            }
            // The order of the addresses breaks a tie, and the UID gives the place in the ring.
            Address address = new Address("pekko", "spg99", "10.0.%d.%d".formatted(random.nextInt(256), node), 7000);
            hosts.add(new Host(new UniqueAddress(address, random.nextLong()), control, left, statuses));
        }
        return new Partition(hosts, random.nextInt(8) > 0 ? EightNodes.WATCHERS : size);
    }

    private static Statuses change(boolean onLeadersSide, Random random) {
        if (random.nextBoolean()) {
            return ANYWHERE.get(random.nextInt(ANYWHERE.size()));
        }
        Statuses step = BY_THE_LEADER.get(random.nextInt(BY_THE_LEADER.size()));
        return onLeadersSide ? step : step.swapped();
    }

    /** True if more than half of all control nodes are on this side, and neither join nor leave. */
    boolean hasMajority(boolean left) {
        List<Host> controls = hosts.stream().filter(Host::control).toList();
        long settled = controls.stream()
                .filter(host -> host.left() == left && host.statuses().equals(SETTLED))
                .count();
        return settled * 2 > controls.size();
    }

    List<Host> knownOn(boolean left) {
        return hosts.stream()
                .filter(host -> !host.statusOn(left).equals(UNKNOWN))
                .toList();
    }

    /** Returns Pekko's ring on one side. It gives a member further ones to watch for those that are unreachable. */
    HeartbeatNodeRing ring(boolean left, Reachability reports) {
        List<UniqueAddress> known = knownOn(left).stream().map(Host::address).toList();
        return new HeartbeatNodeRing(
                known.getFirst(),
                CollectionConverters.asScala(known).toSet(),
                reports.allUnreachableOrTerminated(),
                watchers);
    }
}
