package io.spg99.compute.capacity;

/**
 * The memory of a server's profile, in bytes.
 *
 * @param whole  the most that the server may use
 * @param shared its {@code shared_buffers}, which it can fill at any time
 */
public record MemoryNeed(long whole, long shared) {

    /** The processes of a server without clients use about this much beside {@code shared_buffers}. */
    private static final long PROCESSES = 16L << 20;

    /** Returns the charge that a server probably has once it is measured. */
    long least() {
        return shared + PROCESSES;
    }

    /** Returns the charge for the first seconds, in which a server's first clients make it grow. */
    long atStart() {
        return Math.max(whole / 4, least());
    }
}
