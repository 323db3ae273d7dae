package io.spg99.lifecycle.database;

import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database.Proceed;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.SizeChanged;
import io.spg99.lifecycle.database.event.DatabaseEvent.TunablesChanged;
import java.util.ArrayList;
import java.util.List;

/** Handles a user's requests to change a database's settings, size or profile. */
final class Reconfiguration {

    private final DatabaseContext actor;
    private final PoolsChild pools;
    private final Handoff handoff;
    private final Autoscaling autoscaling;
    private final DatabaseStatus status;

    Reconfiguration(
            DatabaseContext actor, PoolsChild pools, Handoff handoff, Autoscaling autoscaling, DatabaseStatus status) {
        this.actor = actor;
        this.pools = pools;
        this.handoff = handoff;
        this.autoscaling = autoscaling;
        this.status = status;
    }

    Step.Go onChange(Existing database, Database.Change change) {
        if (database.lifecycle() == Lifecycle.DELETING) {
            return Step.reply(change.replyTo(), new DatabaseReply.Conflict("the database is being deleted"));
        }
        List<DatabaseEvent> events = new ArrayList<>();
        events.add(new TunablesChanged(change.tunables(), actor.now()));
        change.size().filter(size -> size != database.spec().size()).ifPresent(size -> {
            handoff.clearFailures();
            events.add(new SizeChanged(size, actor.now()));
        });
        Step.Go step = new Step.Go("tunables changed", events, state -> {
            actor.tellSelf(Proceed.INSTANCE);
            pools.tell(new PoolsCommand.SetIdleTimeout(change.tunables().idleTimeout()));
        });
        return status.acceptAfter(step, change.replyTo());
    }

    Step.Go onScale(Existing database, Database.Scale scale) {
        if (database.lifecycle() == Lifecycle.DELETING) {
            return Step.reply(scale.replyTo(), new DatabaseReply.Conflict("the database is being deleted"));
        }
        return status.acceptAfter(autoscaling.choose(scale.profile(), "asked for"), scale.replyTo());
    }
}
