package io.spg99.compute.capacity;

/** Why a server is started. Servers that wait for room are admitted in this order. */
public enum Urgency {
    /** The server is admitted at once, whatever the node has left: it is the system database, or the spare. */
    ALWAYS,
    /** It replaces a writer that was lost, and may use all of the node's memory. */
    LOST_WRITER,
    WAKE,
    /** It is a candidate or a replica, so its database has a writer that serves meanwhile. */
    GROWTH,
    /** It is a database's standby, which ends when any other server needs its memory. */
    STANDBY
}
