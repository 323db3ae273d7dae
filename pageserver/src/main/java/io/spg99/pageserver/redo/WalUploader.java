package io.spg99.pageserver.redo;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.history.WalContents;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.replication.ReplicationException;
import io.spg99.storage.safekeeper.ArchiveWriter;
import io.spg99.storage.safekeeper.DamagedWalException;
import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.storage.safekeeper.MissingWalException;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.safekeeper.WalFetch;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.storage.safekeeper.WalSupplier;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Copies a timeline's WAL from the Safekeepers to object storage. Blocks. Thread-safe: calls for one timeline run one
 * after the other, so the second finds what the first has stored.
 */
public final class WalUploader {

    /**
     * The most segments that all timelines upload at once. This limits the memory and the CPU that a bulk load takes.
     * Tails do not wait for it.
     */
    private static final int SEGMENTS_AT_ONCE = 8;

    /** A timeline that is dropped from memory costs a listing at its next call. */
    private static final int MOST_TIMELINES = 10_000;

    private final ObjectStore objects;
    private final TlsIdentity identity;
    private final LineageChunking chunking;
    private final Semaphore segmentUploads = new Semaphore(SEGMENTS_AT_ONCE, true);
    private final Counter inputBytes;
    private final Counter storedBytes;
    private final Counter failures;
    private final Timer calls;

    /** The least recently used timeline comes first. Guarded by this. */
    private final SequencedMap<TimelineId, Timeline> timelines = new LinkedHashMap<>(16, 0.75f, true);

    public WalUploader(ObjectStore objects, TlsIdentity identity, MeterRegistry meters, LineageChunking chunking) {
        this.chunking = chunking;
        this.objects = objects;
        this.identity = identity;
        this.inputBytes = Counter.builder("spg99.wal.archive.input.bytes")
                .description("WAL that this node has archived, before compression")
                .register(meters);
        this.storedBytes = Counter.builder("spg99.wal.archive.stored.bytes")
                .description("Size of the objects that this node has added to WAL archives")
                .register(meters);
        this.failures = Counter.builder("spg99.wal.archive.failures")
                .description("Attempts to archive WAL that failed")
                .register(meters);
        this.calls = Timer.builder("spg99.wal.archive")
                .description("Time to bring the WAL archive of one database up to date")
                .register(meters);
    }

    /**
     * Returns when object storage has unbroken WAL up to {@code end}, and its lineage. Repeating it is harmless.
     *
     * @param end two Safekeepers have the WAL up to here; it may be inside a record
     */
    public void archive(TimelineBase base, WalHistory history, Lsn end, List<WalSource> sources) throws IOException {
        archive(base, history, end, sources, supplier(base, history, sources));
    }

    /**
     * Archives the WAL up to {@code end}, and returns its part after {@code from}, which it fetches only once.
     *
     * @return empty if that part is too long, or cannot be read
     */
    public Optional<byte[]> archiveAndRead(
            TimelineBase base, WalHistory history, Lsn from, Lsn end, List<WalSource> sources) throws IOException {
        WalSupplier remote = supplier(base, history, sources);
        Optional<byte[]> read = read(remote, from, end);
        WalSupplier local = read.map(bytes -> WalSupplier.of(from, bytes)).orElse(remote);
        archive(base, history, end, sources, (at, to, sink) -> (at.isBefore(from) ? remote : local).read(at, to, sink));
        return read;
    }

    private static Optional<byte[]> read(WalSupplier wal, Lsn from, Lsn end) throws IOException {
        if (!from.isBefore(end) || end.minus(from) > WalContents.MOST_BYTES) {
            return Optional.empty();
        }
        ByteBuffer bytes = ByteBuffer.allocate((int) end.minus(from));
        try {
            wal.read(from, end, (at, part) -> bytes.put(part));
            return Optional.of(bytes.array());
        } catch (ReplicationException | MissingWalException | DamagedWalException e) {
            // The archive may need less of it, and reports the failure otherwise.
            return Optional.empty();
        }
    }

