package io.spg99.pageserver.replay;

import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotFile;

/**
 * What the server of a replay does, which decides the size of its shared memory. PostgreSQL touches its lock tables when
 * it starts, so large ones would be most of the cost of a short replay.
 */
public enum ServerWork {

    /** It is never promoted, and so takes no locks. */
    REDO,

    /** It is promoted, and takes the locks of prepared transactions again. Its statements use a few catalogs. */
    FEW_STATEMENTS,

    /** It also runs scripts or rebuilds indexes, which may use every table. */
    ANY_STATEMENTS;

    /** A writer has as many places, and a replay never has more transactions prepared than its writer had. */
    static final int PREPARED_TRANSACTIONS = 100;

    /** PostgreSQL's minimum. The lock tables have this many entries for each process and prepared transaction. */
    static final int LEAST_LOCKS = 10;

    /** This gives more than 65,000 entries. */
    static final int MOST_LOCKS = 600;

    /** The state of a prepared transaction, in its file or its WAL record, has at least this many bytes for a lock. */
    private static final int BYTES_OF_LOCK = 32;

    /** Less WAL changes too few blocks to gain from more than the smallest buffers. */
    static final long SHORT_REPLAY_BYTES = 1 << 20;

    /** Returns the value for {@code max_locks_per_transaction} and {@code max_pred_locks_per_transaction}. */
    int locks(Manifest before, long walBytes) {
        return switch (this) {
            case REDO -> LEAST_LOCKS;
            case FEW_STATEMENTS -> {
                long mostHeld = (preparedBytes(before) + walBytes) / BYTES_OF_LOCK;
                yield (int) Math.min(MOST_LOCKS, LEAST_LOCKS + mostHeld / PREPARED_TRANSACTIONS);
            }
            case ANY_STATEMENTS -> MOST_LOCKS;
        };
    }

    private static long preparedBytes(Manifest snapshot) {
        return snapshot.files().stream()
                .filter(file -> file.path().startsWith("pg_twophase/"))
                .mapToLong(SnapshotFile::size)
                .sum();
    }

    /** Returns the buffers to ask {@link ReplayBuffers} for. */
    int buffersMb(long walBytes, int usualMb) {
        return this != ANY_STATEMENTS && walBytes < SHORT_REPLAY_BYTES
                ? Math.min(usualMb, ReplayBuffers.LEAST_MB)
                : usualMb;
    }
}
