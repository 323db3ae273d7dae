package io.spg99.snapshot;

import io.spg99.postgres.wal.TimelineId;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A layer as a manifest names it.
 *
 * @param name the last part of its key
 * @param blocks the number of blocks in it, whether or not the manifest refers to them
 * @param bytes length of the object
 * @param owner the timeline that wrote it, which is part of its key and of its index's checksum; empty for the
 *     manifest's own timeline
 * @param blocksInTables how many of its blocks the manifest's run tables refer to, so that compaction need not load
 *     them
 */
public record Layer(String name, int blocks, long bytes, Optional<TimelineId> owner, int blocksInTables) {

    private static final Pattern NAME = Pattern.compile("[0-9A-F]{12}-[0-9A-F]{16}");

    public Layer {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("not a layer's name: name=" + name);
        }
        if (blocks < 1 || blocks > LayerFormat.MOST_BLOCKS || bytes < LayerFormat.HEADER + LayerFormat.tail(blocks)) {
            throw new IllegalArgumentException("not a layer: name=" + name + " blocks=" + blocks + " bytes=" + bytes);
        }
        if (blocksInTables < 0 || blocksInTables > blocks) {
            throw new IllegalArgumentException(
                    "more blocks are in use than the layer has: name=" + name + " used=" + blocksInTables);
        }
    }

    /** A layer of the manifest's own timeline that no run table refers to. */
    public Layer(String name, int blocks, long bytes) {
        this(name, blocks, bytes, Optional.empty(), 0);
    }

    public Layer withBlocksInTables(int count) {
        return count == blocksInTables ? this : new Layer(name, blocks, bytes, owner, count);
    }

    /** @param madeAtMillis when its writing began; {@code random} makes it unique */
    public static String name(long madeAtMillis, long random) {
        return "%012X-%016X".formatted(madeAtMillis & 0xFFFF_FFFF_FFFFL, random);
    }

    /**
     * Returns the name with half of its random digits replaced by the checksum in the layer's footer. The name then
     * proves that a replay has made the same layer, even if nothing is left of the object.
     */
    public static String withChecksum(String name, int checksum) {
        long random = Long.parseUnsignedLong(name.substring(name.indexOf('-') + 1), 16);
        return name(madeAtMillis(name), random << Integer.SIZE | Integer.toUnsignedLong(checksum));
    }

    /** Returns whether another layer of the same timeline has this one's bytes. It is false for an older program's. */
    public boolean isSameAs(Layer other) {
        return blocks == other.blocks
                && bytes == other.bytes
                && name.endsWith(other.name.substring(name.length() - 2 * Integer.BYTES));
    }

    /**
     * Returns when the writing of a layer began, in milliseconds since 1970. The name must be one that {@link #name}
     * has made.
     */
    public static long madeAtMillis(String name) {
        return Long.parseLong(name.substring(0, 12), 16);
    }

    public static boolean isName(String name) {
        return NAME.matcher(name).matches();
    }
}
