package io.spg99.compute.capacity;

/**
 * A compute node's memory for PostgreSQL servers, in bytes. It is a hint for other nodes: only the node's
 * {@link MemoryLedger} admits a server.
 *
 * @param size    what the node may give to servers
 * @param used    what its servers are charged
 * @param idle    the part of {@code used} that the node can free by stopping idle databases and standbys
 * @param waiting the number of wakes that wait for room
 */
public record Room(long size, long used, long idle, int waiting) {

    /** Returns up to how much wakes are admitted. The rest is for servers that grow, and for lost writers. */
    public long limit() {
        return limitOf(size);
    }

    /** Returns what wakes can get, if idle databases are stopped for them. */
    public long left() {
        return Math.max(0, limit() - used + idle);
    }

    static long limitOf(long size) {
        return size - size / 10;
    }
}
