package io.spg99.server.node;

/** The cluster has removed a node before its start was complete. Another start can succeed. */
public final class RemovedWhileStarting extends IllegalStateException {

    private static final long serialVersionUID = 1L;

    RemovedWhileStarting() {
        super("the cluster removed this node while it was starting");
    }
}
