package io.spg99.lifecycle.database.timeline;

import io.spg99.lifecycle.database.DatabaseServices;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.StoredArchive;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreStarted;
import io.spg99.lifecycle.database.event.Measures;

/** Facts about a database's timeline that several parts of its actor derive from the persistent state. */
public final class TimelineFacts {

    private TimelineFacts() {}

    /** Returns true if the database's timeline was on Safekeepers that the platform has lost. */
    public static boolean needsRecovery(Existing database, DatabaseServices services) {
        return database.base().isPresent() && database.timelines().recovery() < services.recovery();
    }

    /** Returns true from the start of a restore or recovery until the new timeline can be used. */
    public static boolean isBeingReplaced(Existing database, DatabaseServices services) {
        return database.timelines().restoring().isPresent()
                || needsRecovery(database, services)
                || (database.lifecycle() == Lifecycle.CREATING
                        && database.timelines().replacedAt().isPresent());
    }

    /** Returns true while a move to another build is tried, which the database's clients must not notice. */
    public static boolean isInTrial(Existing database, DatabaseServices services) {
        return database.timelines().restoring().flatMap(RestoreStarted::trial).isPresent()
                && !needsRecovery(database, services);
    }

    /** Returns true if no generation runs, and object storage has all WAL of the timeline. */
    public static boolean isFullyArchived(Existing database, Measures known) {
        return StoredArchive.of(database, known).complete();
    }
}
