package io.spg99.snapshot;

import java.util.BitSet;

/**
 * Holds the bases of blocks while one snapshot is made, so that a patch needs no decompression. A base is the last
 * version of a block that was stored whole. The cache may lack any base, but must never give a wrong one. Several threads
 * may call it, and it keeps none of their arrays.
 */
public interface BaseCache {

    BaseCache NONE = new BaseCache() {};

    /** Puts a block's base into {@code into}, or returns false. */
    default boolean read(String path, int block, byte[] into) {
        return false;
    }

    /** Offers a base of the previous snapshot. The cache must ignore it after {@link #invalidate}. */
    default void offer(String path, int block, byte[] bytes, int offset) {}

    /** Says that the new snapshot gives the file so many blocks, and stores these whole. */
    default void invalidate(String path, int blocks, BitSet whole) {}

    /** Gives the new base of a block, after {@link #invalidate}. */
    default void replace(String path, int block, byte[] bytes, int offset) {}
}
