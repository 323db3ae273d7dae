package io.spg99.storage.safekeeper;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.replication.ReplicationException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A timeline's WAL in object storage, below {@code timelines/<id>/}:
 *
 * <ul>
 *   <li>{@code wal/} has complete segments, raw or compressed, and the newest history file, under PostgreSQL's names. A
 *       segment in which generations begin has the name of the last of them.
 *   <li>{@code lineage/} has the {@linkplain LineageChunks terms} that a cut history file lacks.
 *   <li>{@code tail/} has the WAL of the segment that is not complete yet.
 *   <li>{@code wal-begin/} has an empty object whose name says up to where the WAL was deleted.
 * </ul>
 *
 * <p>All methods block. Any number of readers, writers and collectors may work on one archive at once, and any of them
 * may stop between two requests.
 */
public final class WalArchive {

    private static final Logger LOG = LoggerFactory.getLogger(WalArchive.class);

    /** One connection to a bucket is slower than a busy database writes WAL. */
    private static final int PARALLELISM = 8;

    /**
     * Where the unbroken archived WAL ends.
     *
     * @param history the lineage up to {@code end}; it may be cut, see {@link WalArchive#lineage}
     */
    public record End(WalHistory history, Lsn end) {}

    private final ArchiveLayout layout;
    private final ArchiveObjects objects;

    public WalArchive(ObjectStore objects, TimelineId timeline, int segmentSize) {
        this(objects, timeline, segmentSize, PARALLELISM);
    }

    /** @param parallelism the most requests at once; with 1, the caller's thread makes all of them, in a fixed order */
    public WalArchive(ObjectStore objects, TimelineId timeline, int segmentSize, int parallelism) {
        this.layout = new ArchiveLayout(timeline, segmentSize);
        this.objects = new ArchiveObjects(objects, layout, parallelism);
    }

    ArchiveObjects objects() {
        return objects;
    }

    public LineageChunks chunks() {
        return new LineageChunks(objects);
    }

    /**
     * Returns a lineage with all terms of the WAL {@code [from, to)}, which PostgreSQL needs to replay it. It makes no
     * request if {@code known} has them.
     *
     * @param known a lineage of this timeline that reaches {@code to}
     * @throws MissingWalException if the archive lacks those terms
     */
    public WalHistory lineage(WalHistory known, Lsn from, Lsn to) throws IOException {
        return chunks().complete(known, from, to);
    }

    /** Keeps the terms of this archive's WAL, before a history file with {@code next} is copied into it. */
    public void keepLineageBefore(WalHistory next) throws IOException {
        if (next.isCut()) {
            chunks().add(objects.list(), next.upTo(next.begin()));
        }
    }

    /** What the keys of segments and history files begin with. */
    public String prefix() {
        return layout.walPrefix();
    }

    /** The key of a raw segment of {@code history}. That of a compressed one also has the suffix {@code .zst}. */
    public String key(WalHistory history, long segment) {
        return layout.rawKey(history, segment);
    }

    /** Returns where the stored WAL begins: at the start of a segment. */
    public Lsn begin(TimelineBase base) throws IOException {
        List<String> markers = objects.store().list(layout.beginPrefix());
        return Lsn.max(base.start(), new ArchiveListing(layout, markers).deletedBefore());
    }

    /** Returns the end of the WAL that follows {@link #begin} without a gap. The base's first WAL counts as stored. */
    public End end(TimelineBase base) throws IOException {
        return end(base, base.end());
    }

