package io.spg99.lifecycle.model;

/**
 * The settings that let others read a database.
 *
 * @param logicalReplication whether consumers may have slots and stream changes
 * @param replicas           the most read replicas that may run
 */
public record Readers(boolean logicalReplication, int replicas) {

    public static final Readers NONE = new Readers(false, 0);
}
