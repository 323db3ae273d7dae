package io.spg99.compute.generation;

import io.spg99.compute.capacity.Urgency;
import io.spg99.compute.generation.InternalCommand.Timer;
import io.spg99.compute.server.StartQueue;
import io.spg99.compute.spec.GenerationSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** A generation's ticket in one of the node's queues: first in the start queue, later in that of deferred tasks. */
final class Admission {

    /** A generation that has much WAL to replay, or waits for a quorum, delays others for at most this long. */
    private static final Duration HOLD_LIMIT = Duration.ofSeconds(2);

    /**
     * The pause after a start in a burst, in multiples of the start's own time. The last clients of a burst must not
     * reach their time limit.
     */
    private static final double PAUSE_IN_BURST = 2;

    /** The same for a background wake. It covers the stop that soon follows, which normally needs no snapshot. */
    private static final double PAUSE_IN_BACKGROUND = 1.5;

    private static final Duration LONGEST_PAUSE = Duration.ofMillis(500);

    /** A server that has run for this long is no longer part of the burst or the background work that has started it. */
    private static final Duration SETTLED_AFTER = Duration.ofSeconds(30);

    private final GenerationContext context;
    private final String tenant;
    private final Instant createdAt;
    private Optional<StartQueue.Ticket> ticket = Optional.empty();

    private StartQueue.Kind kind;
    private Instant admittedAt = Instant.EPOCH;

    Admission(GenerationContext context) {
        this.context = context;
        this.tenant = context.spec().tenant();
        this.createdAt = context.now();
        this.kind = kindOf(context.spec());
    }

    private static StartQueue.Kind kindOf(GenerationSpec spec) {
        if (spec.urgency() == Urgency.LOST_WRITER) {
            return StartQueue.Kind.LOST_WRITER;
        }
        return spec.wakesForJobs() ? StartQueue.Kind.BACKGROUND : StartQueue.Kind.CUSTOMER;
    }

    /** Returns true if the generation may start now. Otherwise it gets {@link InternalCommand.Admitted} later. */
    boolean requestStart(Instant since) {
        noteUse();
        return request(context.node().startQueue(), kind, since);
    }

    /** Like {@link #requestStart}, for the generation's deferred tasks. */
    boolean requestDeferredTasks(Instant since) {
        release();
        return request(context.node().deferredTasks(), StartQueue.Kind.CUSTOMER, since);
    }

    private boolean request(StartQueue queue, StartQueue.Kind as, Instant since) {
        StartQueue.Ticket joined =
                queue.join(tenant, as, since, () -> context.self().tell(InternalCommand.Admitted.INSTANCE));
        ticket = Optional.of(joined);
        return joined.isAdmitted();
    }

    /** A customer now waits for a start that began in the background. */
    void raise() {
        if (kind == StartQueue.Kind.BACKGROUND) {
            kind = StartQueue.Kind.CUSTOMER;
            noteUse();
            ticket.ifPresent(StartQueue.Ticket::raise);
        }
    }

    /** Lets bursts and background wakes give way to this database. Once it has settled, those of its own tenant do too. */
    void noteUse() {
        String id = context.spec().databaseId();
        if (id.equals(GenerationSpec.SYSTEM_DATABASE_ID)) {
            return;
        }
        if (context.isServing() && context.now().isAfter(createdAt.plus(SETTLED_AFTER))) {
            context.node().startQueue().noteUse(id);
        } else if (kind != StartQueue.Kind.BACKGROUND) {
            context.node().startQueue().noteUse(tenant);
        }
    }

    /** Bursts and background wakes leave the spare server to the next client, who would notice the slower start. */
    boolean mayTakeSpare() {
        return ticket.filter(StartQueue.Ticket::isBulk).isEmpty();
    }

    /**
     * Frees the slot of a start whose server accepts connections. A start that gives way keeps it for longer, because its
     * clients, its Safekeepers and its end use more CPU time than the start itself.
     */
    void onAccepting() {
        if (ticket.filter(held -> held.isAdmitted() && held.givesWay()).isPresent()) {
            double factor = kind == StartQueue.Kind.BACKGROUND ? PAUSE_IN_BACKGROUND : PAUSE_IN_BURST;
            long took = Duration.between(admittedAt, context.now()).abs().toMillis();
            Duration pause = Duration.ofMillis(Math.round(took * factor));
            context.timers().startSingleTimer(Timer.RELEASE_TICKET, Collections.min(List.of(pause, LONGEST_PAUSE)));
        } else {
            release();
        }
    }

    /** Starts the timer that releases the ticket if the admitted work takes too long. */
    void limitHoldTime() {
        admittedAt = context.now();
        context.timers().startSingleTimer(Timer.RELEASE_TICKET, HOLD_LIMIT);
    }

    /** Lets the next generation in. It is harmless to call this again, or without a ticket. */
    void release() {
        context.timers().cancel(Timer.RELEASE_TICKET);
        ticket.ifPresent(StartQueue.Ticket::release);
    }
}
