package io.spg99.lifecycle.metrics;

import java.util.Locale;

/**
 * The metrics of a database, in the order in which they are shown. The names are those of the API and of the catalog's
 * columns.
 */
public enum Figure {
    /** The number of the profile: 1 for L1, and so on. */
    PROFILE(Kind.LARGEST),
    AWAKE_SECONDS(Kind.SUM),
    CPU_SECONDS(Kind.SUM),
    /** The CPUs of the profile. */
    CPU_LIMIT(Kind.LARGEST),
    /** The memory of the server's processes, without shared memory. */
    MEMORY_BYTES(Kind.LARGEST),
    /** The memory that the profile allows for these processes. */
    MEMORY_LIMIT_BYTES(Kind.LARGEST),
    /** The client connections to all Gateways. */
    CONNECTIONS(Kind.LARGEST),
    /** The connections from the Gateways to the server. */
    SERVER_CONNECTIONS(Kind.LARGEST),
    SERVER_CONNECTIONS_LIMIT(Kind.LARGEST),
    /** Clients that have waited for a server connection for long. */
    POOL_QUEUE(Kind.LARGEST),
    /** The total time that clients waited for a server connection, including waits for a wake. */
    POOL_WAIT_SECONDS(Kind.SUM),
    TRANSACTIONS(Kind.SUM),
    ROLLBACKS(Kind.SUM),
    /** Hits and misses of PostgreSQL's shared buffers. */
    BUFFER_HITS(Kind.SUM),
    BUFFER_READS(Kind.SUM),
    /** Of the buffer misses, the blocks that were on the local disk, and those that had to be fetched. */
    READ_THROUGH_HITS(Kind.SUM),
    READ_THROUGH_MISSES(Kind.SUM),
    READ_THROUGH_WAIT_SECONDS(Kind.SUM),
    /** The traffic from and to clients. */
    RECEIVED_BYTES(Kind.SUM),
    SENT_BYTES(Kind.SUM),
    /** The size in object storage. */
    STORAGE_BYTES(Kind.LARGEST),
    WAL_BYTES(Kind.SUM),
    /** The time until two Safekeepers had a commit, as PostgreSQL last measured it. */
    COMMIT_WAIT_SECONDS(Kind.LARGEST);

    /** How the values of two steps are combined into one. */
    public enum Kind {
        SUM,
        LARGEST
    }

    private final Kind kind;
    private final String word = name().toLowerCase(Locale.ROOT);

    Figure(Kind kind) {
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }

    public String word() {
        return word;
    }

    double join(double one, double other) {
        return kind == Kind.SUM ? one + other : Math.max(one, other);
    }
}
