package io.spg99.gateway.backend;

import io.spg99.gateway.lease.GatewayRegistry;
import io.spg99.gateway.lease.Lease;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.lease.ReplicaRoutes;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The pool of one replica. Its lease comes from the database's {@link ReplicaRoutes}, so this class answers the requests
 * that a writer's pool sends to the registry. Confined to the event loop of its {@link ReadRouter}.
 */
final class ReplicaPool {

    /** Each replica starts only once, so its pool never sees a second generation. */
    private static final int GENERATION = 1;

    /** Sessions use other servers for this long after a connect has failed. */
    private static final Duration UNREACHABLE_FOR = Duration.ofSeconds(5);

    private final String id;
    private final ServerPool pool;
    private final Runnable whenUnleased;

    /** Empty until the database has listed the replica, and after it has ended. */
    private Optional<ReplicaRoutes.Replica> route = Optional.empty();

    private boolean reachable = true;

    /** @param whenUnleased runs when sessions wait although the pool has no lease */
    ReplicaPool(PoolContext router, String id, Runnable whenUnleased) {
        this.id = id;
        this.whenUnleased = whenUnleased;
        pool = new ServerPool(router.at(this), router.pools().newGroup());
    }

    String id() {
        return id;
    }

    ServerPool pool() {
        return pool;
    }

    /** Whether the database lets transactions begin on this replica. */
    boolean isUsable() {
        return route.isPresent() && route.get().usable();
    }

    boolean isReachable() {
        return reachable;
    }

    void listed(ReplicaRoutes.Replica now) {
        route = Optional.of(now);
        grant();
    }

    /** Closes the server connections. Sessions that have none go on elsewhere. */
    void ended() {
        route = Optional.empty();
        pool.revoked(GENERATION, LeaseEvent.Reason.WRITER_LOST);
    }

    /** The other commands need no answer, because the router reports the use of all its pools together. */
    void onLeaseRequest(GatewayRegistry.Command command) {
        if (command instanceof GatewayRegistry.Checkout) {
            grant();
            pool.loop().execute(whenUnleased);
        } else if (command instanceof GatewayRegistry.ConnectFailed) {
            reachable = false;
            pool.loop().execute(whenUnleased);
            pool.loop().schedule(this::tryAgain, UNREACHABLE_FOR.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void tryAgain() {
        reachable = true;
        grant();
    }

    private void grant() {
        route.filter(any -> reachable)
                .ifPresent(at -> pool.granted(
                        new Lease(GENERATION, at.location(), at.serverConnections(), ReplicaRoutes.VALIDITY)));
    }
}
