package io.spg99.control.integrity;

import io.spg99.catalog.database.IntegrityRow;
import io.spg99.catalog.database.IntegrityRows;
import io.spg99.catalog.database.IntegrityRows.Claim;
import io.spg99.catalog.sql.RowPage;
import io.spg99.storage.history.Inspection.Mode;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.integrity.IntegrityReport;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Runs on each control node. It claims verifications from the catalog, has a Pageserver do them, and stores the
 * reports. It runs one due verification at a time, and also a few that users have requested. Its state is only the work
 * in progress: after a restart the claims expire, and the work is claimed again.
 */
public final class Scrubber {

    private static final Duration TICK = IntegrityRows.CLAIM.dividedBy(4);
    private static final int REQUESTS_AT_ONCE = 4;
    /**
     * The report of a damaged database is renewed sooner, because the repair of its parent may have ended the damage.
     */
    private static final Duration AFTER_DAMAGE = Duration.ofDays(1);

    private static final Duration AFTER_FAILURE = Duration.ofHours(1);
    /** Health and the metrics name at most this many damaged databases. */
    private static final int MOST_SHOWN = 20;

    /** @param longestUnchecked the longest time for which the objects of a database have not been read */
    public record Status(RowPage<IntegrityRow> damaged, Duration longestUnchecked) {}

    /**
     * @param inspect completes, or fails, for as long as a Pageserver keeps answering
     * @param status gets what the catalog says, regularly and after each report; it must not block
     * @param interval between two scrubs of a database
     */
    public record Ports(
            IntegrityRows rows,
            BiFunction<TimelineOwner, Mode, CompletionStage<IntegrityReport>> inspect,
            Consumer<Status> status,
            Duration interval) {}

    public sealed interface Command {}

    private enum Signal implements Command {
        TICK,
        REQUESTED
    }

    private record Claimed(Claim claim) implements Command {}

    /** @param failed a later tick continues, so that an outage does not make all due databases fail at once */
    private record Ended(boolean scheduled, Optional<Claim> claim, boolean failed) implements Command {}

    private record Counted(Status status) implements Command {}

    /**
     * @param scrubbing a due database is being claimed or verified
     * @param requests how many requests are being claimed or worked on
     */
    private record State(boolean scrubbing, int requests, Set<Claim> claims) {}

    private final ActorContext<Command> context;
    private final Ports ports;

    private Scrubber(ActorContext<Command> context, Ports ports) {
        this.context = context;
        this.ports = ports;
    }

    public static Behavior<Command> create(Ports ports) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            context.setLoggerName(Scrubber.class);
            ActorRef<Command> self = context.getSelf();
            ports.rows().onRequest(() -> self.tell(Signal.REQUESTED));
            timers.startTimerWithFixedDelay(Signal.TICK, shorter(TICK, ports.interval()));
            Scrubber scrubber = new Scrubber(context, ports);
            scrubber.count();
            return scrubber.in(new State(false, 0, Set.of()));
        }));
    }

    private Behavior<Command> in(State state) {
        return Behaviors.receiveMessage(command -> in(
                switch (command) {
                    case Signal signal -> signal == Signal.TICK ? onTick(state) : claimRequested(state);
                    case Claimed claimed -> onClaimed(state, claimed.claim());
                    case Ended ended -> onEnded(state, ended);
                    case Counted counted -> onCounted(state, counted.status());
                }));
    }

    private State onTick(State state) {
        state.claims().forEach(ports.rows()::renew);
        count();
        return claimDue(claimRequested(state));
    }

    private State claimRequested(State state) {
        if (state.requests() >= REQUESTS_AT_ONCE) {
            return state;
        }
        claim(false, ports.rows().claimRequested());
        return new State(state.scrubbing(), state.requests() + 1, state.claims());
    }

    private State claimDue(State state) {
        if (state.scrubbing()) {
            return state;
        }
        claim(true, ports.rows().claimDue(ports.interval()));
        return new State(true, state.requests(), state.claims());
    }

    /** Health reports an unavailable catalog, so a failed claim only waits for the next tick. */
    private void claim(boolean scheduled, CompletionStage<Optional<Claim>> claiming) {
        context.pipeToSelf(
                claiming,
                (claim, failure) -> claim != null && claim.isPresent()
                        ? new Claimed(claim.get())
                        : new Ended(scheduled, Optional.empty(), failure != null));
    }

    private State onClaimed(State state, Claim claim) {
        CompletionStage<Boolean> stored = ports.inspect()
                .apply(claim.database(), claim.mode())
                .thenCompose(report -> ports.rows()
                        .complete(
                                claim,
                                report,
                                report.damaged() > 0 ? shorter(AFTER_DAMAGE, ports.interval()) : ports.interval()))
                .thenApply(done -> true)
                .exceptionallyCompose(failure -> failure.getCause() instanceof CancellationException
                        ? CompletableFuture.completedStage(true)
                        : ports.rows()
                                .fail(claim, reason(failure), shorter(AFTER_FAILURE, ports.interval()))
                                .thenApply(done -> false));
        context.pipeToSelf(
                stored,
                (completed, failure) ->
                        new Ended(claim.mode() == Mode.SCRUB, Optional.of(claim), !Objects.equals(completed, true)));
        return new State(
                state.scrubbing(),
                state.requests(),
                Stream.concat(state.claims().stream(), Stream.of(claim)).collect(Collectors.toUnmodifiableSet()));
    }

    /** The work may have begun before a restart, and is then not among the counted requests. */
    private State onEnded(State state, Ended ended) {
        State next = new State(
                state.scrubbing() && !ended.scheduled(),
                ended.scheduled() ? state.requests() : Math.max(0, state.requests() - 1),
                state.claims().stream()
                        .filter(claim -> !ended.claim().equals(Optional.of(claim)))
                        .collect(Collectors.toUnmodifiableSet()));
        if (ended.claim().isEmpty()) {
            return next;
        }
        if (ended.failed()) {
            context.getLog()
                    .warn(
                            "cannot verify a database, will retry: database={}",
                            ended.claim().get().database().databaseId());
        }
        if (ended.scheduled()) {
            return ended.failed() ? next : claimDue(next);
        }
        count();
        return claimRequested(next);
    }

    private void count() {
        ActorRef<Command> self = context.getSelf();
        ports.rows()
                .damaged(Optional.empty(), MOST_SHOWN, 0)
                .thenCombine(ports.rows().longestUnchecked(), Status::new)
                .thenAccept(status -> self.tell(new Counted(status)));
    }

    private State onCounted(State state, Status status) {
        ports.status().accept(status);
        return state;
    }

    private static String reason(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        return String.valueOf(cause.getMessage());
    }

    private static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
