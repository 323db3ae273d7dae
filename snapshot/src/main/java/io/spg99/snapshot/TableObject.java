package io.spg99.snapshot;

import io.spg99.postgres.wal.TimelineId;
import java.util.Optional;

/**
 * An object that holds run tables: the magic {@code SPGT} and a version, both u32, and then one table after the other.
 * It is named like a layer and stored among the layers, so the same rules protect and delete it.
 *
 * @param owner has the same meaning as in {@link Layer}
 */
public record TableObject(String name, int bytes, Optional<TimelineId> owner) {

    public static final int MAGIC = 0x54475053;
    public static final int VERSION = 1;
    public static final int HEADER = 8;

    private static final String COPY = ".copy";

    /** Only a repair reads the copy. Programs of format 3 wrote none. */
    public static String copyKey(String key) {
        return key + COPY;
    }

    /** Returns the key of the object that decides whether this one is kept: its original, or else itself. */
    public static String originalKey(String key) {
        return key.endsWith(COPY) || DamageMarks.isOne(key) ? key.substring(0, key.lastIndexOf('.')) : key;
    }

    public TableObject {
        if (!Layer.isName(name) || bytes < HEADER) {
            throw new IllegalArgumentException("not an object of run tables: name=" + name + " bytes=" + bytes);
        }
    }
}
