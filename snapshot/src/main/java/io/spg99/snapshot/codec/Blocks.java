package io.spg99.snapshot.codec;

/** The size of the blocks into which every file of a snapshot is divided. */
public final class Blocks {

    /**
     * The size of a block in bytes, which is PostgreSQL's BLCKSZ. The last block of a file that is not a relation is
     * padded with zeros.
     */
    public static final int SIZE = 8192;

    private Blocks() {}

    /** Blocks that a file of {@code bytes} takes. */
    public static int count(long bytes) {
        return Math.toIntExact((bytes + SIZE - 1) / SIZE);
    }
}
