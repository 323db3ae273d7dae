package io.spg99.storage.safekeeper;

import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.replication.ReplicationException;
import io.spg99.storage.thread.Parallel;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.TimelineId;
import io.spg99.storage.wal.WalHistory;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A timeline's WAL in object storage, below {@code timelines/<id>/wal/} under PostgreSQL's own names: complete segments, and
 * history files, as {@code restore_command} asks for them. A segment in which a generation begins is there under the name of
 * the last one that begins in it, as its head is a copy. What Safekeepers have removed (W6) is read here.
 */
public final class WalArchive {

    private static final Logger LOG = LoggerFactory.getLogger(WalArchive.class);

    /** A sink gets at most this many bytes at once. */
    private static final int CHUNK = 1 << 20;

    /** The archive is read in parts of this size, several at once: two segments of 16 MB in one round trip. */
    private static final int PART = 4 << 20;

    private static final int PARALLEL_PARTS = 8;

    private final ObjectStore objects;
    private final TimelineId timeline;
    private final int segmentSize;

    public WalArchive(ObjectStore objects, TimelineId timeline, int segmentSize) {
        this.objects = objects;
        this.timeline = timeline;
        this.segmentSize = segmentSize;
    }

    /** What all names begin with. */
    public String prefix() {
        return "timelines/" + timeline + "/wal/";
    }

    /** Name of an archived segment of {@code history}. */
    public String key(WalHistory history, long segment) {
        return prefix() + WalSegmentName.of(history.generationOfSegment(segment, segmentSize), segment, segmentSize);
    }

    /**
     * Reads {@code [from, to)} along {@code history} from Safekeepers, and from here what none of them has any more. Blocks.
     *
     * @throws ReplicationException if something is in neither
     */
    public void fetch(WalFetch fetch, List<WalSource> sources, WalHistory history, Lsn from, Lsn to, WalSink sink)
            throws IOException {
        Position position = new Position(from, sink);
        while (position.next.isBefore(to)) {
            try {
                fetch.fetch(sources, history, position.next, to, position);
            } catch (ReplicationException e) {
                Lsn missing = position.next;
                while (position.next.isBefore(to) && read(history, to, position)) {
                    // As long as there is more: Safekeepers have what comes after.
                }
                if (position.next.equals(missing)) {
                    throw e;
                }
                LOG.info("timeline={} WAL {}..{} comes from the archive", timeline, missing, position.next);
            }
        }
    }

    /** Reads the next parts. Returns false if the archive ends among them. */
    private boolean read(WalHistory history, Lsn to, Position position) throws IOException {
        List<ObjectRange> parts = new ArrayList<>();
        Lsn at = position.next;
        while (at.isBefore(to) && parts.size() < PARALLEL_PARTS) {
            Lsn end = Lsn.min(to, at.segmentStart(segmentSize).plus(segmentSize));
            int length = (int) Math.min(PART, end.minus(at));
            parts.add(new ObjectRange(key(history, at.segment(segmentSize)), at.offset(segmentSize), length));
            at = at.plus(length);
        }
        for (Optional<byte[]> part : Parallel.map(parts, PARALLEL_PARTS, this::readIfArchived)) {
            if (part.isEmpty()) {
                return false;
            }
            byte[] bytes = part.get();
            for (int offset = 0; offset < bytes.length; offset += CHUNK) {
                position.accept(
                        position.next, ByteBuffer.wrap(bytes).slice(offset, Math.min(CHUNK, bytes.length - offset)));
            }
        }
        return true;
    }

    private Optional<byte[]> readIfArchived(ObjectRange part) throws IOException {
        try {
            return Optional.of(objects.read(part.key(), part.offset(), part.length()));
        } catch (FileNotFoundException | EOFException e) {
            LOG.debug("not in the archive: object={}", part.key(), e);
            return Optional.empty();
        }
    }

    private static final class Position implements WalSink {
        private Lsn next;
        private final WalSink sink;

        Position(Lsn next, WalSink sink) {
            this.next = next;
            this.sink = sink;
        }

        @Override
        public void accept(Lsn at, ByteBuffer bytes) throws IOException {
            int length = bytes.remaining();
            sink.accept(at, bytes);
            next = at.plus(length);
        }
    }
}
