package io.spg99.cluster.downing;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;

/**
 * Chooses the members to down when live members do not all reach each other, so that the remaining ones do. The result
 * is the cheapest vertex cover of the cut links. The search tries both ends of each link that is still uncovered.
 *
 * <p>Every member computes this by itself, so the same links in the same order must give the same result. The search is
 * therefore limited in steps, and not in time.
 *
 * @param <T> a member
 */
final class CutLinks<T> {

    /**
     * Two members that do not reach each other.
     *
     * @param kept the end that stays if the costs are equal
     * @param given the end that is given up first
     */
    record Link<T>(T kept, T given) {}

    /** This is enough for any cut among twenty members. Beyond it, the search returns the best result so far. */
    private static final int MOST_STEPS = 100_000;

    private final List<Link<T>> links;
    private final ToIntFunction<T> cost;
    private Set<T> best;
    private int bestCost = Integer.MAX_VALUE;
    private int steps;

    private CutLinks(Collection<Link<T>> links, ToIntFunction<T> cost) {
        this.links = List.copyOf(links);
        this.cost = cost;
        this.best = Set.of();
    }

    /** @param cost of giving up a member, above 0 */
    static <T> Set<T> toGiveUp(Collection<Link<T>> links, ToIntFunction<T> cost) {
        CutLinks<T> search = new CutLinks<>(links, cost);
        search.go(0, new ArrayList<>(), 0);
        return search.best;
    }

    private void go(int from, List<T> given, int costs) {
        if (costs >= bestCost || (steps++ > MOST_STEPS && bestCost < Integer.MAX_VALUE)) {
            return;
        }
        int next = from;
        while (next < links.size() && isCovered(links.get(next), given)) {
            next++;
        }
        if (next == links.size()) {
            best = new LinkedHashSet<>(given);
            bestCost = costs;
            return;
        }
        Link<T> link = links.get(next);
        for (T end : List.of(link.given(), link.kept())) {
            given.add(end);
            go(next + 1, given, costs + cost.applyAsInt(end));
            given.removeLast();
        }
    }

    private static <T> boolean isCovered(Link<T> link, List<T> given) {
        return given.contains(link.kept()) || given.contains(link.given());
    }
}
