package io.spg99.lifecycle.database.handoff;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.spec.Recovery;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.HandoffTimings;
import io.spg99.lifecycle.database.InternalMessage.Proceed;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.children.QuorumChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent.WriterSwitched;
import io.spg99.lifecycle.database.message.HandoffTimer;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Makes the candidate the writer, when the old writer has stopped or is lost. These are the last steps of both a
 * {@link Handoff} and a {@link Takeover}.
 *
 * <pre>
 * event                    action
 * at once                  quorum: Prepare
 * Prepared                 candidate: TakeOver
 * Accepting                pools: WriterComing; quorum: Follow
 * Configured               pools: WriterReady; commits wait for the Safekeepers anyway
 * Following too            WriterSwitched
 * anything goes wrong      as if the writer were lost: the next generation boots
 * </pre>
 */
public final class CandidatePromotion {

    /** Supplies what differs between a handoff and a takeover. */
    interface Purpose {

        /** Returns the word with which the log names it. */
        String name();

        /** Returns the reason that is given for {@link WriterSwitched}. */
        String reasonOfSwitch();

        /** The Safekeepers have decided how far the candidate must replay. */
        default void onPromised(Lsn recoveryLsn) {}

        default DatabaseStep onReplayed(Lsn replayed) {
            return DatabaseStep.NOTHING;
        }

        /** The candidate has ended its replay, and accepts connections. */
        default void onPromoted() {}

        /** Returns the meaning of {@link HandoffTimer#SWITCH}, while that is not the limit of the whole switch. */
        default Optional<String> stall() {
            return Optional.empty();
        }

        void onSwitched(Map<String, Duration> phases);

        /** Returns the step that gives the candidate up. */
        DatabaseStep fail(String reason);

        /** Returns why the database has no writer, once the actor performs the step of {@link #fail}. */
        String onLost(String reason);
    }

    /**
     * A promotion that has begun. It is complete once these three reports have arrived, in any order.
     *
     * @param accepting where the candidate accepts connections
     * @param configured the version of the configuration that holds in the candidate
     * @param following whether the Safekeepers stream its WAL
     */
    private record Attempt(
            Purpose purpose,
            HandoffStopwatch stopwatch,
            Optional<WriterAddress> accepting,
            OptionalInt configured,
            boolean following) {

        Attempt accepts(WriterAddress address) {
            return new Attempt(purpose, stopwatch, Optional.of(address), configured, following);
        }

        Attempt configured(int version) {
            return new Attempt(purpose, stopwatch, accepting, OptionalInt.of(version), following);
        }

        Attempt followed() {
            return new Attempt(purpose, stopwatch, accepting, configured, true);
        }
    }

    private final DatabaseContext actor;
    private final Computes computes;
    private final PoolsChild pools;
    private final QuorumChild quorum;
    private final HandoffTimings timings;

    /** It is present while the scale state promotes a candidate. */
    private Optional<Attempt> running = Optional.empty();

    public CandidatePromotion(DatabaseContext actor, Computes computes, PoolsChild pools, QuorumChild quorum) {
        this.actor = actor;
        this.computes = computes;
        this.pools = pools;
        this.quorum = quorum;
        this.timings = actor.services().handoffTimings();
    }

    /**
     * Asks for the promises, and returns the action that must follow the caller's event. The candidate's number was
     * persisted at its start, so the request need not wait for the journal.
     */
    Consumer<Existing> begin(Existing database, int candidate, Purpose purpose, HandoffStopwatch stopwatch) {
        running = Optional.of(new Attempt(purpose, stopwatch, Optional.empty(), OptionalInt.empty(), false));
        quorum.prepare(database, candidate);
        return _ -> actor.timers().start(HandoffTimer.SWITCH, timings.switchLimit());
    }

    void forget() {
        running = Optional.empty();
    }

    /** Returns the purpose of the promotion that is running, if one is. */
    Optional<Purpose> purpose() {
        return running.map(Attempt::purpose);
    }

