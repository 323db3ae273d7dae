package io.spg99.lifecycle.database;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.integrity.StoredTimeline;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What the journal says about a database's storage, for a program that reads the journal without starting actors.
 *
 * @param base of the current timeline; empty while the database is being created
 * @param timelines the current one, the former ones that its history still uses, and those of restore points
 * @param knownEnd object storage should have the WAL at least up to here
 * @param contents what object storage should have of each timeline that has a base, the current one first
 * @param pending those that an unfinished creation or restore reads or writes, and those of failed restores
 * @param replication its slots and subscriptions, as its last writer has reported them
 */
public record StoredDatabase(
        Optional<Base> base,
        List<TimelineId> timelines,
        Lsn knownEnd,
        boolean deleting,
        List<StoredTimeline> contents,
        List<TimelineId> pending,
        List<PreflightFact> replication) {

    public StoredDatabase {
        timelines = List.copyOf(timelines);
        contents = List.copyOf(contents);
        pending = List.copyOf(pending);
        replication = List.copyOf(replication);
    }

    /**
     * Returns every timeline that the database uses, or can write to before it persists another event.
     *
     * @param recovery the number of the platform's last recovery
     */
    public List<TimelineId> inUse(int recovery) {
        Stream<TimelineId> recovered =
                timelines.stream().limit(1).map(current -> Timelines.afterRecovery(current, recovery));
        return Stream.of(timelines.stream(), pending.stream(), recovered)
                .flatMap(ids -> ids)
                .toList();
    }

    /** Returns the id under which the journal has the database's snapshots and events. */
    public static String persistenceId(String databaseId) {
        return Database.persistenceId(databaseId).id();
    }

    /**
     * @param entries the newest snapshot, if there is one, and then the later events
     * @throws IllegalStateException if they are not the history of a database
     */
    public static StoredDatabase replay(List<Object> entries) {
        DatabaseState state = stateAfter(entries);
        if (!(state instanceof Existing database)) {
            return new StoredDatabase(
                    Optional.empty(),
                    List.of(),
                    Lsn.ZERO,
                    state instanceof DatabaseState.Gone,
                    List.of(),
                    List.of(),
                    List.of());
        }
        Measures known = database.measures();
        Lsn archived = known.archive().map(Measures.Archive::end).orElse(Lsn.ZERO);
        Stream<TimelineId> former = database.timelines().former().stream()
                .map(one -> new TimelineId(one.base().timelineId()));
        Lsn knownEnd = database.isAsleep() ? Lsn.max(archived, known.walEnd().orElse(Lsn.ZERO)) : archived;
        // The end of a sleeping database's WAL is archived a moment after it is known.
        Stream<StoredTimeline> contents = Stream.concat(
                database.begin().stream()
                        .map(base -> stored(base, archived, known.snapshotEnd().orElse(Lsn.ZERO))),
                database.timelines().former().reversed().stream()
                        .map(one -> stored(one.base().toBase(), one.end(), Lsn.ZERO)));
        Stream<StoredTimeline> points = database.timelines().points().stream()
                .flatMap(point -> point.source().stream())
                .map(point -> stored(point.base().toBase(), point.limit(), point.limit()));
        Stream<TimelineId> ofPoints = database.timelines().points().stream().map(RestorePoint::timeline);
        List<String> slots = known.slots().orElse(List.of()).stream()
                .map(slot -> slot.name())
                .toList();
        return new StoredDatabase(
                database.begin(),
                Stream.of(Stream.of(database.spec().timeline()), former, ofPoints)
                        .flatMap(ids -> ids)
                        .toList(),
                knownEnd,
                database.lifecycle() == Lifecycle.DELETING,
                Stream.concat(contents, points).toList(),
                pending(database),
                PreflightFact.ofReplication(slots, known.subscriptions().orElse(List.of()))
                        .toList());
    }

    public static DatabaseState stateAfter(List<Object> entries) {
        DatabaseState state = new DatabaseState.Absent();
        for (Object entry : entries) {
            state = switch (entry) {
                case DatabaseState snapshot -> snapshot;
                case DatabaseEvent event -> DatabaseState.transition(state, event);
                default -> throw new IllegalStateException("not a database's event: class=" + entry.getClass());
            };
        }
        return state;
    }

    private static List<TimelineId> pending(Existing database) {
        List<String> ids = new ArrayList<>(database.timelines().abandoned());
        database.timelines().restoring().ifPresent(restore -> {
            ids.add(restore.timelineId());
            ids.add(restore.from().source().base().timelineId());
        });
        if (database.base().isEmpty()) {
            database.spec()
                    .from()
                    .ifPresent(from -> ids.add(from.source().base().timelineId()));
        }
        return ids.stream().map(TimelineId::new).toList();
    }

    private static StoredTimeline stored(Base base, Lsn walEnd, Lsn snapshotEnd) {
        return new StoredTimeline(base.image(), base.timeline(), walEnd, snapshotEnd);
    }
}
