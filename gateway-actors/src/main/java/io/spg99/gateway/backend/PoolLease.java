package io.spg99.gateway.backend;

import io.spg99.base.time.ClusterClock;
import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.lease.GatewayRegistry;
import io.spg99.gateway.lease.Lease;
import io.spg99.gateway.lease.LeaseHolder;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A pool's lease on the writer of its database, and the requests for it.
 *
 * <pre>
 * NONE               -- a session waits ------------------> REQUESTED, or REQUESTED_IF_AWAKE if none needs a wake
 * REQUESTED_IF_AWAKE -- a session that needs a wake waits -> REQUESTED
 * either request     -- refused, or perhaps lost ---------> NONE
 * any but CLOSED     -- granted --------------------------> HELD
 * HELD               -- the writer takes no connection ---> REQUESTED or REQUESTED_IF_AWAKE
 * HELD               -- revoked --------------------------> NONE
 * any                -- the pool has no more sessions ----> CLOSED
 * CLOSED             -- a session joins ------------------> NONE
 * </pre>
 */
final class PoolLease {

    private enum State {
        NONE,
        /** Requested, but a sleeping database is not to be woken for it. */
        REQUESTED_IF_AWAKE,
        REQUESTED,
        HELD,
        /** The pool is closed, and ignores what the database says. */
        CLOSED
    }

    private final PoolContext context;
    private final LeaseHolder holder;
    private final PoolActivity activity;

    private State state;

    /** The database treats its wake as a background wake, and must be told if a customer joins. */
    private boolean namedBackground;
    /** Present exactly in the state HELD. */
    private @Nullable Lease lease;

    PoolLease(PoolContext context, LeaseHolder holder, PoolActivity activity) {
        this.context = context;
        this.holder = holder;
        this.activity = activity;
        // A replica's pool exists before any session wants it, and opens when the first one joins.
        state = context.replica().isPresent() ? State.CLOSED : State.NONE;
    }

    private void become(State next, @Nullable Lease held) {
        state = next;
        lease = held;
    }

    @Nullable
    Lease current() {
        return lease;
    }

    boolean isHeld() {
        return state == State.HELD;
    }

    boolean isHeldFor(int generation) {
        return lease != null && lease.generation() == generation;
    }

    boolean isRequested() {
        return state == State.REQUESTED || state == State.REQUESTED_IF_AWAKE;
    }

    boolean isClosed() {
        return state == State.CLOSED;
    }

    /** Asks for a lease for these sessions, unless a request that is good enough for them is pending. */
    void request(WaitQueue waiting) {
        boolean onlyIfAwake = !waiting.wakesDatabase();
        if (state == State.NONE || (state == State.REQUESTED_IF_AWAKE && !onlyIfAwake)) {
            becomeRequested(onlyIfAwake);
            namedBackground = false;
            waiting.firstWaker().ifPresent(this::name);
            long waited = waiting.longestWaitNanos();
            Instant since = ClusterClock.now().minusNanos(waited);
            context.tell(
                    new GatewayRegistry.Checkout(context.databaseId(), holder, activity.counted(), onlyIfAwake, since));
        } else if (namedBackground) {
            waiting.firstWaker().filter(client -> !client.wakesInBackground()).ifPresent(this::name);
        }
    }

    private void name(ClientOrigin client) {
        namedBackground = client.wakesInBackground();
        // This bypasses the context, because a read session that waits for a replica wakes the writer too.
        context.gateway().registry().get().tell(new GatewayRegistry.Waiting(context.databaseId(), client));
    }

    /** Gives the lease up because its writer takes no connection. The database confirms it or names another writer. */
    void connectFailed(int generation, WaitQueue waiting) {
        boolean onlyIfAwake = !waiting.wakesDatabase();
        becomeRequested(onlyIfAwake);
        context.tell(new GatewayRegistry.ConnectFailed(context.databaseId(), holder, generation, onlyIfAwake));
    }

    private void becomeRequested(boolean onlyIfAwake) {
        become(onlyIfAwake ? State.REQUESTED_IF_AWAKE : State.REQUESTED, null);
    }

    /** No grant will come for the pending request, if there is one. */
    void forgetRequest() {
        if (isRequested()) {
            become(State.NONE, null);
        }
    }

    void granted(Lease granted) {
        become(State.HELD, granted);
    }

    /** @return whether the lease was for this generation or an earlier one, and so has ended */
    boolean revoke(int generation) {
        if (lease == null || lease.generation() > generation) {
            return false;
        }
        become(State.NONE, null);
        return true;
    }

    /** Tells a new registry of the lease that the pool holds. */
    void announce() {
        context.tell(new GatewayRegistry.Keep(
                context.databaseId(), holder, activity.counted(), Objects.requireNonNull(lease)));
        activity.report();
    }

    /** Returns the lease, or withdraws the request for it. */
    void close() {
        become(State.CLOSED, null);
        context.tell(new GatewayRegistry.Return(context.databaseId(), holder));
    }

    void reopen() {
        become(State.NONE, null);
    }
}
