package io.spg99.storage.snapshot;

import io.spg99.storage.wal.TimelineId;
import java.util.Optional;

/**
 * An object that holds run tables: the magic {@code SPGT} and a version, both u32, and then one table after the other.
 * It is named like a layer and stored among the layers, so the same rules protect and delete it.
 *
 * @param owner as of a {@link Layer}
 */
public record TableObject(String name, int bytes, Optional<TimelineId> owner) {

    static final int MAGIC = 0x54475053;
    static final int VERSION = 1;
    static final int HEADER = 8;

    public TableObject {
        if (!Layer.isName(name) || bytes < HEADER) {
            throw new IllegalArgumentException("not an object of run tables: name=" + name + " bytes=" + bytes);
        }
    }
}
