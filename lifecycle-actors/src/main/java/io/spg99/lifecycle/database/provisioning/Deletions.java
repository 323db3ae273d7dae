package io.spg99.lifecycle.database.provisioning;

import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.DeletionPolicy;
import io.spg99.lifecycle.database.InternalMessage.DeleteInspected;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseHidden;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseUndeleted;
import io.spg99.lifecycle.database.event.DatabaseEvent.TunablesChanged;
import io.spg99.lifecycle.database.slot.SlotsChild;
import io.spg99.lifecycle.database.status.DatabaseStatus;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.database.writer.Stopping;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Deletion;
import io.spg99.lifecycle.model.Retention;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.JobSetting;
import io.spg99.lifecycle.setting.OutgoingConnections;
import io.spg99.lifecycle.setting.Protection;
import io.spg99.lifecycle.view.StateChange;
import io.spg99.settings.Plural;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Decides whether a database may be deleted, and whether it is hidden or purged. A hidden database sleeps until it is
 * undeleted, or until its period is over. {@link Removal} does the purge.
 */
public record Deletions(
        DatabaseContext actor,
        PoolsChild pools,
        ClientDemand demand,
        SlotsChild slots,
        DatabaseStatus status,
        Stopping stopping,
        Removal removal) {

    public static final String BEING_DELETED = "the database is being deleted";

    /** Deletes a running database only if it has no connections, or if the caller forces it. */
    public DatabaseStep.Go onDelete(Existing database, Database.Delete request) {
        return answerIfDecided(database, request.purge(), request.replyTo())
                .or(() -> refusalAfterUndelete(database, request))
                .or(() -> refusalForSubscriptions(database, request))
                .orElseGet(() -> request.force() || database.lifecycle() != Lifecycle.READY
                        ? delete(database, request)
                        : DatabaseStep.act(
                                () -> pools.inspectActivity(activity -> new DeleteInspected(request, activity))));
    }

    private Optional<DatabaseStep.Go> refusalAfterUndelete(Existing database, Database.Delete request) {
        return database.deletion()
                .flatMap(Deletion::undoneAt)
                .filter(undone -> request.sentAt().filter(undone::isAfter).isPresent())
                .map(undone -> actor.reply(
                        request.replyTo(),
                        new DatabaseReply.Conflict("the database was undeleted while this request was open")));
    }

    /** As in PostgreSQL, the FORCE of {@code DROP DATABASE} only ends sessions. */
    private Optional<DatabaseStep.Go> refusalForSubscriptions(Existing database, Database.Delete request) {
        if (database.isHidden() || (request.force() && !request.dropped())) {
            return Optional.empty();
        }
        return status.subscriptions(database).stream()
                .findFirst()
                .map(name -> actor.reply(
                        request.replyTo(),
                        new DatabaseReply.Conflict("the slot of the subscription " + name + " would stay at its source"
                                + " and fill that disk: run DROP SUBSCRIPTION first, or delete with force=true")));
    }

    public DatabaseStep.Go onInspected(Existing database, DeleteInspected inspected) {
        Database.Delete request = inspected.request();
        return answerIfDecided(database, request.purge(), request.replyTo())
                .or(() ->
                        refusalForClients(database, inspected).map(refusal -> actor.reply(request.replyTo(), refusal)))
                .orElseGet(() -> delete(database, request));
    }

    /** Every step of a request asks this again, because other requests can come between the steps. */
    private Optional<DatabaseStep.Go> answerIfDecided(
            Existing database, boolean purge, ActorRef<DatabaseReply> replyTo) {
        DatabaseSpec spec = database.spec();
        if (database.lifecycle() == Lifecycle.DELETING || (database.isHidden() && !purge)) {
            return Optional.of(actor.reply(replyTo, status.accepted(database)));
        }
        return Protection.isOn(spec.tunables().more())
                ? Optional.of(actor.reply(
                        replyTo, new DatabaseReply.Conflict(Protection.refusal(spec.tenant(), spec.name(), "deleted"))))
                : Optional.empty();
    }

    private Optional<DatabaseReply> refusalForClients(Existing database, DeleteInspected inspected) {
        if (database.lifecycle() != Lifecycle.READY) {
            return Optional.empty();
        }
        if (inspected.activity().isEmpty()) {
            return Optional.of(
                    new DatabaseReply.Unavailable("cannot check for active connections at the moment: try again"));
        }
        int connections = inspected.activity().get().connections() + demand.readSessions();
        return connections > 0
                ? Optional.of(
                        new DatabaseReply.Conflict("the database has " + Plural.of(connections, "active connection")
                                + ": close " + (connections == 1 ? "it" : "them") + ", or delete with force=true"))
                : Optional.empty();
    }

    /** Deletes a database that has expired, or purges one whose period is over. */
    public DatabaseStep.Go onDue(Existing database) {
        return database.isHidden()
                ? removal.begin("it can no longer be undeleted")
                : delete(database, false, Optional.empty());
    }

    private DatabaseStep.Go delete(Existing database, Database.Delete request) {
        Optional<ActorRef<DatabaseReply>> replyTo = Optional.of(request.replyTo());
        return request.purge()
                ? answered(removal.begin(reason(replyTo)), replyTo)
                : delete(database, request.dropped(), replyTo);
    }

    private Duration period(boolean dropped, Optional<ActorRef<DatabaseReply>> replyTo) {
        return dropped || replyTo.isEmpty() ? policy().shortPeriod() : policy().period();
    }

    /** @param replyTo empty if the database has expired */
    private DatabaseStep.Go delete(Existing database, boolean dropped, Optional<ActorRef<DatabaseReply>> replyTo) {
        return answered(
                policy().periodOf(database).isPositive()
                        ? hide(database, period(dropped, replyTo), reason(replyTo))
                        : removal.begin(reason(replyTo)),
                replyTo);
    }

    private DatabaseStep.Go hide(Existing database, Duration period, String reason) {
        Instant now = actor.now().truncatedTo(ChronoUnit.MILLIS);
        DatabaseStep.Go stop = stopping.killForDeletion(database);
        List<DatabaseEvent> events = new ArrayList<>(stop.events());
        events.add(new DatabaseHidden(now.plus(period), now));
        return new DatabaseStep.Go(reason, events, state -> {
            actor.discardDirectories(database.generation());
            demand.clearDeferredWake();
            pools.tell(new PoolsCommand.WriterGone(LeaseEvent.Reason.DELETED));
            pools.refuseDuringDeletion();
            slots.stop();
            stop.then().accept(state);
        });
    }

    /** A Gateway can still have a hidden database in its cache. The end of a move or of a pause admits clients again. */
    public void onLease(Existing database, LeaseCommand command) {
        pools.spawnIfAbsent(database);
        pools.refuseDuringDeletion();
        pools.tell(new PoolsCommand.FromGateway(command));
    }

    public DatabaseStep.Go onUndelete(Existing database, Database.Undelete request) {
        if (database.lifecycle() == Lifecycle.DELETING) {
            return actor.reply(
                    request.replyTo(),
                    new DatabaseReply.Conflict("the database was purged, so it cannot be undeleted"));
        }
        if (!database.isHidden()) {
            return actor.reply(request.replyTo(), status.accepted(database));
        }
        if (!database.deletedAt().equals(Optional.of(request.deletedAt()))) {
            return actor.reply(request.replyTo(), new DatabaseReply.Conflict("the database was deleted again"));
        }
        Instant now = actor.now();
        Tunables settings = database.spec().tunables();
        List<DatabaseEvent> events =
                new ArrayList<>(List.of(new DatabaseUndeleted(request.name(), request.tenant(), now)));
        if (settings.retention().expiresAt().filter(time -> !time.isAfter(now)).isPresent()) {
            if (!OutgoingConnections.areAllowed(database.spec())) {
                settings = OutgoingConnections.with(settings, false);
            }
            // The database would otherwise be deleted again at once.
            settings = settings.with(new Retention(settings.retention().history(), Optional.empty()));
        }
        if (!request.name().equals(database.spec().name())
                || !request.tenant().equals(database.spec().tenant())) {
            // A replacement may have the old name, and the same jobs.
            settings = JobSetting.turnedOff(settings);
        }
        if (!settings.equals(database.spec().tunables())) {
            events.add(new TunablesChanged(settings, now));
        }
        return status.acceptAfter(
                new DatabaseStep.Go("undeleted", events, state -> pools.tell(PoolsCommand.Admit.INSTANCE)),
                request.replyTo());
    }

    private DatabaseStep.Go answered(DatabaseStep.Go step, Optional<ActorRef<DatabaseReply>> replyTo) {
        return replyTo.map(caller -> status.acceptAfter(step, caller)).orElse(step);
    }

    private static String reason(Optional<ActorRef<DatabaseReply>> replyTo) {
        return replyTo.isPresent() ? "deletion requested" : StateChange.EXPIRED;
    }

    private DeletionPolicy policy() {
        return actor.services().historyServices().deletions();
    }
}
