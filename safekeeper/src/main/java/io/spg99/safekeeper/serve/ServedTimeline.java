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

    /** Two of three Safekeepers have the WAL up to here; in memory only, told anew after a restart. */
    private volatile Lsn quorum = Lsn.ZERO;

    /** A writer whose stream is down may be there all the same. */
    private static final int LONGER_FOR_A_WRITER = 20;

    /** When an owner said something last, or a writer's stream came or went. */
    private volatile long usedAt;

    private volatile boolean attached;
    private volatile boolean followed;
    private volatile boolean withdrawn;

    public ServedTimeline(TimelineLog log) {
        this.log = log;
    }

    /** @param now of a clock that only goes on, in nanoseconds */
    public void used(long now, boolean toAWriter, boolean streams) {
        usedAt = now;
        attached = toAWriter;
        followed = streams;
    }

    /** True if nobody writes, or has prepared to, for that long. */
    public boolean isQuiet(long now, Duration time) {
        return !followed && now - usedAt >= time.toNanos() * (attached ? LONGER_FOR_A_WRITER : 1);
    }

    public boolean isFollowed() {
        return followed;
    }

    /** True if its writer is followed, and what the quorum was last said to have is here too. */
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

    /** Up to where a client may read (W4): a Safekeeper all that is durable here, others what the quorum has. */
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
