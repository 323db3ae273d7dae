package io.spg99.control.group;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.database.GroupRows;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Chooses the Safekeeper group of a new timeline. A stage fails with a {@link CatalogConflict} that tells users why.
 */
public final class GroupPlacement {

    /** A full disk counts most, and then a missing Safekeeper, however much room the group has. */
    private static final Comparator<GroupWatch.Seen> PREFERENCE = Comparator.comparing(
                    (GroupWatch.Seen group) -> !group.full())
            .thenComparingInt(GroupWatch.Seen::reachable)
            .thenComparingLong(GroupWatch.Seen::room);

    private final GroupRows rows;
    private final GroupWatch watch;

    public GroupPlacement(GroupRows rows, GroupWatch watch) {
        this.rows = rows;
        this.watch = watch;
    }

    /** Returns the healthy group with most room. If there is none, the creation waits for the first group. */
    public CompletionStage<SafekeeperGroup> forNewDatabase() {
        if (watch.reporting().size() == 1) {
            return completedStage(SafekeeperGroup.FIRST);
        }
        return rows.all().thenCompose(known -> use(best(known).orElse(SafekeeperGroup.FIRST)));
    }

    /** Returns the group that should take a database of a group that is being emptied. */
    CompletionStage<SafekeeperGroup> forMove() {
        return rows.all()
                .thenCompose(known -> use(best(known)
                        .orElseThrow(() -> new CatalogConflict(
                                "no other Safekeeper group is active and has two reachable Safekeepers"))));
    }

    /** Returns the group that an operator has named, if it can take a database. */
    public CompletionStage<SafekeeperGroup> require(SafekeeperGroup group) {
        return rows.all().thenCompose(known -> {
            if (!known.containsKey(group) && !watch.reporting().contains(group)) {
                throw new CatalogConflict(
                        "there is no Safekeeper group " + group + ": 'spg99 groups' lists the groups");
            }
            if (!isActive(group, known)) {
                throw new CatalogConflict(
                        "Safekeeper group %s is drained: choose another, or run 'spg99 groups undrain %s'"
                                .formatted(group, group));
            }
            if (!watch.see(group).hasQuorum()) {
                throw new CatalogConflict("fewer than two Safekeepers of group " + group + " are reachable");
            }
            return use(group);
        });
    }

    /** Returns the best of the groups that can take a database. Of equal ones it is the first. */
    Optional<SafekeeperGroup> best(Map<SafekeeperGroup, GroupRows.Row> known) {
        return watch.reporting().stream()
                .sorted()
                .filter(group -> isActive(group, known))
                .map(group -> Map.entry(group, watch.see(group)))
                .filter(group -> group.getValue().hasQuorum())
                .max(Map.Entry.comparingByValue(PREFERENCE))
                .map(Map.Entry::getKey);
    }

    private static boolean isActive(SafekeeperGroup group, Map<SafekeeperGroup, GroupRows.Row> known) {
        return known.getOrDefault(group, GroupRows.Row.ACTIVE).state() == GroupRows.State.ACTIVE;
    }

    private CompletionStage<SafekeeperGroup> use(SafekeeperGroup group) {
        if (group.isFirst()) {
            return completedStage(group);
        }
        return rows.use(group).thenApply(done -> group);
    }
}
