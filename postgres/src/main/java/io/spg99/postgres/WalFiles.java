package io.spg99.postgres;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/** Names and headers of the files in {@code pg_wal} (access/xlog_internal.h). */
public final class WalFiles {

    /** XLOG_BLCKSZ. */
    public static final int PAGE = 8192;

    /** Length of the header of a segment's first page. */
    public static final int LONG_HEADER = 40;

    /** Length of the header of every other page. */
    public static final int SHORT_HEADER = 24;

    /** The offset of the system identifier in the header of a segment's first page. */
    public static final int SYSTEM_IDENTIFIER_OFFSET = 24;

    /** XLP_LONG_HEADER, among the bits at {@link #INFO_OFFSET}. */
    private static final short LONG = 0x0002;

    private static final int INFO_OFFSET = 2;
    private static final int TIMELINE_OFFSET = 4;
    private static final int PAGE_ADDRESS_OFFSET = 8;
    private static final int SEGMENT_SIZE_OFFSET = 32;
    private static final int PAGE_SIZE_OFFSET = 36;

    /** The first line of a cut lineage, before an LSN. PostgreSQL skips it. */
    private static final String CUT_AT = "# begins at ";

    private WalFiles() {}

    /** Header of a segment's first page. */
    public record SegmentHeader(int magic, int timeline, Lsn address, long systemIdentifier, int segmentSize) {

        /** @param page at least {@link #LONG_HEADER} bytes */
        public static SegmentHeader read(byte[] page) {
            ByteBuffer header = ByteBuffer.wrap(page).order(ByteOrder.LITTLE_ENDIAN);
            return new SegmentHeader(
                    Short.toUnsignedInt(header.getShort(0)),
                    header.getInt(TIMELINE_OFFSET),
                    new Lsn(header.getLong(PAGE_ADDRESS_OFFSET)),
                    header.getLong(SYSTEM_IDENTIFIER_OFFSET),
                    header.getInt(SEGMENT_SIZE_OFFSET));
        }

        /** Encodes the header in the form that {@link #read} decodes. */
        public ByteBuffer bytes() {
            return ByteBuffer.allocate(LONG_HEADER)
                    .order(ByteOrder.LITTLE_ENDIAN)
                    .putShort(0, (short) magic)
                    .putShort(INFO_OFFSET, LONG)
                    .putInt(TIMELINE_OFFSET, timeline)
                    .putLong(PAGE_ADDRESS_OFFSET, address.value())
                    .putLong(SYSTEM_IDENTIFIER_OFFSET, systemIdentifier)
                    .putInt(SEGMENT_SIZE_OFFSET, segmentSize)
                    .putInt(PAGE_SIZE_OFFSET, PAGE);
        }
    }

    public static String segmentName(int timeline, long segment, int segmentSize) {
        long perFile = 0x1_0000_0000L / segmentSize;
        return "%08X%08X%08X".formatted(timeline, segment / perFile, segment % perFile);
    }

    public static String historyName(int timeline) {
        return "%08X.history".formatted(timeline);
    }

    /** Content of the history file of a lineage's last generation; empty if that has no parent. */
    public static String history(WalHistory lineage) {
        StringBuilder content = new StringBuilder(lineage.isCut() ? CUT_AT + lineage.begin() + "\n" : "");
        for (int i = 1; i < lineage.terms().size(); i++) {
            content.append(lineage.terms().get(i - 1).generation())
                    .append('\t')
                    .append(lineage.terms().get(i).begin())
                    .append("\tnew generation\n");
        }
        return content.toString();
    }

    /**
     * Reads what {@link #history} wrote.
     *
     * @param begin where the first generation begins, which only the file of a cut lineage says
     * @param generation the last one, which only the file's name says
     * @throws IllegalArgumentException if the text has another form
     */
    public static WalHistory parseHistory(String content, Lsn begin, int generation) {
        if (!content.endsWith("\n")) {
            throw new IllegalArgumentException("a history file ends with a complete line");
        }
        List<WalHistory.Term> terms = new ArrayList<>();
        Lsn next = begin;
        for (String line : content.lines().toList()) {
            if (terms.isEmpty() && line.startsWith(CUT_AT)) {
                next = Lsn.parse(line.substring(CUT_AT.length()));
                continue;
            }
            String[] fields = line.split("\t", -1);
            if (fields.length != 3) {
                throw new IllegalArgumentException("not a line of a history file: number=" + (terms.size() + 1));
            }
            terms.add(new WalHistory.Term(Integer.parseInt(fields[0]), next));
            next = Lsn.parse(fields[1]);
        }
        terms.add(new WalHistory.Term(generation, next));
        return new WalHistory(terms);
    }
}
