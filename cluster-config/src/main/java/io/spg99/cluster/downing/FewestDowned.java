package io.spg99.cluster.downing;

import io.spg99.cluster.downing.CutLinks.Link;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.Reachability;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.cluster.sbr.DowningStrategy;
import org.jspecify.annotations.Nullable;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Chooses the members to down when some do not reach each other. Pekko's {@code keep-majority} downs too many in three
 * cases. It downs both ends of a cut link, which may be all three control nodes. It downs everybody if one control node
 * is lost while another leaves, as in a rolling restart. Of two control nodes it keeps the one with the first address,
 * even if that one is alone.
 *
 * <pre>
 * failure                          downed
 * members that nobody reaches      the side with fewer control nodes, or else the side with fewer members
 * cut links between live members   the cheapest set of members that has an end of each link: {@link CutLinks}
 * both                             that set, and the smaller side of the others
 * </pre>
 *
 * <p>No stored data depends on this choice, because the promises at the Safekeepers fence the writers.
 */
final class FewestDowned extends DowningStrategy {

    /** A control node with its writers costs more than one other member, and less than two. */
    private static final int COST_OF_CONTROL = 3;

    private static final int COST_OF_OTHERS = 2;

    private final String dataCenter;
    private final UniqueAddress self;
    private final Option<String> role;
    private final int watchers;

    /** The last result of {@link #reachability} and its inputs, because Pekko asks for each member at each tick. */
    private record Counted(Reachability all, Object members, Object seenBy, Reachability reports) {}

    private @Nullable Counted counted;

    /**
     * @param role of the members whose majority counts
     * @param watchers how many members watch each one at most
     */
    FewestDowned(String dataCenter, UniqueAddress self, Option<String> role, int watchers) {
        super(dataCenter, self);
        this.dataCenter = dataCenter;
        this.self = self;
        this.role = role;
        this.watchers = watchers;
    }

    @Override
    public Option<String> role() {
        return role;
    }

    /**
     * Returns the reports that count. Pekko keeps a member's reports until it has removed that member. A member that is
     * down or lost cannot withdraw them, so they would look like cut links, and a live member would be downed for them.
     */
    @Override
    @SuppressWarnings("ReferenceEquality") // Members that differ only in their status are equal.
    public Reachability reachability() {
        Reachability all = super.reachability();
        Counted last = counted;
        if (last == null || last.all() != all || last.members() != allMembersInDC() || last.seenBy() != seenBy()) {
            last = new Counted(all, allMembersInDC(), seenBy(), withoutOutdatedReports(all));
            counted = last;
        }
        return last.reports();
    }

    private Reachability withoutOutdatedReports(Reachability all) {
        Set<UniqueAddress> notDown = notDown();
        Set<UniqueAddress> lost = lost(all);
        return all.filterRecords(report -> notDown.contains(report.subject())
                && notDown.contains(report.observer())
                && !lost.contains(report.observer()));
    }

    @Override
    public scala.collection.immutable.Set<UniqueAddress> unreachable() {
        Set<UniqueAddress> members = new HashSet<>(CollectionConverters.asJava(super.unreachable()));
        members.removeIf(this::hasOnlyOutdatedReports);
        return CollectionConverters.asScala(members).toSet();
    }

    @Override
    public boolean unreachable(Member member) {
        return super.unreachable(member) && !hasOnlyOutdatedReports(member.uniqueAddress());
    }

    private boolean hasOnlyOutdatedReports(UniqueAddress subject) {
        return !super.reachability().isReachable(subject)
                && reachability().isReachable(subject)
                && notDown().contains(subject);
    }

    private Set<UniqueAddress> notDown() {
        return CollectionConverters.asJava(allMembersInDC()).stream()
                .filter(member -> !member.status().equals(MemberStatus.down()))
                .map(Member::uniqueAddress)
                .collect(Collectors.toSet());
    }

    /** Returns the silent members that all their watchers on this side miss. */
    private Set<UniqueAddress> lost(Reachability all) {
        List<UniqueAddress> thisSide = CollectionConverters.asJava(members()).stream()
                .map(Member::uniqueAddress)
                .filter(member -> all.isReachable(self, member))
                .toList();
        int needed = Math.clamp(thisSide.size(), 1, watchers);
        return silentMembers()
                .filter(member -> countReports(all, thisSide, member) >= needed)
                .collect(Collectors.toSet());
    }

    private static long countReports(Reachability all, List<UniqueAddress> observers, UniqueAddress subject) {
        return observers.stream()
                .filter(observer -> !all.isReachable(observer, subject))
                .count();
    }

    /**
     * Returns the members that have not seen the latest state, apart from exiting ones. Those confirm no state. And the
     * majority does not down them, so their reports would block the cluster for ever if they did not count.
     */
    private Stream<UniqueAddress> silentMembers() {
        return CollectionConverters.asJava(
                        members(/* includingPossiblyUp= */ true, /* excludingPossiblyExiting= */ false))
                .stream()
                .map(Member::uniqueAddress)
                .filter(member -> !hasHeard(member));
    }

