package io.spg99.server.adoption;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.thread.Blocking;
import io.spg99.base.time.DeletionTime;
import io.spg99.control.cluster.UnknownTimelines.Leftovers;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.system.SystemTimeline;
import io.spg99.server.system.TimelineDeletion;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.testrules.MutableClock;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A Pageserver says that nothing is left of a purged timeline only if none of its uploads can bring data back. */
class TimelineLeftoversTest {

    private static final TimelineId PLATFORM = new TimelineId("a".repeat(32));
    private static final TimelineId ERASED = new TimelineId("b".repeat(32));
    private static final TimelineId OTHER = new TimelineId("c".repeat(32));
    private static final String PREFIX = "timelines/" + ERASED + "/";
    private static final String SLOW = PREFIX + "tail/slow";
    private static final String INTERRUPTED = PREFIX + "layers/interrupted";
    private static final byte[] ROW = {1};

    private final MutableClock clock = new MutableClock();
    private final CompletableFuture<Boolean> sent = new CompletableFuture<>();
    private final CompletableFuture<Boolean> arrives = new CompletableFuture<>();
    private final ObjectStore bucket;
    private final UploadFence uploads;
    private final TimelineLeftovers leftovers;
    private final Path file;

    TimelineLeftoversTest(@TempDir Path directory) throws IOException {
        file = Files.write(directory.resolve("layer"), ROW);
        bucket = new LocalObjectStore(directory.resolve("objects"));
        uploads = new UploadFence(new Network(), clock);
        TimelineDeletion deletion = new TimelineDeletion(
                new SystemTimeline(bucket, PLATFORM, 0),
                new HistoryCollector(uploads, Duration.ZERO, clock, () -> true),
                () -> DeletionTime.of(clock.instant()));
        leftovers = new TimelineLeftovers(uploads, new Pins(bucket), deletion);
        deletion.delete(ERASED);
    }

    private final class Network extends ForwardingObjectStore {

        Network() {
            super(bucket);
        }

        @Override
        public boolean putIfAbsent(String key, byte[] content) throws IOException {
            if (key.equals(INTERRUPTED)) {
                throw new InterruptedIOException();
            }
            if (key.equals(SLOW)) {
                sent.complete(true);
                Blocking.await(arrives);
            }
            return super.putIfAbsent(key, content);
        }
    }

    @Test
    void aRunningUploadIsAwaited_andItsObjectIsDeleted() throws Exception {
        Future<Boolean> upload = Blocking.run(Thread::startVirtualThread, () -> uploads.putIfAbsent(SLOW, ROW));
        sent.get(HANG_SECONDS, SECONDS);

        assertEquals(1, leftovers.of(ERASED).unfinished());

        arrives.complete(true);
        assertTrue(upload.get(HANG_SECONDS, SECONDS));
        assertGone();
    }

    @Test
    void anInterruptedUploadIsAwaitedAsLongAsTheBucketMayCompleteIt() throws IOException {
        assertThrows(IOException.class, () -> uploads.putIfAbsent(INTERRUPTED, ROW));

        assertEquals(1, leftovers.of(ERASED).unfinished());

        bucket.putIfAbsent(INTERRUPTED, ROW);
        clock.advance(UploadFence.LATE_COMPLETION);
        assertGone();
    }

    @Test
    void afterTheAnswer_noWriterStoresDataOfThatTimeline() throws IOException {
        assertGone();

        assertThrows(IOException.class, () -> uploads.putIfAbsent(PREFIX + "tail/late", ROW));
        assertThrows(IOException.class, () -> uploads.putIfAbsent(PREFIX + "layers/late", file));
        assertThrows(IOException.class, () -> uploads.replace(PREFIX + "layers/late", file));

        assertEquals(List.of(), bucket.list(PREFIX));
        assertGone();
        assertTrue(uploads.putIfAbsent("timelines/" + OTHER + "/tail/1", ROW));
    }

    @Test
    void aLayerThatAnotherDatabaseUsesCanStillBeMarkedAndRepaired() throws IOException {
        String layer = PREFIX + "layers/shared";
        assertTrue(uploads.close(ERASED));
        new Pins(uploads).restore(OTHER, ERASED, Set.of(layer));

        uploads.putIfAbsent(layer + ".damaged", new byte[0]);
        uploads.replace(layer, file);

        assertEquals(List.of(layer, layer + ".damaged"), bucket.list(PREFIX + "layers/"));
    }

    private void assertGone() throws IOException {
        assertEquals(Leftovers.NONE, leftovers.of(ERASED));
        assertEquals(List.of(), bucket.list(PREFIX));
    }
}
