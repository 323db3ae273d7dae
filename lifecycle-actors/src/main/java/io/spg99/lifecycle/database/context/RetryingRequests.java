package io.spg99.lifecycle.database.context;

import io.spg99.lifecycle.database.InternalMessage.Answered;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumReply;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The requests that a Database actor sends to its quorum, to object storage and to the catalog. Only the latest request
 * counts: its answer arrives as {@link Answered}, and answers to earlier ones are stale. Creation, deletion and
 * reaching the quorum are retried without limit.
 */
public final class RetryingRequests {

    private final DatabaseContext actor;

    /** The number of the latest request. */
    private long latest;

    /** The number of requests that have failed in a row. */
    private int failures;

    /** Why the last of them failed. Users see it as {@code last_error}. */
    private Optional<String> lastFailure = Optional.empty();

    public RetryingRequests(DatabaseContext actor) {
        this.actor = actor;
    }

    /** Sends a request to a service. */
    public <T> void ask(Supplier<CompletionStage<T>> service) {
        long request = ++latest;
        actor.context()
                .pipeToSelf(
                        Outcome.attempt(service),
                        (value, failure) -> new Answered<>(request, Outcome.of(value, failure)));
    }

    /** Sends a request to the quorum's actor. */
    public void ask(
            ActorRef<QuorumCommand> quorum, Function<ActorRef<QuorumReply>, QuorumCommand> command, Duration timeout) {
        long request = ++latest;
        actor.context()
                .ask(
                        QuorumReply.class,
                        quorum,
                        timeout,
                        command::apply,
                        (reply, failure) -> new Answered<>(request, Outcome.of(reply, failure)));
    }

    public boolean isStale(Answered<?> answered) {
        return answered.request() != latest;
    }

    /** Makes the answer to the pending request stale. */
    public void abandon() {
        latest++;
    }

    /** Counts a failure, and starts {@link DatabaseTimer#RETRY} with a back-off. */
    public void retry(String operation, String reason) {
        failures++;
        lastFailure = Optional.of(reason);
        Duration wait = actor.timings().backOff(failures);
        actor.log().warn("{} delayed: tries={} again_in={} reason={}", operation, failures, wait, reason);
        actor.timers().start(DatabaseTimer.RETRY, wait);
    }

    public void clearFailures() {
        failures = 0;
        lastFailure = Optional.empty();
    }

    public Optional<String> lastFailure() {
        return lastFailure;
    }
}
