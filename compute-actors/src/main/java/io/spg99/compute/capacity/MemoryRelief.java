package io.spg99.compute.capacity;

/** What a full node can ask of a server. The calls are made with the ledger's lock held, and must not block. */
public interface MemoryRelief {

    /** Asks to stop the server if it is still idle. */
    void sleep();

    /** Only a writer can move. */
    default boolean canMove() {
        return false;
    }

    /**
     * Asks to move the writer to a node that has room. The node repeats this for as long as it wants the move.
     *
     * @param bytes the server's charge
     */
    default void move(long bytes) {}
}