    /** Returns true if the quorum's next answer is for {@link #onQuorum}. */
    public boolean awaitsQuorum() {
        return running.isPresent();
    }

    public DatabaseStep onQuorum(Existing database, Outcome<?> outcome) {
        return ifRunning(attempt -> switch (outcome) {
            case Outcome.Ok<?>(QuorumReply.Prepared prepared) -> onPromised(attempt, prepared);
            case Outcome.Ok<?>(QuorumReply.Following _) -> onFollowing(database, attempt.followed());
            default -> attempt.purpose().fail("the Safekeepers did not accept the candidate: " + Outcome.why(outcome));
        });
    }

    private DatabaseStep onPromised(Attempt attempt, QuorumReply.Prepared prepared) {
        attempt.stopwatch().ended("promise");
        attempt.purpose().onPromised(prepared.end());
        return DatabaseStep.act(() -> computes.tellCandidate(
                new GenerationCommand.TakeOver(new Recovery(prepared.history(), prepared.end(), prepared.sources()))));
    }

    private DatabaseStep onFollowing(Existing database, Attempt attempt) {
        attempt.stopwatch().ended("follow");
        return switchWhenComplete(database, attempt);
    }

    public DatabaseStep onAccepting(Existing database, GenerationEvent.Accepting event) {
        return ifRunning(attempt -> {
            attempt.stopwatch().ended("take_over");
            attempt.purpose().onPromoted();
            running = Optional.of(attempt.accepts(event.writer()));
            return DatabaseStep.act(() -> {
                // An early login would see the roles before their change.
                if (!event.changesRoles()) {
                    pools.announce(database.scaling().candidate(), event.writer());
                }
                quorum.followCandidate(database, event.writer());
            });
        });
    }

    public DatabaseStep onConfigured(Existing database, GenerationEvent.Configured event) {
        return ifRunning(attempt -> {
            if (attempt.accepting().isEmpty()) {
                return attempt.purpose().fail("the candidate is configured but has not reported its address");
            }
            attempt.stopwatch().onThawed();
            pools.admitCandidate(database, attempt.accepting().get());
            return switchWhenComplete(database, attempt.configured(event.version()));
        });
    }

    private DatabaseStep switchWhenComplete(Existing database, Attempt attempt) {
        if (!attempt.following()
                || attempt.accepting().isEmpty()
                || attempt.configured().isEmpty()) {
            running = Optional.of(attempt);
            return DatabaseStep.NOTHING;
        }
        running = Optional.empty();
        return DatabaseStep.go(
                attempt.purpose().reasonOfSwitch(),
                state -> onSwitched(state, attempt.purpose(), attempt.stopwatch()),
                new WriterSwitched(
                        database.scaling().candidate(),
                        attempt.accepting().get(),
                        attempt.configured().getAsInt(),
                        actor.now()));
    }

    private void onSwitched(Existing database, Purpose purpose, HandoffStopwatch stopwatch) {
        actor.timers().cancel(HandoffTimer.SWITCH);
        computes.promoteCandidate();
        stopwatch.ended("switch");
        purpose.onSwitched(stopwatch.phases());
        actor.log()
                .info("%s: generation=%d profile=%s %s"
                        .formatted(
                                purpose.name(),
                                database.generation(),
                                database.runningProfile(),
                                stopwatch.describe()));
        actor.tellSelf(Proceed.INSTANCE);
    }

    /** {@link HandoffTimer#SWITCH} has fired. */
    DatabaseStep onLimit() {
        return ifRunning(attempt -> attempt.purpose()
                .fail(attempt.purpose().stall().orElse("the candidate was not ready within " + timings.switchLimit())));
    }

    private DatabaseStep ifRunning(Function<Attempt, DatabaseStep> action) {
        return running.map(action).orElse(DatabaseStep.NOTHING);
    }
}
