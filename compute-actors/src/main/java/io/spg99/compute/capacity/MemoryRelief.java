package io.spg99.compute.capacity;

import java.util.Optional;

/** What a node that is full or short of CPU time can ask of a server. The calls are made with the ledger's lock held, and must not block. */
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
     * @param target the node that has CPU time for it; empty if this one lacks memory
     */
    default void move(long bytes, Optional<String> target) {}

    /** Describes a writer that needs this much memory. */
    default Optional<MovableWriter> describe(long bytes) {
        return Optional.empty();
    }
}
