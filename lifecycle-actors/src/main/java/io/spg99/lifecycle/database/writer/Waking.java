package io.spg99.lifecycle.database.writer;

import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage.DemandInspected;
import io.spg99.lifecycle.database.InternalMessage.Wake;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.context.RetryingRequests;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.status.DatabaseStatus;
import io.spg99.lifecycle.database.usage.ClientDemand;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Decides whether and when a database gets a writer: on request, for a waiting client, and after a writer was lost.
 * {@link Boot} then starts that writer.
 *
 * @param wakesHeld tells whether a restore or a recovery forbids a writer on the current timeline
 */
public record Waking(
        DatabaseContext actor,
        RetryingRequests requests,
        Computes computes,
        PoolsChild pools,
        ClientDemand demand,
        Boot boot,
        DatabaseStatus status,
        Stopping stopping,
        Failover failover,
        Predicate<Existing> wakesHeld) {

    /** @param subscribed whether the reason is an enabled subscription */
    public DatabaseStep.Go onStart(Existing database, boolean subscribed, ActorRef<DatabaseReply> replyTo) {
        demand.clearOnlyJobs();
        demand.onCustomerWaits(database);
        // A ready writer reports its subscriptions itself, and its report may be newer.
        if (subscribed && database.lifecycle() != Lifecycle.READY) {
            demand.expectSubscribed();
        }
        if (stopping.isLeaving()) {
            return actor.reply(replyTo, new DatabaseReply.Unavailable("the database is moving to another node", true));
        }
        if (waitsForRestore(database)) {
            return status.acceptAfter(DatabaseStep.act(demand::deferWake), replyTo);
        }
        return switch (database.lifecycle()) {
            case STOPPED, ERROR -> status.acceptAfter(startOnRequest(database), replyTo);
            case STOPPING -> status.acceptAfter(DatabaseStep.act(demand::deferWake), replyTo);
            case BOOTING, READY -> status.acceptAfter(DatabaseStep.act(stopping::cancelDeferred), replyTo);
            case CREATING -> actor.reply(replyTo, new DatabaseReply.Conflict("the database is still being created"));
            case DELETING -> actor.reply(replyTo, new DatabaseReply.Conflict("the database is being deleted"));
            case ABSENT, DELETED -> actor.reply(replyTo, new DatabaseReply.NotFound());
        };
    }

    private boolean waitsForRestore(Existing database) {
        return database.isAsleep() && wakesHeld.test(database);
    }

    /** The pools may still be refusing clients after a failed wake. A request ends that pause. */
    private DatabaseStep.Go startOnRequest(Existing database) {
        return boot.start(database, "start requested").andThen(state -> pools.tell(PoolsCommand.Admit.INSTANCE));
    }

    public DatabaseStep.Go onWake(Existing database) {
        if (database.isHidden()) {
            return DatabaseStep.act(() -> dropWake(database));
        }
        if (stopping.isLeaving()) {
            return actor.ignoreStale(Wake.INSTANCE);
        }
        if (waitsForRestore(database)) {
            return DatabaseStep.act(demand::deferWake);
        }
        return switch (database.lifecycle()) {
            case STOPPED, ERROR -> startNowOrAfterBackOff(database);
            case CREATING, STOPPING -> DatabaseStep.act(demand::deferWake);
            case ABSENT, BOOTING, READY, DELETING, DELETED -> actor.ignoreStale(Wake.INSTANCE);
        };
    }

    private void dropWake(Existing database) {
        demand.clearDeferredWake();
        if (database.isAsleep()) {
            stopping.onStopped();
        }
    }

    private DatabaseStep.Go startNowOrAfterBackOff(Existing database) {
        if (actor.timers().isActive(DatabaseTimer.RETRY)) {
            return actor.ignoreStale(Wake.INSTANCE); // A back-off is running, and its timer wakes the database.
        }
        Optional<Duration> backOff = failover.backOff(database);
        if (backOff.isPresent()) {
            demand.deferWake();
            return DatabaseStep.act(() -> actor.timers().start(DatabaseTimer.RETRY, backOff.get()));
        }
        return boot.start(database, demand.whyWake());
    }

    /** The back-off after a short-lived writer is over. */
    public DatabaseStep.Go onRetryWhileStopped(Existing database) {
        return demand.isWakeDeferred() && !stopping.isLeaving() && !database.isHidden() && !waitsForRestore(database)
                ? boot.start(database, "retry after a writer that failed soon after its start")
                : actor.ignoreStale(DatabaseTimer.RETRY);
    }

    /** Makes the next attempt. If the quorum was unreachable, it first asks whether clients are still waiting. */
    public DatabaseStep.Go onRetryWhileBooting(Existing database) {
        return boot.awaitsQuorum()
                ? DatabaseStep.act(
                        () -> pools.inspectActivity(activity -> new DemandInspected(database.generation(), activity)))
                : boot.onRetry(database);
    }

    public DatabaseStep.Go onDemandInspected(Existing database, DemandInspected inspected) {
        if (inspected.generation() != database.generation()) {
            return actor.ignoreStale(inspected);
        }
        return switch (database.lifecycle()) {
            case STOPPED ->
                demand.isSubscribed() || PoolsChild.isInUse(inspected.activity())
                        ? onWake(database)
                        : DatabaseStep.act(demand::clearInterrupted);
            case BOOTING ->
                boot.awaitsQuorum()
                        ? retryOrGiveUp(database, demand.isSubscribed() || pools.mayBeInUse(inspected.activity()))
                        : actor.ignoreStale(inspected);
            case ABSENT, CREATING, READY, STOPPING, ERROR, DELETING, DELETED -> actor.ignoreStale(inspected);
        };
    }

    private DatabaseStep.Go retryOrGiveUp(Existing database, boolean inUse) {
        if (boot.prepareAgainIfWanted(database, inUse)) {
            return DatabaseStep.NOTHING;
        }
        computes.abandonWriter();
        boot.forget();
        String reason = requests.lastFailure().orElse("the Safekeeper quorum could not be reached");
        return DatabaseStep.go(
                "no client is waiting any longer",
                state -> stopping.onStopped(),
                stopping.generationEnded(database, false, reason));
    }
}
