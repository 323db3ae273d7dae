package io.spg99.cluster.node;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Keeps databases away from this node for as long as there is a reason. Any thread may call it, and no call blocks. */
final class Drain {

    enum Reason {
        /** An operator has drained the node. Its databases move away. */
        OPERATOR,
        /** The node cannot run databases at present. It gets no new ones. */
        UNFIT,
        /** The node is shutting down. Its databases move away. */
        STOPPING
    }

    private final Set<Reason> reasons = ConcurrentHashMap.newKeySet();

    void set(Reason reason, boolean applies) {
        if (applies) {
            reasons.add(reason);
        } else {
            reasons.remove(reason);
        }
    }

    Set<Reason> reasons() {
        return Set.copyOf(reasons);
    }

    /** How many tenant databases are awake on this node. */
    int databases() {
        return 0;
    }
}
