package io.spg99.control.group;

import io.spg99.catalog.database.GroupRows;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.settings.Plural;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.Done;

/** Shows and changes the Safekeeper groups for operators. A refusal is a {@link CatalogConflict}. */
public final class GroupAdministration {

    private final GroupRows rows;
    private final GroupWatch watch;
    private final GroupPlacement placement;

    public GroupAdministration(GroupRows rows, GroupWatch watch) {
        this.rows = rows;
        this.watch = watch;
        this.placement = new GroupPlacement(rows, watch);
    }

    /** Returns the groups that run, have databases, or were used and not removed. */
    public CompletionStage<List<GroupView>> list() {
        return rows.all()
                .thenCombine(
                        rows.counts(),
                        (known, counts) -> Stream.of(watch.reporting(), known.keySet(), counts.keySet())
                                .flatMap(Set::stream)
                                .distinct()
                                .sorted()
                                .map(group -> view(group, known, counts.getOrDefault(group, 0L)))
                                .toList());
    }

    /** Returns one of the groups that {@link #list} returns, and counts only its databases. */
    public CompletionStage<Optional<GroupView>> find(SafekeeperGroup group) {
        return rows.all()
                .thenCombine(
                        rows.count(group),
                        (known, databases) ->
                                watch.reporting().contains(group) || known.containsKey(group) || databases > 0
                                        ? Optional.of(view(group, known, databases))
                                        : Optional.empty());
    }

    /** Returns the group after a change of its state, without counting its databases again. */
    public CompletionStage<GroupView> withCurrentState(GroupView before) {
        return rows.all().thenApply(known -> view(before.group(), known, before.databases()));
    }

    private GroupView view(SafekeeperGroup group, Map<SafekeeperGroup, GroupRows.Row> known, long databases) {
        GroupRows.Row row = known.getOrDefault(group, GroupRows.Row.ACTIVE);
        GroupWatch.Seen seen = watch.see(group);
        String state = switch (row.state()) {
            case ACTIVE -> "active";
            case DRAINING -> databases == 0 ? "drained" : "draining";
            case LOST -> databases == 0 ? "drained" : "recovering";
        };
        return new GroupView(
                group,
                state,
                seen.reachable(),
                databases,
                seen.freeBytes(),
                row.lastError().filter(error -> databases > 0));
    }

    public CompletionStage<Done> drain(GroupView group) {
        return empty(group.group(), GroupRows.State.DRAINING);
    }

    public CompletionStage<Done> undrain(GroupView group) {
        return rows.set(group.group(), GroupRows.State.ACTIVE);
    }

    /**
     * @param force whether to recover even if the group's Safekeepers are reachable, as they are when empty ones have
     *     replaced them
     */
    public CompletionStage<Done> recover(GroupView group, boolean force) {
        if (group.group().isFirst()) {
            throw new CatalogConflict(
                    "the first group has the system database: 'spg99 recover' rebuilds the platform after its loss");
        }
        if (!force && watch.see(group.group()).hasQuorum()) {
            throw new CatalogConflict(
                    "Safekeeper group " + group.group() + " works, and a drain empties it without a loss."
                            + " If its Safekeepers have lost their disks, repeat the request with force");
        }
        return empty(group.group(), GroupRows.State.LOST);
    }

    private CompletionStage<Done> empty(SafekeeperGroup group, GroupRows.State state) {
        return rows.all().thenCompose(known -> {
            Map<SafekeeperGroup, GroupRows.Row> after = new HashMap<>(known);
            after.put(group, new GroupRows.Row(state, Optional.empty()));
            if (placement.best(after).isEmpty()) {
                throw new CatalogConflict("no other Safekeeper group can take the databases of group " + group
                        + ": start or undrain another one first");
            }
            return rows.set(group, state);
        });
    }

    public CompletionStage<Done> remove(GroupView group) {
        String name = "Safekeeper group " + group.group();
        if (group.group().isFirst()) {
            throw new CatalogConflict(name + " has the system database, so it cannot be removed");
        }
        if (group.databases() > 0) {
            throw new CatalogConflict(
                    "%s has %s: drain it first".formatted(name, Plural.of(group.databases(), "database")));
        }
        if (group.reachable() > 0) {
            throw new CatalogConflict(
                    name + " is still running, and would get new databases again: stop its Safekeepers first");
        }
        return rows.remove(group.group());
    }
}
