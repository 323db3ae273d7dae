package io.spg99.lifecycle.model;

import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.ValueType;

/**
 * The settings that let others read a database.
 *
 * @param logicalReplication whether consumers may have slots and stream changes
 * @param replicas           the most read replicas that may run
 */
public record Readers(boolean logicalReplication, int replicas) {

    /** The most replicas of a database, which bounds their lists in messages between nodes. */
    public static final int MAX_REPLICAS = ((ValueType.Count) DatabaseSetting.REPLICAS.type()).most();

    public static final Readers NONE = new Readers(false, 0);
}
