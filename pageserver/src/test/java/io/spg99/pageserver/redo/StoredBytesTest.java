package io.spg99.pageserver.redo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.retention.SnapshotRetention;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StoredBytesTest {

    private static final TimelineId TIMELINE = new TimelineId("0123456789abcdef0123456789abcdef");
    private static final long HOUR = Duration.ofHours(1).toMillis();

    private Lsn end = new Lsn(0x1000000);

    private void publish(SnapshotStore store, long madeAtMillis) throws IOException {
        end = end.plus(1000);
        store.publishFirst(new Manifest(
                TIMELINE, 7, 4 << 20, "image", 2, end, end, madeAtMillis, List.of(), List.of(), List.of()));
    }

    @ParameterizedTest
    @CsvSource({"1, 6", "200, 2"})
    void theLongerTheHistoryIs_theRarerItIsListed_andTheSumStaysExact(int hours, int listings, @TempDir Path directory)
            throws IOException {
        ObjectStore bucket = new LocalObjectStore(directory);
        AtomicInteger listed = new AtomicInteger();
        ObjectStore counting = new ForwardingObjectStore(bucket) {
            @Override
            public long size(String prefix) throws IOException {
                listed.incrementAndGet();
                return super.size(prefix);
            }
        };
        SnapshotStore direct = new SnapshotStore(bucket, TIMELINE);
        for (int hour = 1; hour <= hours; hour++) {
            publish(direct, hour * HOUR);
        }
        StoredBytes sums = new StoredBytes();
        SnapshotRetention retention = new SnapshotRetention(Duration.ofMillis(1), 1);

        for (int round = 1; round <= 6; round++) {
            long now = hours * HOUR + round * 10L;
            Lsn from = end;
            SnapshotStore run = new SnapshotStore(counting, TIMELINE);
            for (int age = 3; age >= 0; age--) {
                publish(run, now - age);
            }
            assertEquals(direct.storedBytes(), sums.add(TIMELINE, run, from, end, run.addedBytes()));
            assertFalse(sums.thin(TIMELINE, counting, store -> retention.thin(store, now))
                    .deleted()
                    .isEmpty());
        }

        assertEquals(listings, listed.get());
    }
}
