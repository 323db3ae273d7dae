package io.spg99.nodes.pageserver;

import io.spg99.storage.snapshot.SnapshotStore;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.TimelineId;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * How many bytes object storage holds of each timeline, as a running sum. A listing takes one request for each
 * thousand objects, so a timeline is listed only when its sum is unknown or may be wrong. Thread-safe.
 */
final class StoredBytes {

    /** @param snapshotEnd of the newest snapshot that the sum includes */
    private record Sum(Lsn snapshotEnd, long bytes) {}

    private final Map<TimelineId, Sum> sums = new ConcurrentHashMap<>();

    /**
     * Returns the sum after a run of redo. Blocks if it must list the timeline. It must if the run began at another
     * snapshot than the last run here ended with, because another Pageserver has then added objects.
     *
     * @param from  the end of the newest snapshot before the run
     * @param to    the same after the run
     * @param added the bytes that the run stored
     */
    long add(TimelineId timeline, SnapshotStore store, Lsn from, Lsn to, long added) throws IOException {
        Sum known = sums.get(timeline);
        long bytes = known != null && known.snapshotEnd().equals(from) ? known.bytes() + added : store.storedBytes();
        sums.put(timeline, new Sum(to, bytes));
        return bytes;
    }

    /** The next run lists the timeline. That also counts what computes have stored and deleted meanwhile. */
    void forget(TimelineId timeline) {
        sums.remove(timeline);
    }
}
