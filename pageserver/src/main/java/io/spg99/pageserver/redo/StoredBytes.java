package io.spg99.pageserver.redo;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.retention.SnapshotRetention;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * How many bytes object storage holds of each timeline, as a running sum. A listing takes one request for each
 * thousand objects, so a timeline is listed only when its sum is unknown or may be wrong. Thread-safe.
 */
final class StoredBytes {

    /** A sum stays valid for one more thinning per this many layers and manifests, so a costly listing is rare. */
    private static final int OBJECTS_PER_THINNING = 200;

    /** With the default grace period, a sum is corrected every six hours. */
    private static final int MOST_THINNINGS = 36;

    /**
     * @param snapshotEnd of the newest snapshot that the sum includes
     * @param thinnings   since the timeline was listed
     */
    private record Sum(Lsn snapshotEnd, long bytes, int thinnings) {}

    @FunctionalInterface
    interface Thinning {
        SnapshotRetention.Collected run(SnapshotStore store) throws IOException;
    }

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
        Sum known = sums.computeIfPresent(
                timeline,
                (id, sum) -> sum.snapshotEnd().equals(from) ? new Sum(to, sum.bytes() + added, sum.thinnings()) : null);
        if (known != null) {
            return known.bytes();
        }
        long bytes = store.storedBytes();
        sums.put(timeline, new Sum(to, bytes, 0));
        return bytes;
    }

    /** Runs a thinning, and subtracts what it deletes. The sum is dropped after a timeline's last thinning. Blocks. */
    SnapshotRetention.Collected thin(TimelineId timeline, ObjectStore objects, Thinning thinning) throws IOException {
        // A sum that is listed meanwhile may already lack some of the deleted objects.
        boolean wasKnown = sums.containsKey(timeline);
        DeletionMeter meter = new DeletionMeter(objects);
        try {
            SnapshotRetention.Collected collected = thinning.run(new SnapshotStore(meter, timeline));
            int allowed = wasKnown && collected.more()
                    ? Math.min(MOST_THINNINGS, meter.remaining() / OBJECTS_PER_THINNING)
                    : 0;
            sums.computeIfPresent(
                    timeline,
                    (id, sum) -> sum.thinnings() < allowed && meter.deletedBytes() <= sum.bytes()
                            ? new Sum(sum.snapshotEnd(), sum.bytes() - meter.deletedBytes(), sum.thinnings() + 1)
                            : null);
            return collected;
        } catch (IOException | RuntimeException e) {
            forget(timeline);
            throw e;
        }
    }

    /** The next run lists the timeline. That also counts what computes have stored and deleted meanwhile. */
    void forget(TimelineId timeline) {
        sums.remove(timeline);
    }
}
