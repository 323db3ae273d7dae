package io.spg99.snapshot.readthrough;

import io.spg99.postgres.wal.Lsn;
import java.util.Arrays;

/**
 * Decides whether two copies of a block are the same version, which means that the same WAL record changed them last.
 * One copy went through redo, so their bytes may differ: hint bits and command IDs are not in the WAL.
 *
 * <p>PostgreSQL's page header: pd_lsn 8 bytes, pd_checksum 2, pd_flags 2, pd_lower, pd_upper, pd_special and
 * pd_pagesize_version 2 each, pd_prune_xid 4.
 */
final class PageVersion {

    static final int LSN_END = 8;
    private static final int FLAGS = 10;
    private static final int BOUNDS = 12;
    private static final int UPPER = 14;
    private static final int BOUNDS_END = 20;

    /**
     * PD_ALL_VISIBLE. It is set without a new pd_lsn, and the visibility map relies on it. The other flags are hints.
     */
    private static final int ALL_VISIBLE = 4;

    /** A block that no WAL record has changed has a smaller LSN: zero, or that of an index that is being built. */
    private static final Lsn SMALLEST_LSN = new Lsn(2);

    private PageVersion() {}

    /** Returns true only if the versions are known to be the same. */
    static boolean same(byte[] one, int oneOffset, byte[] other, int otherOffset) {
        return !lsn(one, oneOffset).isBefore(SMALLEST_LSN)
                && isUsed(one, oneOffset)
                && equal(one, oneOffset, other, otherOffset, 0, LSN_END)
                && equal(one, oneOffset, other, otherOffset, BOUNDS, BOUNDS_END)
                && (one[oneOffset + FLAGS] & ALL_VISIBLE) == (other[otherOffset + FLAGS] & ALL_VISIBLE);
    }

    private static boolean isUsed(byte[] page, int offset) {
        return page[offset + UPPER] != 0 || page[offset + UPPER + 1] != 0;
    }

    private static boolean equal(byte[] one, int oneOffset, byte[] other, int otherOffset, int from, int to) {
        return Arrays.equals(one, oneOffset + from, oneOffset + to, other, otherOffset + from, otherOffset + to);
    }

    /** Reads pd_lsn, which has two little-endian halves, the upper one first. */
    static Lsn lsn(byte[] page, int offset) {
        long high = 0;
        long low = 0;
        for (int i = 3; i >= 0; i--) {
            high = high << 8 | (page[offset + i] & 0xFF);
            low = low << 8 | (page[offset + 4 + i] & 0xFF);
        }
        return new Lsn(high << 32 | low);
    }
}
