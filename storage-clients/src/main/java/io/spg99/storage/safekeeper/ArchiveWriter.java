package io.spg99.storage.safekeeper;

import io.spg99.base.thread.Parallel;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Adds WAL to one timeline's {@link WalArchive}. Calls block and run one after the other.
 *
 * <p>It remembers where the archive ended, so a call that stays within a segment needs no listing. That knowledge can
 * be outdated but never wrong: other writers delete a tail only after they have stored the same WAL in another object.
 */
public final class ArchiveWriter {

    /** A writer merges tails so that a segment has no more than these. A reader gets them in one round trip. */
    static final int MOST_TAILS = 8;

    /** Observes each change to the archive. Several threads may call it at once. */
    public interface Listener {

        Listener NONE = new Listener() {};

        /** @param walBytes how much WAL the new object holds; zero for a history file */
        default void stored(long walBytes, long storedBytes) {}

        default void deleted(long storedBytes) {}
    }

    /**
     * The archive has the WAL up to {@code end} and the lineage up to {@code generation}.
     *
     * @param tails of the segment of {@code end}, ordered by their beginning
     */
    private record Known(int generation, Lsn end, List<ArchivedWal> tails) {}

    private final ArchiveObjects objects;
    private final ArchiveLayout layout;
    private final TimelineBase base;
    private final BooleanSupplier compress;
    private final Semaphore segmentUploads;
    private final Listener listener;
    private final LineageChunking chunking;

    /** Held during a call. It guards the fields below. */
    private final Semaphore turn = new Semaphore(1, true);

    /** This is null at first, and after a failure. */
    private @Nullable Known known;

    /** The chunks have all generations below this one. */
    private int chunkedBefore = TimelineBase.CREATION;

    /** The sizes of the known tails that this writer has stored, by key. */
    private final Map<String, Long> tailSizes = new ConcurrentHashMap<>();

    /**
     * @param compress asked for each segment; tails are always compressed
     * @param segmentUploads a segment is in memory only while it has a permit; writers may share them
     */
    public ArchiveWriter(
            WalArchive archive,
            TimelineBase base,
            BooleanSupplier compress,
            Semaphore segmentUploads,
            Listener listener,
            LineageChunking chunking) {
        this.chunking = chunking;
        this.objects = archive.objects();
        this.layout = objects.layout();
        this.base = base;
        this.compress = compress;
        this.segmentUploads = segmentUploads;
        this.listener = listener;
    }

    /**
     * Returns when the archive has the WAL {@code [from, end)} and its lineage. It may have had more already.
     *
     * @param from the start of a segment; a gap before it is not filled. WAL that was deleted is not stored again
     * @param end two Safekeepers have the WAL up to here, so every later generation continues it
     */
    public void store(WalHistory history, Lsn from, Lsn end, WalSupplier wal) throws IOException {
        // A lineage is cut only where the archive has all WAL.
        if (!end.isAfter(base.end()) || !end.isAfter(history.begin())) {
            return;
        }
        // A generation without a byte before the end may still be left out of the lineage.
        WalHistory lineage = history.upTo(end);
        acquire(turn);
        try {
            Known before = known;
            known = null;
            known = advance(before, lineage, from, end, wal);
        } finally {
            if (known == null) {
                tailSizes.clear();
            }
            turn.release();
        }
    }

    private Known advance(@Nullable Known before, WalHistory lineage, Lsn from, Lsn end, WalSupplier wal)
            throws IOException {
        int generation = lineage.last().generation();
        if (before != null && generation <= before.generation() && !end.isAfter(before.end())) {
            return before;
        }
        boolean sameGeneration = before != null && generation == before.generation();
        if (before != null && sameGeneration && segmentOf(before.end()) == segmentOf(end)) {
            return addTail(before, end, wal);
        }
        // Another writer may have stored the segments, and a listing costs much less than an upload.
        ArchiveListing listing;
        Lsn start;
        if (before != null && sameGeneration) {
            // What this listing misses is merely stored again.
            listing = objects.listAtOnce(objects.keyBefore(lineage, before.end()));
            start = Lsn.max(from, before.end());
        } else {
            listing = objects.list();
            start = Lsn.max(from, base.end());
            addHistory(listing, lineage);
        }
        Lsn archived = listing.endFrom(lineage, Lsn.max(start, listing.deletedBefore()));
        if (segmentOf(archived) < segmentOf(end)) {
            addSegments(listing, lineage, segmentOf(archived), segmentOf(end), wal);
            archived = listing.endFrom(lineage, end.segmentStart(layout.segmentSize()));
        }
        return replaceTails(listing, generation, archived, end, wal);
    }

