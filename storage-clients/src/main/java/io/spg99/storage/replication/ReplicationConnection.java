package io.spg99.storage.replication;

import io.spg99.postgres.wal.Lsn;
import java.io.Closeable;
import org.jspecify.annotations.Nullable;

/**
 * The port for one physical replication connection. Its methods block and are for one thread, but any thread may call
 * {@link #cut}.
 *
 * <pre>
 * IDENTIFY_SYSTEM                              -> identify()
 * CREATE_REPLICATION_SLOT x TEMPORARY PHYSICAL -> claim()
 * CREATE_REPLICATION_SLOT x PHYSICAL           -> ensureSlot()
 * READ_REPLICATION_SLOT x                      -> slotPosition()
 * the same, and a second slot x_out            -> shutOut()
 * START_REPLICATION PHYSICAL X/X TIMELINE n    -> start(), startWithSlot(), then receive() and poll() until null and ended
 * standby status update                        -> status(), confirm()
 * </pre>
 */
public interface ReplicationConnection extends Closeable {

    /** What IDENTIFY_SYSTEM says. */
    record Identity(long systemIdentifier, int generation, Lsn position) {}

    /** Makes connections. */
    @FunctionalInterface
    interface Connector {
        ReplicationConnection open(ReplicationTarget target) throws ReplicationException;
    }

    Identity identify() throws ReplicationException;

    /**
     * Ensures that no other connection to this PostgreSQL uses {@code name} until this one ends. A standby that counts
     * in {@code synchronous_standby_names} must call it before {@link #start}. PostgreSQL counts connections and not
     * names, so a standby that reconnects while its former connection is half open would count twice.
     *
     * @throws ReplicationException if another connection still has the name
     */
    void claim(String name) throws ReplicationException;

    /**
     * Bars {@code name} from this PostgreSQL for good, so that {@link #claim} fails for it from now on. Repeating the
     * call is harmless.
     *
     * @throws ReplicationException if a connection still has the name
     */
    void shutOut(String name) throws ReplicationException;

    /**
     * Creates the physical slot {@code name} unless it exists. The slot retains WAL from the server's last checkpoint
     * on.
     */
    void ensureSlot(String name) throws ReplicationException;

    /**
     * Returns the position from which the slot {@code name} retains WAL, or null if it does not exist or retains none.
     */
    @Nullable
    Lsn slotPosition(String name) throws ReplicationException;

    /** Begins the stream at {@code from}, of the lineage whose last term is {@code generation}. */
    void start(Lsn from, int generation) throws ReplicationException;

    /**
     * Like {@link #start}, but streams through the slot {@code name}, which then advances with {@link #confirm}.
     *
     * @throws ReplicationException also if another connection uses the slot
     */
    void startWithSlot(String name, Lsn from, int generation) throws ReplicationException;

    /** Waits for the next message; null when the server has ended the stream. */
    @Nullable
    ReplicationMessage receive() throws ReplicationException;

    /** The next message if one has begun to arrive, else null. */
    @Nullable
    ReplicationMessage poll() throws ReplicationException;

    /** Tells the server, at once, that everything before {@code flushed} is durable here. */
    void status(Lsn flushed) throws ReplicationException;

    /**
     * Like {@link #status}, but waits until the server has processed the report. WAL that arrives meanwhile is dropped.
     */
    void confirm(Lsn flushed) throws ReplicationException;

    /** Breaks the connection at once, so that a blocked call throws an exception. Any thread may call it. */
    void cut();

    /** Closes the connection without a termination message, because the stream may be in any state. */
    @Override
    void close();
}
