package io.spg99.lifecycle.database;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.event.DatabaseEvent.BaseMade;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineCreated;
import io.spg99.lifecycle.model.Base;
import io.spg99.storage.quorum.QuorumReply;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Creates a database: first its base image, then its timeline on the Safekeepers. Each step is persisted, so an actor
 * that recovers continues with the rest.
 */
final class Creation {

    /** The most callers that may wait for a creation at the same time: one API request and its repetitions. */
    private static final int MAX_CALLERS = 16;

    private final DatabaseContext actor;
    private final RetryingRequests requests;
    private final QuorumChild quorum;
    private final DatabaseStatus status;
    private final Stopping stopping;

    /** The callers that wait for the end of the creation. */
    private final List<ActorRef<DatabaseReply>> callers = new ArrayList<>();

    Creation(
            DatabaseContext actor,
            RetryingRequests requests,
            QuorumChild quorum,
            DatabaseStatus status,
            Stopping stopping) {
        this.actor = actor;
        this.requests = requests;
        this.quorum = quorum;
        this.status = status;
        this.stopping = stopping;
    }

    /** Begins once {@link DatabaseCreated} is persisted. */
    void begin(Existing database, ActorRef<DatabaseReply> replyTo) {
        addCaller(replyTo);
        resume(database);
    }

    Step.Go onCreateAgain(Existing database, ActorRef<DatabaseReply> replyTo) {
        return switch (database.lifecycle()) {
            case CREATING -> Step.act(() -> addCaller(replyTo));
            case DELETING -> Step.reply(replyTo, new DatabaseReply.Conflict("the database is being deleted"));
            case ABSENT, STOPPED, BOOTING, READY, STOPPING, ERROR, DELETED ->
                Step.reply(replyTo, status.accepted(database));
        };
    }

    private void addCaller(ActorRef<DatabaseReply> caller) {
        if (callers.size() < MAX_CALLERS) {
            callers.add(caller);
        } else {
            caller.tell(new DatabaseReply.Unavailable(
                    "too many requests are waiting for this database to be created: try again in a moment"));
        }
    }

    void answerCallers(DatabaseReply reply) {
        callers.forEach(caller -> caller.tell(reply));
        callers.clear();
    }

    /** Requests the first thing that is missing. */
    void resume(Existing database) {
        database.begin()
                .ifPresentOrElse(
                        quorum::create,
                        () -> requests.ask(() -> actor.services()
                                .timelines()
                                .make(database.spec().timeline())));
    }

    Step.Go onAnswered(Outcome<?> outcome) {
        Instant now = actor.now();
        if (outcome instanceof Outcome.Ok<?> ok && ok.value() instanceof Base base) {
            return Step.go(
                    "base image ready",
                    database -> {
                        requests.clearFailures();
                        resume(database);
                    },
                    BaseMade.of(base, now));
        }
        if (outcome instanceof Outcome.Ok<?> ok && ok.value() instanceof QuorumReply.Created) {
            return Step.go("timeline created", this::onCreated, new TimelineCreated(now));
        }
        return Step.act(() -> requests.retry("creation", Outcome.why(outcome)));
    }

    private void onCreated(Existing database) {
        answerCallers(status.accepted(database));
        stopping.onStopped();
    }
}
