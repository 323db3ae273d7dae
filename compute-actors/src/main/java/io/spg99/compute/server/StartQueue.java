package io.spg99.compute.server;

import io.spg99.base.fair.FairQueue;
import io.spg99.base.fair.Requester;
import io.spg99.base.time.ClusterClock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;

/**
 * Limits how many of a node's generations start at once. Without it, many simultaneous starts would slow each other down
 * and all finish last. It is thread-safe and does not block.
 *
 * <p>Lost writers come first, then customers' wakes, and then background wakes. Within each kind, tenants take turns.
 * Within a tenant, the order is given by the time of the request, not by its arrival here. On their way from the Gateway,
 * requests pass several actors and perhaps a recovery from the journal, and overtake each other.
 *
 * <p>Background wakes and bursts give way while others use the node: they take only half of the slots. A burst is more
 * starts of one tenant than there are slots.
 */
public final class StartQueue {

    /** A start gives way for this long at most. That leaves two thirds of the Gateway's default wake-timeout. */
    static final Duration PATIENCE = Duration.ofSeconds(10);

    /** A use counts for this long, which is the time between two samples of a server with little load. */
    static final Duration RECENT = Duration.ofSeconds(10);

    public enum Kind {
        LOST_WRITER,
        CUSTOMER,
        BACKGROUND
    }

    /** One generation's entry in the queue. */
    public final class Ticket {

        private final String tenant;
        private final Instant since;
        private final Instant joined = clock.instant();
        private final Runnable onAdmitted;
        private Kind kind;
        private FairQueue<Ticket>.Entry entry;
        private boolean admitted;
        private boolean released;

        private Ticket(String tenant, Kind kind, Instant since, Runnable onAdmitted) {
            this.tenant = tenant;
            this.kind = kind;
            this.since = since;
            this.onAdmitted = onAdmitted;
            this.entry = enter();
        }

        private FairQueue<Ticket>.Entry enter() {
            return lineOf(kind).add(Requester.of(tenant), since, this);
        }

        public boolean isAdmitted() {
            synchronized (StartQueue.this) {
                return admitted && !released;
            }
        }

        /** Leaves the queue, or makes room for the next ticket if this one was admitted. Idempotent. */
        public void release() {
            change(() -> {
                released = true;
                entry.remove();
                waitingInBackground.remove(this);
            });
        }

        /** Makes a background wake that of a customer. */
        public void raise() {
            change(this::becomeCustomer);
        }

        private void becomeCustomer() {
            if (kind == Kind.BACKGROUND) {
                kind = Kind.CUSTOMER;
                if (waitingInBackground.remove(this)) {
                    entry.remove();
                    entry = enter();
                }
            }
        }

        /** Whether this is a background wake, or part of a burst. */
        public boolean isBulk() {
            synchronized (StartQueue.this) {
                return kind == Kind.BACKGROUND || (kind == Kind.CUSTOMER && hasBurst(tenant));
            }
        }

        /** Whether the start is to leave CPU time to others now. */
        public boolean givesWay() {
            synchronized (StartQueue.this) {
                return isBulk() && !isOverdue() && isWantedByOthers();
            }
        }

        private boolean isOverdue() {
            return hasPassed(PATIENCE, joined);
        }

        private boolean mayStart() {
            if (!isBulk() || !isWantedByOthers()) {
                return true;
            }
            return admitted() < Math.max(1, isOverdue() ? atOnce - 1 : atOnce / 2);
        }
    }

    private final int atOnce;
    private final InstantSource clock;
    private final FairQueue<Ticket> lostWriters = new FairQueue<>();
    private final FairQueue<Ticket> customers = new FairQueue<>();
    private final FairQueue<Ticket> background = new FairQueue<>();

    /** In the order of their arrival. */
    private final SequencedSet<Ticket> waitingInBackground = new LinkedHashSet<>();

    /** The last use by each user, oldest first. */
    private final SequencedMap<String, Instant> uses = new LinkedHashMap<>();

    /** @param atOnce at least 1 */
    public StartQueue(int atOnce) {
        this(atOnce, ClusterClock.CLOCK);
    }

