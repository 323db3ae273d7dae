package io.spg99.postgres;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * The {@code pg_wal} from which a server recovers. This class checks the fetched WAL, and makes recovery stop exactly
 * at {@code end}.
 *
 * @param systemIdentifier of the database it must belong to
 * @param segmentSize      WAL segment size in bytes
 * @param history          lineage up to {@code end}
 * @param start            start of the first segment
 * @param end              recovery finds no record from here on
 */
public record PgWalDirectory(
        Path directory, long systemIdentifier, int segmentSize, WalHistory history, Lsn start, Lsn end) {

    /** Every file system allows this many names for one file. */
    private static final int MOST_LINKS = 1000;

    /** A history file has about 35 bytes for each generation. The server may have replaced it by anything. */
    private static final int LONGEST_HISTORY = 64 << 20;

    private int parent() {
        return history.last().generation();
    }

    /**
     * Returns the position from which WAL is needed if recovery begins at {@code redo}. Call {@link #writeHead} before
     * {@link #prepare}, to stand in for the part of the first segment before that position.
     */
    public static Lsn needed(Lsn redo) {
        return new Lsn(redo.value() & -WalFiles.PAGE);
    }

    /**
     * Returns the WAL that is {@linkplain #needed needed} to recover from the shutdown checkpoint of a cleanly stopped
     * server. The result is empty if that WAL spans two segments.
     */
    public static byte[] shutdownCheckpoint(Path pgdata, PgControl control) throws IOException {
        int segmentSize = control.segmentSize();
        Lsn from = needed(control.checkpoint());
        byte[] bytes = new byte[Math.toIntExact(control.shutdownEnd().minus(from))];
        if (from.offset(segmentSize) + bytes.length > segmentSize) {
            return new byte[0];
        }
        String name = WalFiles.segmentName(control.timeline(), from.segment(segmentSize), segmentSize);
        try (RandomAccessFile segment =
                new RandomAccessFile(pgdata.resolve("pg_wal").resolve(name).toFile(), "r")) {
            segment.seek(from.offset(segmentSize));
            segment.readFully(bytes);
        }
        return bytes;
    }

    /**
     * Writes the header of the first segment's first page, if the fetched WAL begins on a later page, at {@code from}.
     * PostgreSQL checks that header whenever it opens a segment.
     */
    public void writeHead(Lsn from) throws IOException {
        if (from.isAfter(start)) {
            try (FileChannel channel =
                    FileChannel.open(file(start), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                // Every page has the magic number of the major version that wrote it.
                ByteBuffer page = ByteBuffer.allocate(WalFiles.LONG_HEADER);
                channel.read(page, from.minus(start));
                int magic = WalFiles.SegmentHeader.read(page.array()).magic();
                WalFiles.SegmentHeader header = new WalFiles.SegmentHeader(
                        magic, history.generationAt(start), start, systemIdentifier, segmentSize);
                channel.write(header.bytes(), 0);
            }
        }
    }

    /** The file of the segment that begins at {@code at}. */
    private Path file(Lsn at) {
        long segment = at.segment(segmentSize);
        int generation = history.generationOfSegment(segment, segmentSize);
        return directory.resolve(WalFiles.segmentName(generation, segment, segmentSize));
    }

    /**
     * Checks that all WAL is there and belongs to this database, and clears what follows the end: recovery ends where it
     * finds zeros instead of a record.
     *
     * @throws IOException if a segment is missing, too short or of another database
     */
    public void prepare() throws IOException {
        for (Lsn at = start; at.isBefore(end); at = at.plus(segmentSize)) {
            Path file = file(at);
            long needed = Math.min(segmentSize, end.minus(at));
            if (!Files.exists(file) || Files.size(file) < needed) {
                throw new IOException("WAL is incomplete: segment=" + file.getFileName() + " expectedBytes=" + needed
                        + " actualBytes=" + (Files.exists(file) ? Files.size(file) : 0));
            }
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                check(file, channel, at);
                if (needed < segmentSize) {
                    channel.truncate(needed);
                }
                if (channel.size() < segmentSize) {
                    channel.write(ByteBuffer.wrap(new byte[1]), segmentSize - 1L);
                }
            }
        }
    }

    private void check(Path file, FileChannel channel, Lsn at) throws IOException {
        ByteBuffer page = ByteBuffer.allocate(WalFiles.LONG_HEADER);
        channel.read(page, 0);
        WalFiles.SegmentHeader header = WalFiles.SegmentHeader.read(page.array());
        if (PostgresMajor.ofWalMagic(header.magic()).isEmpty()
                || !header.address().equals(at)
                || header.segmentSize() != segmentSize) {
            throw new IOException(
                    "WAL is damaged: segment=" + file.getFileName() + " expectedAddress=" + at + " actual=" + header);
        }
        if (header.systemIdentifier() != systemIdentifier) {
            throw new IOException("WAL belongs to another database: segment=" + file.getFileName()
                    + " expectedSystemIdentifier=" + Long.toUnsignedString(systemIdentifier)
                    + " actual=" + Long.toUnsignedString(header.systemIdentifier()));
        }
    }

    /**
     * Writes the history file of the last generation. It has only the terms from {@code start} on, because PostgreSQL's
     * time to read it grows with the square of its length.
     */
    public void writeHistory() throws IOException {
        String content = WalFiles.history(history.from(start));
        if (!content.isEmpty()) {
            Files.writeString(directory.resolve(WalFiles.historyName(parent())), content, StandardCharsets.US_ASCII);
        }
    }

    /** Returns the lineage that PostgreSQL has got for a generation. It decides the names of all segment files. */
    public static WalHistory readHistory(Path directory, int generation) throws IOException {
        WalHistory alone = WalHistory.of(generation, Lsn.ZERO);
        if (!alone.isCut()) {
            return alone;
        }
        Path file = directory.resolve(WalFiles.historyName(generation));
        try (InputStream in = Files.newInputStream(file, LinkOption.NOFOLLOW_LINKS)) {
            String content = new String(in.readNBytes(LONGEST_HISTORY), StandardCharsets.US_ASCII);
            return WalFiles.parseHistory(content, Lsn.ZERO, generation);
        } catch (IllegalArgumentException e) {
            throw new IOException("a history file is damaged: file=" + file.getFileName(), e);
        }
    }

    /** Renames the segment files, which have the names of another cut of the same lineage. */
    public void renameSegments(WalHistory present) throws IOException {
        for (Lsn at = start; at.isBefore(end); at = at.plus(segmentSize)) {
            Path file = with(present).file(at);
            if (!file.equals(file(at))) {
                Files.move(file, file(at), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    private PgWalDirectory with(WalHistory lineage) {
        return new PgWalDirectory(directory, systemIdentifier, segmentSize, lineage, start, end);
    }

    /**
     * Returns this directory as if generation {@code target} had begun at the end, unless that is the parent. PostgreSQL
     * takes the number after its recovery target for its TLI. So one more history file is enough, however many numbers
     * were skipped. The WAL never names that target.
     */
    public PgWalDirectory withTarget(int target) {
        return target == parent() ? this : with(history.append(target, end));
    }

    /**
     * Calls {@link #writeHistory}, and creates empty history files for the numbers between the parent and
     * {@code generation}, so that PostgreSQL takes the next free number, {@code generation}, for its own TLI.
     */
    public void writeHistories(int generation) throws IOException {
        writeHistory();
        writeEmptyHistories(parent(), generation);
    }

    /**
     * Lets a standby with {@code recovery_target_timeline = latest} find this lineage, also while it runs. PostgreSQL
     * tries the numbers after {@code known} in turn, and reads the last history file that exists.
     */
    public void announceHistory(int known) throws IOException {
        if (known >= parent()) {
            return;
        }
        FileTree.writeReadable(historyFile(parent()), WalFiles.history(history).getBytes(StandardCharsets.US_ASCII));
        // The first file appears last, so that PostgreSQL never stops at an empty one.
        writeEmptyHistories(known + 1, parent());
        writeEmptyHistories(known, Math.min(known + 2, parent()));
    }

    /**
     * Lets a hot standby read WAL again while it replays a generation from {@code first} on that is not the last. It does
     * so for each prepared transaction, and looks for the record as a server of that generation would: by that
     * generation's history file, and in its own file of the segment in which the next generation begins.
     *
     * <p>That file is a second name for the newest one. This is safe only because the server recycles no WAL files, and
     * must happen before it starts.
     */
    public void addEarlierGenerations(int first) throws IOException {
        List<WalHistory.Term> terms = history.terms();
        for (int next = 1; next < terms.size(); next++) {
            int generation = terms.get(next - 1).generation();
            Lsn ended = terms.get(next).begin();
            if (generation < first || !ended.isAfter(start)) {
                continue;
            }
            if (generation > first) {
                String lineage = WalFiles.history(new WalHistory(terms.subList(0, next)));
                FileTree.writeReadable(historyFile(generation), lineage.getBytes(StandardCharsets.US_ASCII));
            }
            Path own = directory.resolve(WalFiles.segmentName(generation, ended.segment(segmentSize), segmentSize));
            if (ended.offset(segmentSize) > 0 && !Files.exists(own)) {
                Files.createLink(own, file(ended));
            }
        }
    }

    private Path historyFile(int generation) {
        return directory.resolve(WalFiles.historyName(generation));
    }

    private void writeEmptyHistories(int after, int generation) throws IOException {
        // A link is much cheaper than a file.
        for (int first = after + 1; first < generation; first += MOST_LINKS) {
            Path empty = FileTree.writeReadable(historyFile(first), new byte[0]);
            for (int skipped = first + 1; skipped < Math.min(generation, first + MOST_LINKS); skipped++) {
                Files.createLink(historyFile(skipped), empty);
            }
        }
    }

    /**
     * Checks the history file that PostgreSQL wrote when it ended recovery: it must continue the parent at exactly the end.
     *
     * @throws IOException if it does not, or there is none
     */
    public void verifyHistory(int generation) throws IOException {
        Path file = directory.resolve(WalFiles.historyName(generation));
        if (!Files.exists(file)) {
            throw new IOException("recovery did not end on the new generation: missing=" + file.getFileName());
        }
        List<String> lines = Files.readAllLines(file, StandardCharsets.UTF_8).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
        String expected = parent() + "\t" + end + "\t";
        String actual = lines.isEmpty() ? "" : lines.getLast();
        if (!actual.startsWith(expected)) {
            throw new IOException("recovery did not end where the timeline ends: expected=generation " + parent()
                    + " at " + end + " actual=" + actual.replace('\t', ' '));
        }
    }
}
