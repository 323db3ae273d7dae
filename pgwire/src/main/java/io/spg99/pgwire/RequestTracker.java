package io.spg99.pgwire;

import java.util.HashMap;
import java.util.Map;

/**
 * Tracks the requests that are in flight between one client and its backend: whether they may include a commit, and the
 * transaction status. In doubt it assumes a commit, because telling a client to check is never wrong.
 */
public final class RequestTracker {

    /** The most named statements that are remembered as BEGIN, COMMIT or ROLLBACK. Drivers prepare each only once. */
    private static final int MAX_NAMED = 256;

    private final ResponseQueue responses;
    /** Something in flight may commit. */
    private boolean mayCommit;
    /**
     * Whether the backend will be outside a transaction block at the client's next request, as far as that is known.
     */
    private boolean idleNext = true;

    private boolean terminated;
    /** There are too many names to track, so any Bind may be a COMMIT. */
    private boolean namesLost;

    private final Map<String, TransactionControl> named = new HashMap<>();
    private TransactionControl unnamed = TransactionControl.OTHER;

    public RequestTracker(ResponseQueue responses) {
        this.responses = responses;
    }

    /** Whether the requests in flight may include a commit. */
    public boolean mayCommit() {
        return mayCommit && responses.inFlight();
    }

    /** The client has sent Terminate. */
    public boolean terminated() {
        return terminated;
    }

    public void query(TransactionControl statement) {
        apply(statement);
    }

    public void functionCall() {
        apply(TransactionControl.OTHER);
    }

    public void parse(String name, TransactionControl statement) {
        if (name.isEmpty()) {
            unnamed = statement;
        } else if (statement == TransactionControl.OTHER) {
            named.remove(name);
        } else if (named.size() < MAX_NAMED) {
            named.put(name, statement);
        } else {
            namesLost = true;
        }
    }

    public void bind(String name) {
        TransactionControl statement = name.isEmpty() ? unnamed : named.getOrDefault(name, TransactionControl.OTHER);
        // An ordinary statement does nothing before its Execute, but transaction control counts from its Bind.
        if (statement != TransactionControl.OTHER) {
            apply(statement);
        } else if (namesLost) {
            apply(TransactionControl.COMMIT);
        }
    }

    public void execute() {
        mayCommit |= idleNext;
    }

    public void terminate() {
        terminated = true;
    }

    /** The backend has answered a request in full. */
    void ready(byte status) {
        boolean idle = status == Protocol.STATUS_IDLE;
        if (responses.inFlight()) {
            // Further requests of a pipeline may run outside a transaction that failed to begin.
            mayCommit |= idle;
        } else {
            mayCommit = false;
            idleNext = idle;
        }
    }

    private void apply(TransactionControl statement) {
        switch (statement) {
            case BEGIN -> idleNext = false;
            case COMMIT -> {
                mayCommit = true;
                idleNext = true;
            }
            case ROLLBACK -> idleNext = true;
            case OTHER -> mayCommit |= idleNext;
        }
    }
}