    /** Like {@link #end(TimelineBase)}, but a gap before {@code from} does not count. */
    public End end(TimelineBase base, Lsn from) throws IOException {
        for (int attempt = 1; ; attempt++) {
            ArchiveListing listing = listWithLineage();
            try {
                return end(listing, base, from);
            } catch (FileNotFoundException e) {
                // The history file of a newer generation has replaced it since the listing.
                if (attempt == ArchiveReader.ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /**
     * Like {@link #end(TimelineBase)}, for a caller that needs no WAL after {@code wanted}. The result may lie anywhere
     * from there to the real end. It usually takes two round trips instead of four.
     */
    public End endAtLeast(TimelineBase base, Lsn wanted) throws IOException {
        ArchiveListing listing = objects.listAtOnce(layout.walPrefix());
        try {
            End found = end(listing, base, base.end());
            if (!found.end().isBefore(wanted) && found.end().isAfter(listing.deletedBefore())) {
                return found;
            }
        } catch (FileNotFoundException e) {
            LOG.debug("a history file was replaced during a listing: timeline={}", layout.timeline(), e);
        }
        return end(base);
    }

    private End end(ArchiveListing listing, TimelineBase base, Lsn from) throws IOException {
        WalHistory history =
                listing.withoutUnusedGenerations(objects.readHistory(base.start(), listing.newestGeneration()));
        Lsn end = listing.endFrom(history, Lsn.max(Lsn.max(base.end(), from), listing.deletedBefore()));
        return new End(history.upTo(end), end);
    }

    /** Returns the end of the stored WAL that follows a position without a gap, for a caller that has no base. */
    public Lsn endFrom(Lsn position) throws IOException {
        ArchiveListing listing = objects.list();
        return position.isBefore(listing.deletedBefore())
                ? position
                : listing.endFrom(objects.readHistory(Lsn.ZERO, listing.newestGeneration()), position);
    }

    /** A begin marker that has passed all listed WAL may be newer than the listed history file too. */
    private ArchiveListing listWithLineage() throws IOException {
        Lsn marker = Lsn.ZERO;
        ArchiveListing listing = objects.list();
        while (listing.keptWal().findAny().isEmpty() && listing.deletedBefore().isAfter(marker)) {
            marker = listing.deletedBefore();
            listing = objects.list();
        }
        return listing;
    }

    /**
     * Reads {@code [from, to)} from object storage alone.
     *
     * @param history the lineage at least up to {@code to}; it may be cut anywhere
     * @throws MissingWalException at a gap; the sink has got the WAL before it
     */
    public void read(TimelineBase base, WalHistory history, Lsn from, Lsn to, WalSink sink) throws IOException {
        ArchiveReader reader = new ArchiveReader(objects, history, from, to, sink);
        reader.readFirstWal(base);
        reader.readArchived();
        if (!reader.isDone()) {
            throw new MissingWalException("the archive lacks WAL: timeline=" + layout.timeline() + " missing_from="
                    + reader.next() + " wanted=" + from + ".." + to);
        }
    }

    /**
     * Reads {@code [from, to)} along {@code history} from Safekeepers, and from here what none of them serves.
     *
     * @throws ReplicationException if something is in neither
     */
    public void fetch(WalFetch fetch, List<WalSource> sources, WalHistory history, Lsn from, Lsn to, WalSink sink)
            throws IOException {
        ArchiveReader reader = new ArchiveReader(objects, history, from, to, sink);
        while (!reader.isDone()) {
            try {
                fetch.fetch(sources, history, reader.next(), to, reader);
            } catch (ReplicationException e) {
                Lsn missing = reader.next();
                reader.readArchived();
                if (reader.next().equals(missing)) {
                    throw e;
                }
                LOG.info("timeline={} WAL {}..{} comes from the archive", layout.timeline(), missing, reader.next());
            }
        }
    }

    /** Stores the WAL up to {@code end} as a new {@link ArchiveWriter} does, which lists the archive first. */
    public void store(TimelineBase base, WalHistory history, Lsn end, boolean compress, WalSupplier wal)
            throws IOException {
        Semaphore uploads = new Semaphore(objects.parallelism());
        new ArchiveWriter(this, base, () -> compress, uploads, ArchiveWriter.Listener.NONE, LineageChunking.DEFAULT)
                .store(history, base.start(), end, wal);
    }

    /**
     * Deletes the segments that end at or before {@code position}, and their tails, the oldest first. Also deletes what a
     * crash or a slow writer left: tails that another object covers, older history files and begin markers, and the WAL
     * and the lineage before {@link #begin}.
     *
     * <p>It stores a begin marker first. Without one, a segment that a slow writer stores again would look like the
     * beginning of an archive with a gap.
     */
    public void deleteBefore(Lsn position) throws IOException {
        ArchiveListing listing = objects.list();
        Lsn stored = listing.wal().map(ArchivedWal::to).reduce(Lsn.ZERO, Lsn::max);
        Lsn begin = Lsn.min(position, stored).segmentStart(layout.segmentSize());
        if (begin.isAfter(listing.deletedBefore())
                && listing.wal().anyMatch(wal -> wal.from().isBefore(begin))) {
            objects.store().putIfAbsent(layout.beginKey(begin), new byte[0]);
            removeSuperseded(listing, begin);
        } else {
            removeSuperseded(listing, listing.deletedBefore());
        }
    }

    private void removeSuperseded(ArchiveListing listing, Lsn begin) throws IOException {
        List<String> keys = new ArrayList<>();
        listing.wal().filter(wal -> wal.from().isBefore(begin)).forEach(wal -> keys.add(wal.key()));
        listing.tails().stream()
                .filter(tail -> !tail.from().isBefore(begin) && listing.isCovered(tail))
                .forEach(tail -> keys.add(tail.key()));
        List<Integer> histories = listing.histories();
        histories.stream()
                .filter(generation -> generation < histories.getLast())
                .forEach(generation -> keys.add(layout.historyKey(generation)));
        listing.begins().stream()
                .filter(older -> older.isBefore(begin))
                .forEach(older -> keys.add(layout.beginKey(older)));
        if (begin.isAfter(Lsn.ZERO)) {
            keys.addAll(chunks().keysBefore(begin));
        }
        objects.delete(keys);
    }
}
