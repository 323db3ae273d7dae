package io.spg99.compute.capacity;

/** What a full node can ask of a server. The calls are made with the ledger's lock held, and must not block. */
public interface Relief {

    /** Asks to stop the database if it is still idle. */
    void sleep();

    /**
     * Asks to move the writer to a node that has room. The node repeats this for as long as it wants the move.
     *
     * @param bytes the server's charge
     */
    void move(long bytes);
}
