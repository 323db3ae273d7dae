package io.spg99.storage.safekeeper;

import io.spg99.base.thread.IoSupplier;
import io.spg99.base.thread.Parallel;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.ArchivedWal.Kind;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** One pass over a range of a timeline's WAL. As a sink, it takes WAL from other sources in between. */
final class ArchiveReader implements WalSink {

    /** A sink gets at most this many bytes at once. */
    private static final int CHUNK = 1 << 20;

    /** A raw segment is read in parts of this size, several at once. A compressed one can only be read whole. */
    private static final int RAW_PART = 4 << 20;

    /** Parts are added to a round of requests until they have this much WAL. */
    private static final int ROUND_BYTES = 32 << 20;

    private static final int ROUND_PARTS = 16;

    /** How often in a row a listed object may be gone. A writer replaces tails only every few seconds. */
    static final int ATTEMPTS = 20;

    private record Part(ArchivedWal wal, Lsn from, Lsn to) {}

    private final ArchiveObjects objects;
    private final WalHistory history;
    private final Lsn to;
    private final WalSink sink;
    private Lsn next;

    ArchiveReader(ArchiveObjects objects, WalHistory history, Lsn from, Lsn to, WalSink sink) {
        this.objects = objects;
        this.history = history.upTo(to);
        this.next = from;
        this.to = to;
        this.sink = sink;
    }

    /** The first position that the sink has not got. */
    Lsn next() {
        return next;
    }

    boolean isDone() {
        return !next.isBefore(to);
    }

    @Override
    public void accept(Lsn at, ByteBuffer bytes) throws IOException {
        int length = bytes.remaining();
        sink.accept(at, bytes);
        next = at.plus(length);
    }

    /** Passes on what the range has of the timeline's first WAL. */
    void readFirstWal(TimelineBase base) throws IOException {
        Lsn end = Lsn.min(to, base.end());
        if (!next.isBefore(base.start()) && next.isBefore(end)) {
            WalSupplier.of(base.start(), base.firstWal()).read(next, end, this);
        }
    }

    /** Reads from the archive up to the end of the range, or to the first gap. */
    void readArchived() throws IOException {
        if (isDone()) {
            return;
        }
        readListed(objects.listQuickly(objects.keyBefore(history, next)));
        int attempts = 0;
        while (!isDone()) {
            Lsn from = next;
            ArchiveListing listing = objects.list(objects.keyBefore(history, from));
            if (listing.at(history, from).isEmpty()) {
                return;
            }
            readListed(listing);
            attempts = next.equals(from) ? attempts + 1 : 0;
            if (attempts == ATTEMPTS) {
                throw new IOException("listed WAL cannot be opened: timeline="
                        + objects.layout().timeline() + " position=" + from);
            }
        }
    }

    /** Reads until the listing has no more, or one of its objects is gone. */
    private void readListed(ArchiveListing listing) throws IOException {
        for (List<Part> parts = nextParts(listing); !parts.isEmpty(); parts = nextParts(listing)) {
            for (IoSupplier<Optional<byte[]>> result : Parallel.map(parts, objects.parallelism(), this::readAhead)) {
                Optional<byte[]> part = result.get();
                if (part.isEmpty()) {
                    return;
                }
                byte[] bytes = part.get();
                for (int offset = 0; offset < bytes.length; offset += CHUNK) {
                    accept(next, ByteBuffer.wrap(bytes).slice(offset, Math.min(CHUNK, bytes.length - offset)));
                }
            }
        }
    }

    private List<Part> nextParts(ArchiveListing listing) {
        List<Part> parts = new ArrayList<>();
        Lsn at = next;
        while (at.isBefore(to) && parts.size() < ROUND_PARTS && at.minus(next) < ROUND_BYTES) {
            Optional<ArchivedWal> wal = listing.at(history, at);
            if (wal.isEmpty()) {
                break;
            }
            Lsn end = Lsn.min(to, wal.get().endAlong(history));
            if (wal.get().kind() == Kind.RAW_SEGMENT) {
                end = Lsn.min(end, at.plus(RAW_PART));
            }
            parts.add(new Part(wal.get(), at, end));
            at = end;
        }
        return parts;
    }

    /** Damage is reported when its turn comes, because the sink may need only the WAL before it. */
    private IoSupplier<Optional<byte[]>> readAhead(Part part) throws IOException {
        try {
            Optional<byte[]> bytes = readIfPresent(part);
            return () -> bytes;
        } catch (DamagedWalException e) {
            return () -> {
                throw e;
            };
        }
    }

    private Optional<byte[]> readIfPresent(Part part) throws IOException {
        try {
            return Optional.of(objects.read(part.wal(), part.from(), part.to()));
        } catch (FileNotFoundException e) {
            // A longer tail or its segment has replaced it, or it has left the history. The next listing shows which.
            return Optional.empty();
        }
    }
}
