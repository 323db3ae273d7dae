package io.spg99.operations.health;

import io.spg99.storage.object.RequestObserver;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;

/** Counts how the node's real requests to the bucket end, for the {@link ObjectStorageWatch}. */
public final class RequestOutcomes implements RequestObserver {

    /** The totals since the node started. Reads and writes are those that succeeded. */
    record Counts(long reads, long writes, long failedReads, long failedWrites) {

        static final Counts NONE = new Counts(0, 0, 0, 0);

        long successes() {
            return reads + writes;
        }

        long failures() {
            return failedReads + failedWrites;
        }
    }

    private final LongAdder reads = new LongAdder();
    private final LongAdder writes = new LongAdder();
    private final LongAdder failedReads = new LongAdder();
    private final LongAdder failedWrites = new LongAdder();

    /** "Not found" proves nothing for a read, because a missing bucket gives the same status as a missing object. */
    @Override
    public void ended(Operation operation, Outcome outcome, long bytes, Duration latency) {
        boolean isWrite = operation == Operation.PUT || operation == Operation.DELETE;
        if (outcome == Outcome.OK) {
            (isWrite ? writes : reads).increment();
        } else if (outcome == Outcome.ERROR || (outcome == Outcome.NOT_FOUND && operation == Operation.PUT)) {
            (isWrite ? failedWrites : failedReads).increment();
        }
    }

    /** Counts a read whose caller has checked that only the object is missing, and not the bucket. */
    public void confirmRead() {
        reads.increment();
    }

    Counts counts() {
        return new Counts(reads.sum(), writes.sum(), failedReads.sum(), failedWrites.sum());
    }
}
