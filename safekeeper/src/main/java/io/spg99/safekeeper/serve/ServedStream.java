package io.spg99.safekeeper.serve;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.safekeeper.log.TimelineLog;
import io.spg99.storage.replication.ReplicationException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Decides which WAL may be sent next on one stream to one client (W4). It does not know the connection. */
public final class ServedStream {

    private final ServedTimeline served;
    private final boolean peer;

    /** Lineage up to the requested generation. */
    private final WalHistory lineage;

    private Lsn position;

    private ServedStream(ServedTimeline served, boolean peer, WalHistory lineage, Lsn position) {
        this.served = served;
        this.peer = peer;
        this.lineage = lineage;
        this.position = position;
    }

    /**
     * Begins at {@code from} a stream of the lineage whose last term is {@code generation}.
     *
     * @param peer the client is a Safekeeper of this platform
     * @throws ReplicationException with an SQLSTATE, if there is no such WAL here
     */
    public static ServedStream open(ServedTimeline served, boolean peer, Lsn from, int generation)
            throws ReplicationException {
        TimelineLog.View view = served.view();
        Optional<WalHistory> lineage = lineage(view, generation);
        if (lineage.isEmpty()) {
            throw new ReplicationException(
                    "generation " + generation + " is not in this timeline's history here", "58P01");
        }
        if (from.isBefore(view.horizon())) {
            throw new ReplicationException(
                    "requested WAL segment has already been removed: the WAL here begins at " + view.horizon(),
                    "58P01");
        }
        if (from.isAfter(view.flushed())) {
            throw new ReplicationException(
                    "requested starting point " + from + " is ahead of the WAL flush position of this server "
                            + view.flushed(),
                    "55000");
        }
        return new ServedStream(served, peer, lineage.get(), from);
    }

    /** Returns the lineage up to a generation; empty if the generation is not part of it. */
    static Optional<WalHistory> lineage(TimelineLog.View view, int generation) {
        return Optional.of(view.history().upToGeneration(generation))
                .filter(lineage -> lineage.last().generation() == generation);
    }

    public WalHistory lineage() {
        return lineage;
    }

    int generation() {
        return lineage.last().generation();
    }

    /** Next byte to be sent. */
    public Lsn position() {
        return position;
    }

    /**
     * Returns the position up to which WAL may be sent now.
     *
     * @throws IOException if what was sent last is no longer part of the timeline
     */
    public Lsn end() throws IOException {
        Lsn common = common(served.view());
        if (position.isAfter(common)) {
            throw new IOException("the requested WAL is no longer part of the timeline");
        }
        return Lsn.min(served.limit(peer), common);
    }

    /** Returns true if this generation was sent to its end and a later one continues from there. */
    public boolean isOver() {
        TimelineLog.View view = served.view();
        return view.generation() > generation() && position.equals(common(view));
    }

    /** The data must belong to the requested lineage, even if the log was truncated meanwhile. */
    private Lsn common(TimelineLog.View view) {
        return lineage.commonEnd(view.flushed(), view.history(), view.flushed());
    }

    /**
     * Reads the next bytes of the stream.
     *
     * @param end as last told by {@link #end}
     * @return number of bytes, at least one
     */
    public int read(ByteBuffer into, Lsn end) throws IOException {
        int read = served.read(lineage, position, end, into);
        if (read == 0) {
            throw new IOException("WAL missing");
        }
        position = position.plus(read);
        return read;
    }
}
