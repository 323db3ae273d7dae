package io.spg99.lifecycle.database.timeline;

import io.spg99.lifecycle.database.DatabaseServices;
import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.StorageLags;
import io.spg99.lifecycle.database.StorageLags.Lag;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;

/** Keeps one database's share of {@link StorageLags} up to date. It belongs to one Database actor. */
public final class LagReporter {

    private final DatabaseServices services;
    private final Consumer<Optional<Lag>> gauges;

    /**
     * Where the WAL ended when the database became ready. It stands for the newest snapshot while that is unknown, as
     * it is for the system database after each start.
     */
    private Optional<Lsn> firstEnd = Optional.empty();

    public LagReporter(DatabaseServices services) {
        this.services = services;
        this.gauges = services.historyServices().lags().databaseReporter();
    }

    public void update(DatabaseState state, StorageProgress storage) {
        if (!(state instanceof Existing database) || database.lifecycle() != Lifecycle.READY) {
            clear();
            return;
        }
        Measures known = storage.known(database);
        firstEnd = firstEnd.or(known::walEnd);
        gauges.accept(known.walEnd().map(end -> {
            Optional<Instant> unarchived = end.isAfter(HistoryWindow.archivedEnd(database, known))
                    ? storage.unarchivedSince()
                    : Optional.empty();
            return new Lag(snapshotLag(database, known, end, storage.gap()), unarchived, storage.recovery(database));
        }));
    }

    /** A snapshot needs some WAL and a checkpoint. Until both are certain, nothing is late, however long it takes. */
    private long snapshotLag(Existing database, Measures known, Lsn end, long gap) {
        Lsn snapshot = Lsn.max(
                known.snapshotEnd().or(() -> firstEnd).orElse(end),
                database.made().timeline().start());
        long betweenCheckpoints =
                (long) services.profiles().apply(database.runningProfile()).maxWalSizeMb() << 20;
        boolean due = end.isAfter(snapshot.plus(gap + betweenCheckpoints));
        return due ? end.minus(snapshot) : 0;
    }

    public void clear() {
        firstEnd = Optional.empty();
        gauges.accept(Optional.empty());
    }
}
