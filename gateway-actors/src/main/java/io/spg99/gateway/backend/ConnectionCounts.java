package io.spg99.gateway.backend;

import java.util.HashMap;
import java.util.Map;

/**
 * Counts the connections that the pools of this Gateway have to one server, and keeps them within the lease's limit. All
 * methods may be called from any thread.
 *
 * <p>A connection cannot be taken from a session that is in a transaction. So the last tenth of the limit is a reserve,
 * which a role may use only while it has fewer connections than are left.
 */
final class ConnectionCounts {

    private static final int RESERVE_DIVISOR = 10;

    /** By {@link ClientRole#group}. */
    private final Map<String, Integer> groups = new HashMap<>();

    private int open;

    /** @param firstOfPool the asking pool has no connection of the role, and cannot use those of other pools */
    synchronized boolean hasRoom(ClientRole role, int limit, boolean firstOfPool) {
        int left = limit - open;
        if (!role.leavesReserve()) {
            return left > 0;
        }
        return left > Math.ceilDiv(limit, RESERVE_DIVISOR)
                || left > groups.getOrDefault(role.group(), 0)
                || (firstOfPool && left > 1);
    }

    /** @return whether there was room for one more, which then counts until {@link #closed} */
    synchronized boolean openWithin(ClientRole role, int limit, boolean firstOfPool) {
        boolean room = hasRoom(role, limit, firstOfPool);
        if (room) {
            opened(role);
        }
        return room;
    }

    /** Counts a connection whatever the limit is: its lease is still to come, or it replaces another one. */
    synchronized void opened(ClientRole role) {
        open++;
        groups.merge(role.group(), 1, Integer::sum);
    }

    synchronized void closed(ClientRole role) {
        open--;
        groups.computeIfPresent(role.group(), (group, count) -> count > 1 ? count - 1 : null);
    }
}
