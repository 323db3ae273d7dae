package io.spg99.compute.generation;

import io.spg99.compute.generation.InternalCommand.Timer;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** A generation's ticket in one of the node's queues: first in the start queue, later in that of deferred tasks. */
final class Admission {

    /** A generation that has much WAL to replay, or waits for a quorum, delays others for at most this long. */
    private static final Duration HOLD_LIMIT = Duration.ofSeconds(2);

    private final GenerationContext context;
    private Optional<StartQueue.Ticket> ticket = Optional.empty();

    Admission(GenerationContext context) {
        this.context = context;
    }

    /** Returns true if the generation is admitted now. Otherwise it gets {@link InternalCommand.Admitted} later. */
    boolean request(StartQueue queue, Instant since) {
        StartQueue.Ticket joined = queue.join(since, () -> context.self().tell(InternalCommand.Admitted.INSTANCE));
        ticket = Optional.of(joined);
        return joined.isAdmitted();
    }

    /** Starts the timer that releases the ticket if the admitted work takes too long. */
    void limitHoldTime() {
        context.timers().startSingleTimer(Timer.RELEASE_TICKET, HOLD_LIMIT);
    }

    /** Lets the next generation in. It is harmless to call this again, or without a ticket. */
    void release() {
        context.timers().cancel(Timer.RELEASE_TICKET);
        ticket.ifPresent(StartQueue.Ticket::release);
    }
}