    /** Keeps only the last history file. The chunks have the terms that it lacks. */
    private void addHistory(ArchiveListing listing, WalHistory lineage) throws IOException {
        int generation = lineage.last().generation();
        if (generation > TimelineBase.CREATION && listing.histories().stream().allMatch(other -> other < generation)) {
            int open =
                    lineage.fromGeneration(chunking.startOf(generation)).first().generation();
            if (open > chunkedBefore) {
                listener.stored(0, new LineageChunks(objects).add(listing, lineage.upToGeneration(open)));
                chunkedBefore = open;
            }
            listener.stored(0, objects.putHistory(lineage));
            delete(listing.histories().stream().map(layout::historyKey).toList());
        }
    }

    private void addSegments(ArchiveListing listing, WalHistory lineage, long first, long limit, WalSupplier wal)
            throws IOException {
        List<Long> missing = new ArrayList<>();
        for (long segment = first; segment < limit; segment++) {
            Lsn start = new Lsn(segment * layout.segmentSize());
            Lsn end = start.plus(layout.segmentSize());
            if (listing.at(lineage, start)
                    .filter(stored -> stored.endAlong(lineage).equals(end))
                    .isEmpty()) {
                missing.add(segment);
            }
        }
        Parallel.map(missing, objects.parallelism(), segment -> {
            acquire(segmentUploads);
            try {
                // The name of a segment before the cut is not in the lineage. It is missing only if it was lost.
                Lsn last = new Lsn((segment + 1) * layout.segmentSize() - 1);
                WalHistory named = new LineageChunks(objects).complete(lineage, last, last);
                return put(layout.segment(named, segment, compress.getAsBoolean()), wal);
            } finally {
                segmentUploads.release();
            }
        });
    }

    /** Deletes the covered tails while it stores the WAL after {@code archived}, before which all segments are stored. */
    private Known replaceTails(ArchiveListing listing, int generation, Lsn archived, Lsn end, WalSupplier wal)
            throws IOException {
        List<ArchivedWal> kept = new ArrayList<>();
        List<String> covered = new ArrayList<>();
        for (ArchivedWal tail : listing.tails()) {
            if (segmentOf(tail.from()) < segmentOf(archived) || listing.isCovered(tail)) {
                covered.add(tail.key());
            } else if (tail.from().isBefore(archived)) {
                kept.add(tail);
            }
        }
        Known listed = new Known(generation, archived, kept);
        Parallel.Task<Known> deletion = () -> {
            delete(covered);
            return listed;
        };
        Parallel.Task<Known> addition = () -> end.isAfter(archived) ? addTail(listed, end, wal) : listed;
        Known after = Parallel.map(List.of(deletion, addition), objects.parallelism(), Parallel.Task::call)
                .getLast();
        tailSizes
                .keySet()
                .retainAll(after.tails().stream().map(ArchivedWal::key).toList());
        return after;
    }

    /**
     * When there are too many tails, the new one also takes the WAL of the last ones, as long as these are not longer
     * than it has become. A long tail is therefore rewritten only when about as much WAL has followed it.
     */
    private Known addTail(Known before, Lsn end, WalSupplier wal) throws IOException {
        List<ArchivedWal> tails = new ArrayList<>(before.tails());
        Lsn from = tails.isEmpty() ? end.segmentStart(layout.segmentSize()) : before.end();
        if (tails.size() >= MOST_TAILS) {
            while (tails.size() >= MOST_TAILS
                    || (!tails.isEmpty() && tails.getLast().length() <= end.minus(from))) {
                from = tails.removeLast().from();
            }
        }
        ArchivedWal tail = layout.tail(before.generation(), from, end);
        long size = put(tail, wal);
        tailSizes.put(tail.key(), size);
        delete(before.tails().stream()
                .filter(tail::covers)
                .map(ArchivedWal::key)
                .toList());
        tails.add(tail);
        return new Known(before.generation(), end, tails);
    }

    private long put(ArchivedWal object, WalSupplier wal) throws IOException {
        long size = objects.put(object, wal);
        if (size > 0) {
            listener.stored(object.length(), size);
        }
        return size;
    }

    private void delete(List<String> keys) throws IOException {
        long bytes = 0;
        for (String key : keys) {
            Long size = tailSizes.remove(key);
            bytes += size != null ? size : objects.store().size(key);
        }
        objects.delete(keys);
        listener.deleted(bytes);
    }

    private long segmentOf(Lsn position) {
        return position.segment(layout.segmentSize());
    }

    private void acquire(Semaphore permits) throws InterruptedIOException {
        try {
            permits.acquire();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting to archive WAL: timeline=" + base.timeline());
        }
    }
}
