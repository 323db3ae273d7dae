package io.spg99.snapshot.readthrough;

import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Finds the blocks that redo of some WAL will read. These are the blocks that its records name, except those that a
 * record supplies whole or initializes. The result is only for read-ahead, because redo also reads maps and other pages
 * that no record names.
 */
public final class WalBlocks {

    private static final int RECORD_HEADER = BlockReferences.RECORD_HEADER;
    private static final int ALIGNMENT = 8;

    /** pg_default and pg_global. */
    private static final int DEFAULT_TABLESPACE = 1663;

    private static final int GLOBAL_TABLESPACE = 1664;

    /** XLOG_SWITCH, of resource manager 0. The rest of the segment after such a record is not WAL. */
    private static final int SWITCH = 0x40;

    /**
     * Blocks of one file.
     *
     * @param read the blocks that redo reads
     * @param given the blocks that a record supplies whole before redo would read them
     */
    private record Named(BitSet read, BitSet given) {}

    private final SortedMap<RelationFile, Named> found = new TreeMap<>();

    /** Caches the last lookup, because records name the same few relations again and again. */
    private RelationFile lastFile = new RelationFile(0, 0, RelationFile.Fork.MAIN, 0);

    private Named lastBlocks = new Named(new BitSet(), new BitSet());

    private WalBlocks() {}

    /**
     * Reads the records from {@code from}, where one begins, up to the directory's end or the first invalid record. It
     * takes the memory of three segments, and a bit for each block of the files that are named.
     *
     * @return block numbers within each file
     */
    public static SortedMap<RelationFile, BitSet> read(PgWalDirectory wal, Lsn from) throws IOException {
        WalBlocks blocks = new WalBlocks();
        int segmentSize = wal.segmentSize();
        // This holds the bytes that were read and not consumed yet. It begins with a record.
        ByteBuffer records = ByteBuffer.allocate(2 * segmentSize).order(ByteOrder.LITTLE_ENDIAN);
        ByteBuffer pages = ByteBuffer.allocate(segmentSize);
        Lsn at = from;
        boolean more = true;
        while (more && at.isBefore(wal.end())) {
            Lsn segment = at.segmentStart(segmentSize);
            Lsn end = Lsn.min(segment.plus(segmentSize), wal.end());
            readSegment(wal, segment, at, end, pages, records);
            records.flip();
            more = blocks.takeAll(records);
            records.compact();
            at = end;
        }
        SortedMap<RelationFile, BitSet> read = new TreeMap<>();
        blocks.found.forEach((file, named) -> {
            if (!named.read.isEmpty()) {
                read.put(file, named.read);
            }
        });
        return read;
    }

    /** Appends the content of pages from {@code at} to {@code end}, without their headers. It reads them into {@code bytes}. */
    private static void readSegment(PgWalDirectory wal, Lsn segment, Lsn at, Lsn end, ByteBuffer bytes, ByteBuffer into)
            throws IOException {
        long number = segment.segment(wal.segmentSize());
        int generation = wal.history().generationOfSegment(number, wal.segmentSize());
        Path file = wal.directory().resolve(WalFiles.segmentName(generation, number, wal.segmentSize()));
        bytes.clear().limit((int) end.minus(segment));
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            while (bytes.hasRemaining() && channel.read(bytes, bytes.position()) >= 0) {}
        }
        int length = bytes.position();
        int position = (int) at.minus(segment);
        while (position < length) {
            int inPage = position % WalFiles.PAGE;
            int header = position < WalFiles.PAGE ? WalFiles.LONG_HEADER : WalFiles.SHORT_HEADER;
            int begin = position - inPage + Math.max(inPage, header);
            int pageEnd = Math.min(position - inPage + WalFiles.PAGE, length);
            if (begin < pageEnd) {
                into.put(bytes.slice(begin, pageEnd - begin));
            }
            position = position - inPage + WalFiles.PAGE;
        }
    }

    /** The length of a page header is a multiple of 8, so records still begin at multiples of 8 without the headers. */
    private boolean takeAll(ByteBuffer records) {
        while (records.remaining() >= RECORD_HEADER) {
            int begin = records.position();
            long length = Integer.toUnsignedLong(records.getInt(begin));
            if (length < RECORD_HEADER || length > records.capacity() / 2) {
                return false;
            }
            long aligned = (length + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
            if (aligned > records.remaining()) {
                return true;
            }
            boolean switches = records.get(begin + 17) == 0 && (records.get(begin + 16) & 0xF0) == SWITCH;
            if (switches) {
                records.position(records.limit());
                return true;
            }
            ByteBuffer body = records.slice(begin + RECORD_HEADER, (int) length - RECORD_HEADER);
            try {
                BlockReferences.read(body.order(ByteOrder.LITTLE_ENDIAN), body.remaining(), this::take);
            } catch (BufferUnderflowException e) {
                return false;
            }
            records.position(begin + (int) aligned);
        }
        return true;
    }

    private void take(int tablespace, int database, int relation, int fork, int block, boolean given) {
        boolean known = tablespace == DEFAULT_TABLESPACE || tablespace == GLOBAL_TABLESPACE;
        if (known && fork <= RelationFile.Fork.LAST) {
            int segment = Integer.divideUnsigned(block, PresenceMap.SEGMENT_BLOCKS);
            int inSegment = Integer.remainderUnsigned(block, PresenceMap.SEGMENT_BLOCKS);
            Named named = blocksOf(
                    tablespace == GLOBAL_TABLESPACE ? 0 : database, relation, RelationFile.Fork.of(fork), segment);
            if (given) {
                named.given.set(inSegment);
            } else if (!named.given.get(inSegment)) {
                named.read.set(inSegment);
            }
        }
    }

    private Named blocksOf(int database, int relation, RelationFile.Fork fork, int segment) {
        boolean same = lastFile.relation() == relation
                && lastFile.database() == database
                && lastFile.fork() == fork
                && lastFile.segment() == segment;
        if (!same) {
            lastFile = new RelationFile(database, relation, fork, segment);
            lastBlocks = found.computeIfAbsent(lastFile, file -> new Named(new BitSet(), new BitSet()));
        }
        return lastBlocks;
    }
}
