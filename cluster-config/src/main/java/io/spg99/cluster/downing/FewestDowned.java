package io.spg99.cluster.downing;

import io.spg99.cluster.downing.CutLinks.Link;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.cluster.HeartbeatNodeRing;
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
 * <p>A member is <em>heard</em> if it has seen the latest state, which proves that it is on this side. The others are
 * <em>silent</em>, and a silent member is <em>missed</em> once a heard one reports it. Reports alone cannot show the
 * sides: only a few members watch each one, and reports of the other side may have crossed before the last link broke.
 *
 * <pre>
 * who is a {@link WinningSide}            downed
 * the heard members                       the missed members, and the cheapest end of each cut link: {@link CutLinks}
 * only all members that are not missed    nobody, until more members are heard or missed
 * not even those                          all members that are not missed
 * </pre>
 *
 * <p>No stored data depends on this choice, because the promises at the Safekeepers fence the writers.
 */
final class FewestDowned extends DowningStrategy {

    /** A control node with its writers costs more than one other member, and less than two. */
    private static final int COST_OF_CONTROL = 3;

    private static final int COST_OF_OTHERS = 2;

    private final UniqueAddress self;
    private final Option<String> role;
    private final int watchers;

    /** The last result of {@link #reachability} and its inputs, because Pekko asks for each member at each tick. */
    private record Counted(Reachability all, Object members, Object seenBy, Reachability reports) {}

    private @Nullable Counted counted;

    private boolean overdue;

    /**
     * @param role of the members whose majority counts
     * @param watchers how many members each one watches in Pekko's ring
     */
    FewestDowned(String dataCenter, UniqueAddress self, Option<String> role, int watchers) {
        super(dataCenter, self);
        this.self = self;
        this.role = role;
        this.watchers = watchers;
    }

    @Override
    public Option<String> role() {
        return role;
    }

