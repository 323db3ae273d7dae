package io.spg99.lifecycle.database;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * What the journal says about the archive of a database, for a program that reads the journal without starting actors.
 *
 * @param at the WAL up to {@code end} has every commit that was acknowledged before this time
 * @param complete no commit follows {@code end} before the journal gets another event
 * @param recovery the number of the recovery under which the database's timeline began
 */
public record StoredArchive(Lsn end, Instant at, boolean complete, int recovery) {

    /** Takes the same entries as {@link StoredDatabase#replay}. Returns empty if the database has no timeline. */
    public static Optional<StoredArchive> replay(List<Object> entries) {
        if (!(StoredDatabase.stateAfter(entries) instanceof Existing database)
                || database.base().isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(of(database, database.measures()));
    }

    /** @param known the persisted measures, or later ones */
    public static StoredArchive of(Existing database, Measures known) {
        Optional<Measures.Archive> archive = known.archive();
        boolean hasLastWal = archive.filter(last -> last.generation() == database.generation())
                .isPresent();
        return new StoredArchive(
                archive.map(Measures.Archive::end)
                        .or(() -> database.begin().map(base -> base.timeline().end()))
                        .orElse(Lsn.ZERO),
                archive.map(Measures.Archive::at).orElse(database.timelineSince()),
                database.isAsleep() && (!database.hasStarted() || hasLastWal),
                database.timelines().recovery());
    }

    /**
     * Returns the time before which a store has every acknowledged commit of the database.
     *
     * @param stored where the WAL ends in that store
     * @param lastCommit the time of the last commit in that WAL
     * @param journalAt the journal that this was read from has every event before this time
     * @param platformRecovery the number of the platform's last recovery
     */
    public Instant reachedBy(Lsn stored, Optional<Instant> lastCommit, Instant journalAt, int platformRecovery) {
        // After a recovery, a database gets a new timeline before it can commit, whatever its state was.
        boolean resting = complete || recovery < platformRecovery;
        Instant proven = stored.isBefore(end) ? Instant.EPOCH : resting && journalAt.isAfter(at) ? journalAt : at;
        return lastCommit.filter(proven::isBefore).orElse(proven);
    }
}
