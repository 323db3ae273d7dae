package io.spg99.lifecycle.database.writer;

import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage.Proceed;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.ScaleState;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.ProfileChosen;
import io.spg99.lifecycle.database.event.DatabaseEvent.SizeChanged;
import io.spg99.lifecycle.database.event.DatabaseEvent.TunablesChanged;
import io.spg99.lifecycle.database.handoff.Handoff;
import io.spg99.lifecycle.database.status.DatabaseStatus;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.OutgoingConnections;
import io.spg99.lifecycle.setting.StoredSettings;
import java.util.ArrayList;
import java.util.List;

/** Handles a user's requests to change a database's settings, size or profile. */
public record Reconfiguration(
        DatabaseContext actor, Computes computes, PoolsChild pools, Handoff handoff, DatabaseStatus status) {

    private static final String ASKED_FOR = "requested by a user";

    public DatabaseStep.Go onChange(Existing database, Database.Change change) {
        if (database.lifecycle() == Lifecycle.DELETING) {
            return actor.reply(change.replyTo(), new DatabaseReply.Conflict("the database is being deleted"));
        }
        Tunables present = StoredSettings.tunables(status.view(database));
        // A request that is sent again after a lost answer finds its own result.
        if (!present.equals(change.seen().orElse(present)) && !present.equals(change.tunables())) {
            return actor.reply(change.replyTo(), Database.Change.OUTDATED);
        }
        Profile wanted = change.size().orElse(database.chosenProfile());
        if (computes.wouldOutgrowAllNodes(database, wanted)) {
            return actor.reply(change.replyTo(), tooLarge(wanted));
        }
        List<DatabaseEvent> events = new ArrayList<>();
        events.add(new TunablesChanged(change.tunables(), actor.now()));
        change.size().filter(size -> !hasOrIsGetting(database, size)).ifPresent(size -> {
            handoff.clearFailures();
            events.add(new SizeChanged(size, actor.now()));
        });
        if (events.size() == 1
                && database.scaling().failure().isPresent()
                && changesServer(database.spec(), change.tunables())) {
            // The earlier value may have caused the failure. Only a choice lets a failed handoff begin again.
            handoff.clearFailures();
            events.add(new ProfileChosen(database.chosenProfile(), "a setting of the server has changed", actor.now()));
        }
        DatabaseStep.Go step = new DatabaseStep.Go("settings changed", events, state -> {
            actor.tellSelf(Proceed.INSTANCE);
            pools.tell(new PoolsCommand.SetIdleTimeout(change.tunables().idleTimeout()));
            Limits limits = change.tunables().limits();
            if (!limits.equals(database.spec().tunables().limits())) {
                computes.setLimits(limits);
            }
        });
        return status.acceptAfter(step, change.replyTo());
    }

    private static boolean changesServer(DatabaseSpec spec, Tunables after) {
        Tunables before = spec.tunables();
        return !before.libraries().equals(after.libraries())
                || OutgoingConnections.areAllowed(spec) != OutgoingConnections.areAllowed(spec.with(after))
                || before.readers().logicalReplication() != after.readers().logicalReplication();
    }

    public DatabaseStep.Go onScale(Existing database, Database.Scale scale) {
        if (database.lifecycle() == Lifecycle.DELETING) {
            return actor.reply(scale.replyTo(), new DatabaseReply.Conflict("the database is being deleted"));
        }
        if (computes.wouldOutgrowAllNodes(database, scale.profile())) {
            return actor.reply(scale.replyTo(), tooLarge(scale.profile()));
        }
        handoff.clearFailures();
        List<DatabaseEvent> events = List.of(
                new SizeChanged(scale.profile(), actor.now()),
                new ProfileChosen(scale.profile(), ASKED_FOR, actor.now()));
        DatabaseStep.Go step = new DatabaseStep.Go(
                scale.profile() + " chosen: " + ASKED_FOR, events, state -> actor.tellSelf(Proceed.INSTANCE));
        return status.acceptAfter(step, scale.replyTo());
    }

    private static DatabaseReply tooLarge(Profile size) {
        return new DatabaseReply.Conflict("no compute node has enough memory to start a server of size " + size
                + ": choose a smaller size, or add a larger node");
    }

    /** The stored size alone does not tell: the autoscaler may have chosen another profile, or a handoff failed. */
    private static boolean hasOrIsGetting(Existing database, Profile size) {
        return size == database.spec().size()
                && size == database.chosenProfile()
                && database.scaleState() != ScaleState.FAILED;
    }
}