    /** True if all members whose majority counts, and that seem to be reachable, have the same view of the cluster as this one. */
    boolean haveVotersHeard() {
        return CollectionConverters.asJava(reachableMembersWithRole()).stream()
                .allMatch(voter -> hasHeard(voter.uniqueAddress()));
    }

    /** True if a report of a silent member still counts. */
    boolean mayReporterBeLost() {
        return silentMembers().anyMatch(reachability().allObservers()::contains);
    }

    private boolean hasHeard(UniqueAddress member) {
        return member.equals(self) || seenBy().contains(member.address());
    }

    /** True if one member alone misses others, though more are there who would: it may be too busy to hear them. */
    boolean isOneAloneInDoubt() {
        long observers = CollectionConverters.asJava(reachability().records()).stream()
                .map(Reachability.Record::observer)
                .distinct()
                .count();
        return observers == 1 && reachableMembers().size() > 1;
    }

    @Override
    public DowningStrategy.Decision decide() {
        if (hasIndirectlyConnected()) {
            return DowningStrategy.DownIndirectlyConnected$.MODULE$;
        }
        if (membersWithRole().isEmpty()) {
            return DowningStrategy.DownAll$.MODULE$;
        }
        return isLargerSide() ? DowningStrategy.DownUnreachable$.MODULE$ : DowningStrategy.DownReachable$.MODULE$;
    }

    private boolean isLargerSide() {
        int more =
                reachableMembersWithRole().size() - unreachableMembersWithRole().size();
        if (more == 0) {
            more = reachableMembers().size() - unreachableMembers().size();
        }
        return more == 0 ? !unreachable(membersWithRole().head()) : more > 0;
    }

    @Override
    public scala.collection.immutable.Set<UniqueAddress> nodesToDown(DowningStrategy.Decision decision) {
        if (!decision.isIndirectlyConnected()) {
            return super.nodesToDown(decision);
        }
        Set<UniqueAddress> dear = CollectionConverters.asJava(allMembersInDC()).stream()
                .filter(this::isOfRole)
                .map(Member::uniqueAddress)
                .collect(Collectors.toSet());
        Set<UniqueAddress> down = new HashSet<>(
                CutLinks.toGiveUp(cutLinks(), member -> dear.contains(member) ? COST_OF_CONTROL : COST_OF_OTHERS));
        FewestDowned others = without(down);
        if (!others.unreachable().isEmpty()) {
            DowningStrategy.Decision then = others.decide();
            if (then.isIndirectlyConnected()) {
                return super.nodesToDown(decision);
            }
            down.addAll(CollectionConverters.asJava(others.nodesToDown(then)));
        }
        return CollectionConverters.asScala(down).toSet();
    }

    private List<Link<UniqueAddress>> cutLinks() {
        Set<UniqueAddress> living = CollectionConverters.asJava(indirectlyConnected());
        List<UniqueAddress> order = CollectionConverters.asJava(allMembersInDC()).stream()
                .sorted(Comparator.comparing((Member member) -> !isOfRole(member))
                        .thenComparing(Member::address, Member.addressOrdering()))
                .map(Member::uniqueAddress)
                .toList();
        return CollectionConverters.asJava(reachability().records()).stream()
                .filter(cut -> living.contains(cut.observer()) && living.contains(cut.subject()))
                .map(cut -> order.indexOf(cut.observer()) < order.indexOf(cut.subject())
                        ? new Link<>(cut.observer(), cut.subject())
                        : new Link<>(cut.subject(), cut.observer()))
                .distinct()
                .sorted(Comparator.comparingInt((Link<UniqueAddress> link) -> order.indexOf(link.kept()))
                        .thenComparingInt(link -> order.indexOf(link.given())))
                .toList();
    }

    private boolean isOfRole(Member member) {
        return role.forall(member::hasRole);
    }

    /** The same cluster without some of its members. */
    private FewestDowned without(Set<UniqueAddress> down) {
        FewestDowned others = new FewestDowned(dataCenter, self, role, watchers);
        Reachability left =
                reachability().filterRecords(cut -> !down.contains(cut.observer()) && !down.contains(cut.subject()));
        Set<UniqueAddress> unreachable = CollectionConverters.asJava(left.allUnreachableOrTerminated());
        for (Member member : CollectionConverters.asJava(allMembersInDC())) {
            if (down.contains(member.uniqueAddress())) {
                continue;
            }
            if (unreachable.contains(member.uniqueAddress())) {
                others.addUnreachable(member);
            } else {
                others.addReachable(member);
            }
        }
        others.setReachability(left);
        others.setSeenBy(seenBy());
        return others;
    }
}
