package io.spg99.lifecycle.database.writer;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage.PassivationInspected;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;

/**
 * Asks cluster sharding to remove a Database actor from memory once its database has been stopped and unused for a
 * while, and has its last snapshot.
 */
public record Passivation(
        DatabaseContext actor,
        PoolsChild pools,
        StorageProgress storage,
        ActorRef<ClusterSharding.ShardCommand> shard) {

    /** Starts the waiting time again. */
    public void schedule() {
        actor.timers().start(DatabaseTimer.PASSIVATE, actor.timings().passivateAfter());
    }

    /** Asks the pools whether the database is in use. Their answer goes to {@link #onInspected}. */
    public void onDue() {
        pools.inspectActivity(PassivationInspected::new);
    }

    public DatabaseStep.Go onInspected(Existing database, PassivationInspected inspected) {
        if (database.lifecycle() != Lifecycle.STOPPED && database.lifecycle() != Lifecycle.ERROR) {
            return actor.ignoreStale(inspected);
        }
        boolean stays = pools.mayBeInUse(inspected.activity())
                || database.timelines().restoring().isPresent()
                // The pauses between the attempts to make a scheduled point are only in memory.
                || actor.timers().isActive(DatabaseTimer.SCHEDULE_PAUSE)
                || storage.lacksLastSnapshot(database);
        return DatabaseStep.act(stays ? this::schedule : this::passivate);
    }

    /** Sharding answers with {@code Database.Leave}. */
    public void passivate() {
        shard.tell(new ClusterSharding.Passivate<>(actor.context().getSelf()));
    }
}
