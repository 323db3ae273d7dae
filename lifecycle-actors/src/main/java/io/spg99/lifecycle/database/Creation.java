package io.spg99.lifecycle.database;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.event.DatabaseEvent.BaseMade;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineCreated;
import io.spg99.lifecycle.model.Base;
import io.spg99.storage.quorum.QuorumReply;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/** Part of the Database actor: makes a database's base, then its timeline at the Safekeepers. Each is persisted, so that a next life goes on with the rest. */
final class Creation {

    /** Those who wait for a creation at the same time: one API request, and its repetitions. */
    private static final int MAX_CREATORS = 16;

    private final RetryingRequests requests;
    private final QuorumChild quorum;
    private final DatabaseServices services;
    private final Consumer<Existing> done;
    private final List<ActorRef<DatabaseReply>> creators = new ArrayList<>();

    /** @param done told when it is written that the database is whole */
    Creation(RetryingRequests requests, QuorumChild quorum, DatabaseServices services, Consumer<Existing> done) {
        this.requests = requests;
        this.quorum = quorum;
        this.services = services;
        this.done = done;
    }

    /** It waits for the {@link #answer}, unless too many do. */
    void await(ActorRef<DatabaseReply> creator) {
        if (creators.size() < MAX_CREATORS) {
            creators.add(creator);
        } else {
            creator.tell(new DatabaseReply.Unavailable("too many wait for this creation"));
        }
    }

    void answer(DatabaseReply reply) {
        creators.forEach(creator -> creator.tell(reply));
        creators.clear();
    }

    /** Makes the first thing that is missing. */
    void goOn(Existing database) {
        database.begin()
                .ifPresentOrElse(
                        quorum::create,
                        () -> requests.ask(
                                () -> services.timelines().make(database.spec().timeline())));
    }

    Step.Go onAnswered(Outcome<?> outcome) {
        Instant now = services.clock().instant();
        if (outcome instanceof Outcome.Ok<?> ok && ok.value() instanceof Base base) {
            return Step.go(
                    "base made",
                    database -> {
                        requests.clearFailures();
                        goOn(database);
                    },
                    BaseMade.of(base, now));
        }
        if (outcome instanceof Outcome.Ok<?> ok && ok.value() instanceof QuorumReply.Created) {
            return Step.go("timeline created", done, new TimelineCreated(now));
        }
        return Step.act(() -> requests.retry("creation", Outcome.why(outcome)));
    }
}
