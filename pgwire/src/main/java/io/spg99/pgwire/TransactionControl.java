package io.spg99.pgwire;

/** What the text of a request means for the transaction around it, as far as its first words tell. */
public enum TransactionControl {
    BEGIN,
    /**
     * The request commits, or may commit: COMMIT, END, PREPARE TRANSACTION, or several statements that leave a
     * transaction.
     */
    COMMIT,
    ROLLBACK,
    OTHER
}
