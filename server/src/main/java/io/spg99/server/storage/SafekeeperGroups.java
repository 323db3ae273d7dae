package io.spg99.server.storage;

import io.spg99.control.group.GroupWatch;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.StoreReport;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;

/** Tells the API and health what this node knows of the Safekeeper groups. Any thread may call it. */
public final class SafekeeperGroups implements GroupWatch {

    private final StorageDiscovery discovery;

    private volatile Set<SafekeeperGroup> expected = Set.of();

    public SafekeeperGroups(StorageDiscovery discovery) {
        this.discovery = discovery;
    }

    @Override
    public Set<SafekeeperGroup> reporting() {
        return discovery.reportingGroups();
    }

    @Override
    public Seen see(SafekeeperGroup group) {
        Optional<StoreReport.Room> fullest = discovery.storeReports().stream()
                .filter(report -> report.group().equals(group) && report.waits().isEmpty())
                .flatMap(report -> report.room().stream())
                .min(Comparator.comparingLong(StoreReport.Room::freeBytes));
        return new Seen(
                discovery.safekeepers(group).reachable().size(),
                fullest.map(StoreReport.Room::freeBytes),
                fullest.map(StoreReport.Room::timelines).orElse(0),
                fullest.filter(StoreReport.Room::full).isPresent());
    }

    @Override
    public void expect(Set<SafekeeperGroup> groups) {
        expected = Set.copyOf(groups);
    }

    /** Returns the groups that should be running, in their order. */
    public List<SafekeeperGroup> all() {
        return Stream.concat(expected.stream(), reporting().stream())
                .distinct()
                .sorted()
                .toList();
    }

    /** Returns the reachable Safekeepers of {@link #all} groups, by their names in the cluster. */
    public Map<String, ActorRef<SafekeeperCommand>> reachable() {
        Map<String, ActorRef<SafekeeperCommand>> byName = new HashMap<>();
        for (SafekeeperGroup group : all()) {
            discovery
                    .safekeepers(group)
                    .reachable()
                    .forEach((id, actor) -> byName.put(group.qualify(id.value()), actor));
        }
        return byName;
    }
}
