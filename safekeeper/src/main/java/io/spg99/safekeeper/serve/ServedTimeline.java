package io.spg99.safekeeper.serve;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.safekeeper.log.TimelineLog;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A timeline as the WAL server sees it: what may be read, and who is told when that changes. Thread-safe. */
public final class ServedTimeline {

    private final TimelineLog log;
    private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();

    /** Two of three Safekeepers have the WAL up to here. This is not stored, and is reported again after a restart. */
    private volatile Lsn quorum = Lsn.ZERO;

    /**
     * The quiet time is this many times as long with an attached writer, which may be alive although its stream is
     * down.
     */
    private static final int LONGER_FOR_A_WRITER = 20;

    /** The time of the last command from an owner, or of the last start or end of a writer's stream. */
    private volatile long usedAt;

    private volatile boolean attached;
    private volatile boolean followed;
    private volatile boolean withdrawn;

    public ServedTimeline(TimelineLog log) {
        this.log = log;
    }

    /**
     * @param now the time of a monotonic clock, in nanoseconds
     */
    public void used(long now, boolean toAWriter, boolean streams) {
        usedAt = now;
        attached = toAWriter;
        followed = streams;
    }

    /** Returns true if no writer has streamed or been prepared for that long. */
    public boolean isQuiet(long now, Duration time) {
        return !followed && now - usedAt >= time.toNanos() * (attached ? LONGER_FOR_A_WRITER : 1);
    }

    public boolean isFollowed() {
        return followed;
    }

    /** Returns true if this Safekeeper follows the writer, and has the WAL up to the last reported quorum position. */
    public boolean isAbreast() {
        return followed && !log.view().flushed().isBefore(quorum);
    }

    /** Tells the open streams that the timeline's files may disappear. */
    public void withdraw() {
        withdrawn = true;
    }

    boolean isWithdrawn() {
        return withdrawn;
    }

    public boolean hasStreams() {
        return !listeners.isEmpty();
    }

    public Lsn quorum() {
        return quorum;
    }

    public void quorum(Lsn position) {
        quorum = position;
        changed();
    }

    /** To be called whenever the log's view has changed. */
    public void changed() {
        listeners.forEach(Runnable::run);
    }

    public TimelineBase base() {
        return log.base();
    }

    public TimelineLog.View view() {
        return log.view();
    }

    /**
     * Returns the position up to which a client may read (W4). A Safekeeper may read all durable WAL, and other clients
     * only the WAL that the quorum has.
     */
    public Lsn limit(boolean peer) {
        Lsn flushed = log.view().flushed();
        return peer ? flushed : Lsn.min(flushed, quorum);
    }

    int read(WalHistory lineage, Lsn from, Lsn end, ByteBuffer into) throws IOException {
        return log.read(lineage, from, end, into);
    }

    public void listen(Runnable listener) {
        listeners.add(listener);
    }

    public void unlisten(Runnable listener) {
        listeners.remove(listener);
    }
}
