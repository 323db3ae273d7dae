package io.spg99.base.actor;

/**
 * What happens when a node-wide actor throws. An actor that stops while its node runs always ends the node, unless its
 * policy says that it can be done.
 */
public enum OnFailure {

    /**
     * The actor starts again after a delay, and then gets the messages that came meanwhile. This is right only if its
     * {@code setup} rebuilds all that it knew, and if it has no children with work of their own.
     */
    RESTART(true, false),

    /** The actor restarts, and it may stop when its work is done. */
    RESTART_UNTIL_DONE(true, true),

    /** The node stops with a failure status, so that its service manager starts it again. */
    END_NODE(false, false),

    /** An exception ends the node, but the actor may stop when its work is done. */
    END_NODE_UNTIL_DONE(false, true);

    private final boolean restarts;
    private final boolean mayStop;

    OnFailure(boolean restarts, boolean mayStop) {
        this.restarts = restarts;
        this.mayStop = mayStop;
    }

    boolean restarts() {
        return restarts;
    }

    boolean mayStop() {
        return mayStop;
    }
}
