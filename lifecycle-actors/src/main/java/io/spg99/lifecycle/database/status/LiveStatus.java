package io.spg99.lifecycle.database.status;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.Timelines;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.timeline.HistoryPlan;
import io.spg99.lifecycle.model.DatabaseSize;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.HistoryView;
import io.spg99.lifecycle.view.ReadersView;
import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.Optional;

/**
 * The facts about a database that its actor knows but does not persist. Together with the persisted state they make the
 * view that users see.
 *
 * @param lastUsed    when a client last wanted the writer
 * @param connections the number of client connections
 * @param wanted      a writer starts as soon as one can
 * @param trouble     why the current operation is delayed
 * @param decision    the autoscaler's explanation of its last decision
 */
record LiveStatus(
        Measures measures,
        Optional<Instant> lastUsed,
        int connections,
        boolean wanted,
        Optional<String> trouble,
        Optional<String> decision,
        Optional<Instant> changedAt) {

    DatabaseView view(Existing database, String worker, boolean enforced, HistoryView history, ReadersView readers) {
        DatabaseSpec spec = database.spec();
        Tunables tunables = spec.tunables();
        Measures all = measures.or(database.measures());
        boolean awake = database.lifecycle() == Lifecycle.READY;
        boolean asleep = database.lifecycle() == Lifecycle.STOPPED;
        return new DatabaseView(
                spec.databaseId(),
                spec.name(),
                spec.tenant(),
                spec.size(),
                (database.isHidden() ? Lifecycle.DELETING : database.lifecycle()).word(),
                spec.timelineId(),
                database.generation(),
                Optional.of(worker),
                database.createdAt(),
                lastUsed.or(database::lastUsed),
                awake ? connections : 0,
                awake ? 1 : 0,
                awake || wanted || database.lifecycle() == Lifecycle.BOOTING ? 1 : 0,
                asleep ? database.chosenProfile() : database.runningProfile(),
                database.chosenProfile(),
                database.scaling().preparing(),
                database.scaleState().shown().name(),
                database.scaleState().shown().frozen(),
                database.scaling().failure(),
                IdleTimeout.format(tunables.idleTimeout()),
                tunables.autoscale(),
                tunables.minProfile(),
                tunables.maxProfile(),
                trouble.or(database::lastError)
                        .or(() -> database.timelines()
                                .failed()
                                .filter(Timelines.Failure::current)
                                .map(Timelines.Failure::reason)),
                new HistoryPlan(database, all).storedBytes(),
                all.walEnd().map(Lsn::toString),
                all.snapshotEnd().map(Lsn::toString),
                database.scaling().choice(),
                decision,
                Optional.of(enforced ? "cgroup" : "settings"),
                tunables.poolMode(),
                tunables.minProfileChosen(),
                tunables.maxProfileChosen(),
                all.size().map(DatabaseSize::bytes),
                all.size().map(size -> size.stateUnder(database.storageLimit()).word()),
                changedAt,
                history,
                readers,
                tunables.limits(),
                tunables.more());
    }
}
