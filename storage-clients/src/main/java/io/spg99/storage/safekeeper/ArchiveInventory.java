package io.spg99.storage.safekeeper;

import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.object.ObjectStore;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** One listing of a timeline's {@link WalArchive}, for a caller that checks or replaces single objects. Methods block. */
public final class ArchiveInventory {

    /**
     * The object that holds, or should hold, the WAL {@code [from, to)}.
     *
     * @param hasChecksum false for a segment that is not compressed
     */
    public record Entry(String key, Lsn from, Lsn to, boolean hasChecksum) {}

    private final ArchiveObjects objects;
    private final ArchiveLayout layout;
    private final TimelineBase base;
    private final ArchiveListing listing;

    public ArchiveInventory(ObjectStore store, TimelineBase base) throws IOException {
        this.objects = new WalArchive(store, base.timeline(), base.segmentSize()).objects();
        this.layout = objects.layout();
        this.base = base;
        this.listing = objects.list();
    }

    /** Returns the position from which the archive should have all WAL. */
    public Lsn begin() {
        return Lsn.max(base.end(), listing.deletedBefore());
    }

    /** Returns the segments and tails that are not about to be deleted, the oldest first. */
    public List<Entry> entries() {
        return listing.keptWal()
                .filter(wal -> !listing.isCovered(wal))
                .map(ArchiveInventory::entry)
                .toList();
    }

    private static Entry entry(ArchivedWal wal) {
        return new Entry(wal.key(), wal.from(), wal.to(), wal.kind() != ArchivedWal.Kind.RAW_SEGMENT);
    }

    /** @throws DamagedWalException if its length or its checksum is wrong */
    public byte[] read(Entry entry) throws IOException {
        return objects.read(parse(entry.key()), entry.from(), entry.to());
    }

    private ArchivedWal parse(String key) {
        return (key.startsWith(layout.tailPrefix()) ? layout.parseTail(key) : layout.parseSegment(key)).orElseThrow();
    }

    /** Returns the key of the history file that readers use. */
    public String lineageKey() {
        return layout.historyKey(listing.newestGeneration());
    }

    /**
     * Reads the history file. That has no checksum, so this method compares it with its own form.
     *
     * @throws FileNotFoundException if it is missing
     * @throws DamagedWalException if it has another form
     */
    public WalHistory lineage() throws IOException {
        WalHistory lineage = objects.readHistory(base.start(), listing.newestGeneration());
        if (listing.newestGeneration() != TimelineBase.CREATION) {
            byte[] expected = encode(lineage);
            try (InputStream in = objects.store().open(lineageKey())) {
                if (!Arrays.equals(expected, in.readNBytes(expected.length + 1)) || lacksGeneration(lineage)) {
                    throw new DamagedWalException(
                            "an archived history file is damaged: object=" + lineageKey(), new EOFException());
                }
            }
        }
        return listing.withoutUnusedGenerations(lineage);
    }

    /** A file that has lost its last lines still has the right form. */
    private boolean lacksGeneration(WalHistory lineage) {
        return listing.keptWal()
                .filter(wal -> !lineage.lacks(wal.to().plus(-1)))
                .anyMatch(wal -> lineage.upToGeneration(wal.generation()).last().generation() != wal.generation());
    }

    private static byte[] encode(WalHistory lineage) {
        return WalFiles.history(lineage).getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns the content of {@link #lineageKey}, if {@code known} reaches that far. */
    public Optional<byte[]> encodeLineage(WalHistory known) {
        WalHistory part = known.upToGeneration(listing.newestGeneration());
        return part.last().generation() == listing.newestGeneration() ? Optional.of(encode(part)) : Optional.empty();
    }

    /**
     * Returns what is missing between {@link #begin} and {@code end}, with at most one entry for each gap in a segment.
     * A tail is stored after all earlier WAL, so the search also goes up to the last tail.
     */
    public List<Entry> missing(Lsn end) throws IOException {
        // The lost object may have been the only one of the last generation.
        WalHistory stored = objects.readHistory(base.start(), listing.newestGeneration());
        WalHistory lineage = listing.withoutUnusedGenerations(stored);
        Lsn limit = listing.tails().stream().map(ArchivedWal::from).reduce(end, Lsn::max);
        List<Entry> missing = new ArrayList<>();
        for (Lsn at = listing.endFrom(lineage, begin()); at.isBefore(limit); ) {
            Entry gap = gapAt(stored, at, limit);
            missing.add(gap);
            at = listing.endFrom(lineage, gap.to());
        }
        return missing;
    }

    private Entry gapAt(WalHistory lineage, Lsn at, Lsn limit) throws IOException {
        Lsn start = at.segmentStart(layout.segmentSize());
        Lsn segmentEnd = start.plus(layout.segmentSize());
        Lsn to = listing.tails().stream()
                .map(ArchivedWal::from)
                .filter(at::isBefore)
                .reduce(Lsn.min(limit, segmentEnd), Lsn::min);
        WalHistory written = withTermAt(lineage, to.plus(-1)).upTo(to);
        // The first tail of a timeline also has the base's WAL.
        return entry(
                to.equals(segmentEnd)
                        ? layout.segment(written, at.segment(layout.segmentSize()), true)
                        : layout.tail(written.last().generation(), at.equals(base.end()) ? start : at, to));
    }

    /** A gap must be reported also if the name of its object is lost with a chunk. */
    private WalHistory withTermAt(WalHistory lineage, Lsn position) throws IOException {
        try {
            return chunks().complete(lineage, position, position);
        } catch (MissingWalException | DamagedWalException e) {
            return lineage;
        }
    }

    public LineageChunks chunks() {
        return new LineageChunks(objects);
    }

    /** Returns the content of an object, made from the WAL that the supplier has. */
    public byte[] encode(Entry entry, WalSupplier wal) throws IOException {
        return ArchiveObjects.encode(parse(entry.key()), wal);
    }

    /** Returns the key of the marker which says that the WAL before this start of a segment was deleted. */
    public String beginKey(Lsn begin) {
        return layout.beginKey(begin);
    }
}