    /**
     * Pekko's ring gives no new watcher to a member that is reported already, so no heard member may ever report it.
     * When the decision is overdue, anybody's report therefore makes a silent member a missed one.
     */
    void setOverdue(boolean overdue) {
        this.overdue = overdue;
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
        return toScala(members);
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

    /** Returns the missed members that have made reports, and that all their watchers on this side report. */
    private Set<UniqueAddress> lost(Reachability all) {
        Set<UniqueAddress> missed = missed(all, false);
        Set<UniqueAddress> lost = new HashSet<>(missed);
        lost.retainAll(CollectionConverters.asJava(all.allObservers()));
        if (lost.isEmpty()) {
            return lost;
        }
        Set<UniqueAddress> everybody = addresses(allMembersInDC());
        everybody.add(self);
        HeartbeatNodeRing ring = new HeartbeatNodeRing(self, toScala(everybody), toScala(Set.of()), watchers);
        for (UniqueAddress watcher : addresses(members())) {
            if (!missed.contains(watcher)) {
                scala.collection.Set<UniqueAddress> watched = ring.receivers(watcher);
                lost.removeIf(member -> watched.contains(member) && all.isReachable(watcher, member));
            }
        }
        return lost;
    }

    private Set<UniqueAddress> missed(Reachability all, boolean byAnybody) {
        Set<UniqueAddress> notDown = notDown();
        Set<UniqueAddress> silent = silentMembers().collect(Collectors.toSet());
        return CollectionConverters.asJava(all.records()).stream()
                .filter(report -> byAnybody || (hasHeard(report.observer()) && notDown.contains(report.observer())))
                .map(Reachability.Record::subject)
                .filter(silent::contains)
                .collect(Collectors.toSet());
    }

    private Set<UniqueAddress> missed() {
        return missed(super.reachability(), overdue);
    }

    /**
     * Returns the members that have not seen the latest state, apart from exiting ones. Those confirm no state. And the
     * majority does not down them, so their reports would block the cluster for ever if they did not count.
     */
    private Stream<UniqueAddress> silentMembers() {
        return downable().stream().filter(member -> !hasHeard(member));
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

    /**
     * Returns true if only one member reports others as unreachable, although other members could report them too. It
     * may be too busy to receive their heartbeats.
     */
    boolean isOneAloneInDoubt() {
        long observers = CollectionConverters.asJava(reachability().records()).stream()
                .map(Reachability.Record::observer)
                .distinct()
                .count();
        return observers == 1 && reachableMembers().size() > 1;
    }

    @Override
    public DowningStrategy.Decision decide() {
        boolean onlyCutLinks = hasIndirectlyConnected() && missed().isEmpty();
        if (membersWithRole().isEmpty() && !onlyCutLinks) {
            return DowningStrategy.DownAll$.MODULE$;
        }
        Set<UniqueAddress> notMissed = notMissed();
        if (!wins(member -> hasHeard(member) || notMissed.contains(member))) {
            return DowningStrategy.DownReachable$.MODULE$;
        }
        return hasIndirectlyConnected()
                ? DowningStrategy.DownIndirectlyConnected$.MODULE$
                : DowningStrategy.DownUnreachable$.MODULE$;
    }

    private boolean wins(Predicate<UniqueAddress> isHere) {
        return WinningSide.isHere(
                CollectionConverters.asJava(allMembersInDC()),
                member -> isHere.test(member.uniqueAddress()),
                this::isOfRole);
    }

    @Override
    public scala.collection.immutable.Set<UniqueAddress> nodesToDown(DowningStrategy.Decision decision) {
        if (decision.equals(DowningStrategy.DownReachable$.MODULE$)) {
            return toScala(notMissed());
        }
        if (decision.isIndirectlyConnected() || decision.equals(DowningStrategy.DownUnreachable$.MODULE$)) {
            // The count comes first. Without the ends of cut links, a minority could look like half of the cluster.
            return toScala(wins(this::hasHeard) ? downedByTheWinner() : Set.of());
        }
        return super.nodesToDown(decision);
    }

    private Set<UniqueAddress> downedByTheWinner() {
        Set<UniqueAddress> control = CollectionConverters.asJava(allMembersInDC()).stream()
                .filter(this::isOfRole)
                .map(Member::uniqueAddress)
                .collect(Collectors.toSet());
        Set<UniqueAddress> down = new HashSet<>(missed());
        down.addAll(
                CutLinks.toGiveUp(cutLinks(), member -> control.contains(member) ? COST_OF_CONTROL : COST_OF_OTHERS));
        // Of a link between a silent and a heard member, the heard end is known to be alive.
        for (Reachability.Record report :
                CollectionConverters.asJava(reachability().records())) {
            if (!hasHeard(report.observer()) && hasHeard(report.subject())) {
                down.add(report.observer());
            }
        }
        return down;
    }

    private Set<UniqueAddress> notMissed() {
        Set<UniqueAddress> members = downable();
        members.removeAll(missed());
        return members;
    }

    private Set<UniqueAddress> downable() {
        return addresses(members(/* includingPossiblyUp= */ true, /* excludingPossiblyExiting= */ false));
    }

    /** Returns the cut links between heard members. */
    private List<Link<UniqueAddress>> cutLinks() {
        List<UniqueAddress> order = CollectionConverters.asJava(allMembersInDC()).stream()
                .sorted(Comparator.comparing((Member member) -> !isOfRole(member))
                        .thenComparing(Member::address, Member.addressOrdering()))
                .map(Member::uniqueAddress)
                .toList();
        return CollectionConverters.asJava(reachability().records()).stream()
                .filter(cut -> hasHeard(cut.observer()) && hasHeard(cut.subject()))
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

    private static Set<UniqueAddress> addresses(scala.collection.Set<Member> members) {
        return CollectionConverters.asJava(members).stream()
                .map(Member::uniqueAddress)
                .collect(Collectors.toCollection(HashSet::new));
    }

    private static scala.collection.immutable.Set<UniqueAddress> toScala(Set<UniqueAddress> members) {
        return CollectionConverters.asScala(members).toSet();
    }
}
