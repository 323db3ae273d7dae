package io.spg99.gateway.backend;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The other pools of the same database, as one pool sees them. All share one limit of server connections, so a pool
 * whose sessions wait asks a pool that has more connections to close one.
 */
final class OtherPools {

    private final DatabasePools all;
    private final ServerPool self;

    /** The pool that has asked this one to close a connection, when none was free. */
    private @Nullable ServerPool requester;
    /** This pool has asked another one since the last tick. */
    private boolean askedForRoom;

    OtherPools(DatabasePools all, ServerPool self) {
        this.all = all;
        this.self = self;
    }

    /** Calls each of the other pools on its own event loop. */
    void forEach(Consumer<ServerPool> call) {
        all.others(self, call);
    }

    boolean anyListenPending() {
        return all.othersHaveListenPending(self);
    }

    /** Asks another pool to close a connection, at most once in a tick. */
    void askForRoom() {
        if (!askedForRoom) {
            askedForRoom = all.makeRoom(self);
        }
    }

    void onTick() {
        askedForRoom = false;
    }

    /** The next connection that becomes free is to be closed for that pool. */
    void rememberRequester(ServerPool other) {
        requester = other;
    }

    @Nullable
    ServerPool takeRequester() {
        ServerPool other = requester;
        requester = null;
        return other;
    }
}
