package io.spg99.gateway.backend;

import io.spg99.gateway.session.SessionMemory;
import io.spg99.gateway.session.SharedValues;
import io.spg99.gateway.session.StatementCache;

/** The data that the sessions of one pool share, so that it is stored only once. Confined to the pool's event loop. */
public final class SharedSessionData {

    private final SharedValues values = new SharedValues();
    private final StatementCache statements;
    private final SessionMemory.Budgets budgets;

    /** @param budgets those of the database */
    SharedSessionData(SessionMemory.Budgets budgets) {
        this.budgets = budgets;
        statements = new StatementCache(budgets.optional());
    }

    public SessionMemory newSessionMemory() {
        return new SessionMemory(budgets);
    }

    public SharedValues values() {
        return values;
    }

    public StatementCache statements() {
        return statements;
    }
}
