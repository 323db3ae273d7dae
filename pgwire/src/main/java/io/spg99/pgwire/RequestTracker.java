package io.spg99.pgwire;

import java.util.HashMap;
import java.util.Map;

/**
 * What is under way between one client and its backend: may it contain a commit, which transaction status holds. Where it cannot
 * know, it assumes a commit: a client is then told to check, which is never wrong.
 */
public final class RequestTracker {

    /** Named statements remembered as BEGIN, COMMIT or ROLLBACK. Drivers prepare each once; more is not normal. */
    private static final int MAX_NAMED = 256;

    private final ResponseQueue responses;
    /** Something in flight may commit. */
    private boolean mayCommit;
    /** The backend will be outside a transaction block when it gets to what the client sends next, as far as known. */
    private boolean idleNext = true;

    private boolean terminated;
    /** Names are too many to follow: any Bind may be a COMMIT. */
    private boolean namesLost;

    private final Map<String, TransactionControl> named = new HashMap<>();
    private TransactionControl unnamed = TransactionControl.OTHER;

    public RequestTracker(ResponseQueue responses) {
        this.responses = responses;
    }

    /** A commit may be among what is in flight. */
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
        // An ordinary statement does nothing before its Execute; these four words are taken as done with the Bind.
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