    private WalSupplier supplier(TimelineBase base, WalHistory history, List<WalSource> sources) {
        WalArchive archive = archiveOf(base);
        return (from, to, sink) -> archive.fetch(fetch(base.timeline()), sources, history, from, to, sink);
    }

    private void archive(TimelineBase base, WalHistory history, Lsn end, List<WalSource> sources, WalSupplier wal)
            throws IOException {
        WalArchive archive = archiveOf(base);
        timeline(base).last = Optional.of(new Call(history, end, sources));
        try {
            archive(base, history, base.start(), end, wal);
        } catch (ReplicationException | MissingWalException | DamagedWalException e) {
            // An object that was lost before the newest snapshot cannot be fetched again, and must not stop later WAL.
            Lsn needed = new SnapshotStore(objects, base.timeline())
                    .newest()
                    .map(Manifest::walStart)
                    .orElse(Lsn.ZERO);
            if (!archive.end(base).end().isBefore(needed)) {
                throw e;
            }
            archive(base, history, needed, end, wal);
        }
    }

    private WalFetch fetch(TimelineId id) {
        return new WalFetch(id, identity, "archiver");
    }

    /** The lineage of a timeline, and the WAL that its Safekeepers still have. */
    public record Served(WalHistory history, WalSupplier wal) {}

    /** Returns where the last call for this timeline got its WAL. It is empty if this node has had none. */
    public Optional<Served> served(TimelineId id) {
        return lastArchived(id)
                .map(call -> new Served(
                        call.history(),
                        (from, to, sink) -> fetch(id).fetch(call.sources(), call.history(), from, to, sink)));
    }

    /** The arguments of a call of {@link #archive(TimelineBase, WalHistory, Lsn, List)}. */
    public record Call(WalHistory history, Lsn end, List<WalSource> sources) {}

    /** Returns the last call for this timeline. It is empty if this node has had none. */
    public synchronized Optional<Call> lastArchived(TimelineId id) {
        return Optional.ofNullable(timelines.get(id)).flatMap(timeline -> timeline.last);
    }

    /** Archives WAL that the caller has, from the start of a segment on. */
    void archive(TimelineBase base, WalHistory history, Lsn from, Lsn end, WalSupplier wal) throws IOException {
        Timer.Sample sample = Timer.start();
        try {
            timeline(base).writer.store(history, from, end, wal);
        } catch (IOException | RuntimeException e) {
            failures.increment();
            throw e;
        }
        sample.stop(calls);
    }

    /** Returns by how many bytes this uploader has made the timeline's archive grow since the last such call. */
    synchronized long takeGrowth(TimelineId id) {
        Timeline timeline = timelines.get(id);
        return timeline == null ? 0 : timeline.growth.getAndSet(0);
    }

    /** Drops what is known of a timeline whose objects are deleted. */
    public synchronized void forget(TimelineId id) {
        timelines.remove(id);
    }

    private synchronized Timeline timeline(TimelineBase base) {
        Timeline timeline = timelines.computeIfAbsent(base.timeline(), id -> new Timeline(base));
        if (timelines.size() > MOST_TIMELINES) {
            timelines.pollFirstEntry();
        }
        return timeline;
    }

    private WalArchive archiveOf(TimelineBase base) {
        return new WalArchive(objects, base.timeline(), base.segmentSize());
    }

    private final class Timeline implements ArchiveWriter.Listener {

        private final AtomicLong growth = new AtomicLong();
        private final ArchiveWriter writer;
        private volatile Optional<Call> last = Optional.empty();

        Timeline(TimelineBase base) {
            writer = new ArchiveWriter(archiveOf(base), base, () -> true, segmentUploads, this, chunking);
        }

        @Override
        public void stored(long walBytes, long bytes) {
            inputBytes.increment((double) walBytes);
            storedBytes.increment((double) bytes);
            growth.addAndGet(bytes);
        }

        @Override
        public void deleted(long bytes) {
            growth.addAndGet(-bytes);
        }
    }
}
