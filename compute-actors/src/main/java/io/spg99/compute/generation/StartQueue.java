package io.spg99.compute.generation;

import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Limits how many of a node's generations start at once, and admits them first come, first served. Without it, many
 * simultaneous starts would slow each other down and all finish last. It is thread-safe and does not block.
 *
 * <p>The order is given by the time of the request, not by its arrival here. On their way from the Gateway, requests
 * pass several actors and perhaps a recovery from the journal, and overtake each other.
 */
public final class StartQueue {

    private enum Stage {
        WAITING,
        ADMITTED,
        RELEASED
    }

    /** One generation's entry in the queue. */
    public final class Ticket {

        private final Instant since;
        private final long number = joined++;
        private final Runnable onAdmitted;
        private Stage stage = Stage.WAITING;

        private Ticket(Instant since, Runnable onAdmitted) {
            this.since = since;
            this.onAdmitted = onAdmitted;
        }

        public boolean isAdmitted() {
            synchronized (StartQueue.this) {
                return stage == Stage.ADMITTED;
            }
        }

        /** Leaves the queue, or makes room for the next ticket if this one was admitted. Idempotent. */
        public void release() {
            leave(this).ifPresent(next -> next.onAdmitted.run());
        }
    }

    private final int atOnce;

    private int admitted;

    private long joined;
    private final Queue<Ticket> waiting = new PriorityQueue<>(
            Comparator.<Ticket, Instant>comparing(ticket -> ticket.since).thenComparingLong(ticket -> ticket.number));

    /** @param atOnce at least 1 */
    public StartQueue(int atOnce) {
        if (atOnce < 1) {
            throw new IllegalArgumentException("nobody would ever start: at_once=" + atOnce);
        }
        this.atOnce = atOnce;
    }

    /**
     * Returns a ticket, which is admitted at once if there is room.
     *
     * @param since      when the start was first requested
     * @param onAdmitted runs if the ticket is admitted later, on the thread that makes room; must not block
     */
    public synchronized Ticket join(Instant since, Runnable onAdmitted) {
        Ticket ticket = new Ticket(since, onAdmitted);
        if (admitted < atOnce) {
            admitted++;
            ticket.stage = Stage.ADMITTED;
        } else {
            waiting.add(ticket);
        }
        return ticket;
    }

    /** While this is true, work that is not urgent should wait, too. */
    synchronized boolean hasWaiters() {
        return !waiting.isEmpty();
    }

    /** @return the ticket that is admitted in its place */
    private synchronized Optional<Ticket> leave(Ticket ticket) {
        Stage before = ticket.stage;
        ticket.stage = Stage.RELEASED;
        if (before == Stage.WAITING) {
            waiting.remove(ticket);
        }
        if (before != Stage.ADMITTED) {
            return Optional.empty();
        }
        Optional<Ticket> next = Optional.ofNullable(waiting.poll());
        next.ifPresentOrElse(one -> one.stage = Stage.ADMITTED, () -> admitted--);
        return next;
    }
}