    StartQueue(int atOnce, InstantSource clock) {
        if (atOnce < 1) {
            throw new IllegalArgumentException("nobody would ever start: at_once=" + atOnce);
        }
        this.atOnce = atOnce;
        this.clock = clock;
    }

    /**
     * Returns a ticket, which is admitted at once if there is room.
     *
     * @param since      when the start was first requested
     * @param onAdmitted runs if the ticket is admitted later, on the thread that makes room; must not block
     */
    public Ticket join(String tenant, Instant since, Runnable onAdmitted) {
        return join(tenant, Kind.CUSTOMER, since, onAdmitted);
    }

    public Ticket join(String tenant, Kind kind, Instant since, Runnable onAdmitted) {
        Ticket ticket;
        List<Ticket> admitted;
        synchronized (this) {
            ticket = new Ticket(tenant, kind, since, onAdmitted);
            if (kind == Kind.BACKGROUND) {
                waitingInBackground.add(ticket);
            }
            admitted = admit();
        }
        admitted.stream().filter(other -> !other.equals(ticket)).forEach(other -> other.onAdmitted.run());
        return ticket;
    }

    /**
     * Notes that a customer wakes or uses a database. Nothing gives way in a queue that is never told this.
     *
     * @param user a tenant, whose own burst then does not give way, or any other name
     */
    public synchronized void noteUse(String user) {
        uses.putLast(user, clock.instant());
        forgetOldUses();
    }

    /** While this is true, work that is not urgent should wait, too. */
    public synchronized boolean hasWaiters() {
        return hasUrgentWaiters() || background.waiting() > 0;
    }

    /** Whether a server is starting or waits for its start. */
    synchronized boolean hasEntries() {
        return admitted() > 0 || hasWaiters();
    }

    /** Whether others than background wakes wait. */
    synchronized boolean hasUrgentWaiters() {
        return lostWriters.waiting() + customers.waiting() > 0;
    }

    private void change(Runnable change) {
        List<Ticket> admitted;
        synchronized (this) {
            change.run();
            admitted = admit();
        }
        admitted.forEach(next -> next.onAdmitted.run());
    }

    /** It needs no timer, because a ticket waits only while another one is admitted, whose release follows soon. */
    private List<Ticket> admit() {
        while (!waitingInBackground.isEmpty() && waitingInBackground.getFirst().isOverdue()) {
            waitingInBackground.getFirst().becomeCustomer();
        }
        List<Ticket> admitted = new ArrayList<>();
        while (admitted() < atOnce) {
            Optional<FairQueue<Ticket>.Entry> next = lostWriters
                    .next()
                    .or(() -> customers.next(Ticket::mayStart))
                    .or(() -> background.next(Ticket::mayStart));
            if (next.isEmpty()) {
                break;
            }
            Ticket ticket = next.get().item();
            ticket.admitted = true;
            waitingInBackground.remove(ticket);
            admitted.add(ticket);
        }
        return admitted;
    }

    private FairQueue<Ticket> lineOf(Kind kind) {
        return switch (kind) {
            case LOST_WRITER -> lostWriters;
            case CUSTOMER -> customers;
            case BACKGROUND -> background;
        };
    }

    private int admitted() {
        return lostWriters.running() + customers.running() + background.running();
    }

    private boolean hasBurst(String tenant) {
        return customers.sizeOf(tenant) > atOnce;
    }

    /** Bursts do not give way to each other, because that would leave CPUs idle and help none of them. */
    private boolean isWantedByOthers() {
        forgetOldUses();
        return uses.keySet().stream().anyMatch(user -> !hasBurst(user));
    }

    private void forgetOldUses() {
        while (!uses.isEmpty() && hasPassed(RECENT, uses.firstEntry().getValue())) {
            uses.pollFirstEntry();
        }
    }

    /** A clock that was set back ends the period too. */
    private boolean hasPassed(Duration period, Instant since) {
        return Duration.between(since, clock.instant()).abs().compareTo(period) >= 0;
    }
}
