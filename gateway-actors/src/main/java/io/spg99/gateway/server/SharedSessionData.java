package io.spg99.gateway.server;

import io.spg99.gateway.session.SharedValues;
import io.spg99.gateway.session.StatementCache;

/** What the sessions of one pool keep once for all of them. Confined to the pool's event loop. */
final class SharedSessionData {

    private final SharedValues values = new SharedValues();
    private final StatementCache statements;
    private boolean sequencesRead;

    /** @param statementBytes the limit for the texts of shared prepared statements */
    SharedSessionData(long statementBytes) {
        statements = new StatementCache(statementBytes);
    }

    SharedValues values() {
        return values;
    }

    StatementCache statements() {
        return statements;
    }

    /**
     * Whether any session has called currval or lastval. From then on a server connection must discard its sequence
     * values before another session uses it. Backends that report their session do that by themselves.
     */
    boolean sequencesRead() {
        return sequencesRead;
    }

    void markSequencesRead() {
        sequencesRead = true;
    }
}
