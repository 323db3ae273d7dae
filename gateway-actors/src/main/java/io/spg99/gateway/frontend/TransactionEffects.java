package io.spg99.gateway.frontend;

import io.spg99.pgwire.SqlEffects;

/** What the statements of a client's transaction may leave behind in a server connection, judged by their text. */
final class TransactionEffects {

    /** The bits of {@link SqlEffects} of the current transaction. */
    private int bits;

    /** Whether the current transaction may have any of these {@link SqlEffects}. */
    boolean any(int effects) {
        return (bits & effects) != 0;
    }

    void add(int effects) {
        bits |= effects;
    }

    void transactionEnded() {
        bits = 0;
    }
}
