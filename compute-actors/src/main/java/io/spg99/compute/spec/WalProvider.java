package io.spg99.compute.spec;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.retention.WalHold;
import io.spg99.storage.safekeeper.WalSource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Port: fetches the WAL from which a generation starts, and streams that of a running writer. */
public interface WalProvider {

    /**
     * Fills {@code pgWal}, an existing empty directory, with the segment files of {@code recovery.history()} from
     * {@code start} to {@code recovery.end()}, each named after the generation that
     * {@link io.spg99.postgres.wal.WalHistory#generationOfSegment} says. What precedes the start in the first segment, and follows
     * the end in the last one, does not matter. Blocks; is interrupted when the generation is stopped.
     */
    void fetch(GenerationSpec spec, Recovery recovery, Lsn start, Path pgWal) throws IOException;

    /** Returns the lineage of {@code recovery}, with the terms from {@code start} on if it lacks them. Blocks. */
    default WalHistory lineageFrom(GenerationSpec spec, Recovery recovery, Lsn start) throws IOException {
        return recovery.history();
    }

    /** Keeps WAL for the timeline's slots. It is empty if this provider never deletes WAL. */
    default Optional<WalHold> slotHold(GenerationSpec spec) {
        return Optional.empty();
    }

    /** A stream of WAL that runs on its own threads. Any thread may call its methods. */
    interface Following {

        /** Returns the end of the WAL that is in {@code pg_wal}. */
        Lsn received();

        /**
         * Returns why the stream has ended for good, because its WAL cannot be written. It is empty while the stream
         * works.
         */
        Optional<String> failure();

        /** Says how far the quorum has the WAL now, and which Safekeepers serve it. Does not block. */
        default void expect(Lsn end, List<WalSource> sources) {}

        /** Runs {@code listener} on the stream's thread whenever {@link #received} has grown. */
        default void onReceived(Runnable listener) {}

        /**
         * Ends the stream. Nothing is written after this returns. Blocks for some milliseconds, and may be called
         * again.
         */
        Lsn stop();
    }

    /**
     * Streams the WAL after {@code recovery.end()} into the segment files of {@code pgWal}, until it is stopped. That
     * is the WAL of generation {@code recovery.parent()} that the quorum has. A request that the Safekeepers do not
     * serve is repeated.
     *
     * @throws UnsupportedOperationException if there is no writer to follow
     */
    default Following follow(GenerationSpec spec, Recovery recovery, Path pgWal) {
        throw new UnsupportedOperationException("this WAL cannot be followed");
    }
}
