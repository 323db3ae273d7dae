package io.spg99.lifecycle.database;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.model.Base;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.TimelineId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What the journal says about a database's storage, for a program that reads the journal without starting actors.
 *
 * @param base of the current timeline; empty while the database is being created
 * @param timelines the current one, and the former ones that its history still uses
 * @param knownEnd object storage should have the WAL at least up to here
 */
public record StoredDatabase(Optional<Base> base, List<TimelineId> timelines, Lsn knownEnd, boolean deleting) {

    public StoredDatabase {
        timelines = List.copyOf(timelines);
    }

    /** Returns the id under which the journal has the database's snapshots and events. */
    public static String persistenceId(String databaseId) {
        return new JournalChoice.Durable(databaseId).key().id();
    }

    /**
     * @param entries the newest snapshot, if there is one, and then the later events
     * @throws IllegalStateException if they are not the history of a database
     */
    public static StoredDatabase replay(List<Object> entries) {
        DatabaseState state = new DatabaseState.Absent();
        for (Object entry : entries) {
            state = switch (entry) {
                case DatabaseState snapshot -> snapshot;
                case DatabaseEvent event -> DatabaseState.transition(state, event);
                default -> throw new IllegalStateException("not a database's event: class=" + entry.getClass());
            };
        }
        if (!(state instanceof Existing database)) {
            return new StoredDatabase(Optional.empty(), List.of(), Lsn.ZERO, state instanceof DatabaseState.Gone);
        }
        Measures known = database.measures();
        Lsn archived = known.archive().map(Measures.Archive::end).orElse(Lsn.ZERO);
        Stream<TimelineId> former = database.timelines().former().stream()
                .map(one -> new TimelineId(one.base().timelineId()));
        return new StoredDatabase(
                database.begin(),
                Stream.concat(Stream.of(database.spec().timeline()), former).toList(),
                database.isAsleep() ? Lsn.max(archived, known.walEnd().orElse(Lsn.ZERO)) : archived,
                database.lifecycle() == Lifecycle.DELETING);
    }
}
