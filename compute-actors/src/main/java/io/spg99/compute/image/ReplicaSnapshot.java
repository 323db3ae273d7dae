package io.spg99.compute.image;

import io.spg99.base.time.ClusterClock;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.retention.SnapshotHold;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;

/**
 * The snapshot that a replica reads, and its hold in object storage. One thread at a time may call the methods that
 * block. Any thread may call {@link #isLost}.
 */
public final class ReplicaSnapshot {

    /** The cache through which the replica reads. */
    @FunctionalInterface
    interface Cache {
        /** Returns false if the directory goes on reading its present snapshot. */
        boolean switchTo(Path pgdata, Manifest next) throws IOException;
    }

    private static final SecureRandom HOLD_IDS = new SecureRandom();

    private final StartFiles.Chosen first;
    private final SnapshotStore store;
    private final Cache cache;
    private final InstantSource clock;

    private volatile SnapshotHold hold;
    private volatile boolean renewalRefused;
    private Instant renewedAt;
    private Lsn end;

    /** The snapshots up to here were considered already. It spares a listing while nothing changes. */
    private Lsn considered;

    ReplicaSnapshot(StartFiles.Chosen first, SnapshotStore store, Manifest manifest, Cache cache, InstantSource clock)
            throws IOException {
        this.first = first;
        this.store = store;
        this.cache = cache;
        this.clock = clock;
        this.end = manifest.end();
        this.considered = end;
        this.renewedAt = clock.instant();
        this.hold = take(manifest);
    }

    private SnapshotHold take(Manifest manifest) throws IOException {
        return SnapshotHold.take(store, manifest, clock, HOLD_IDS.nextLong())
                .orElseThrow(() -> new IOException("the snapshot was deleted meanwhile: end=" + manifest.end()));
    }

    /** Returns the files that the replica starts from. */
    public StartFiles.Chosen first() {
        return first;
    }

    public Lsn end() {
        return end;
    }

    /**
     * Switches to the newest snapshot that the replica has replayed. A later one would give it pages from its future.
     * Unlike a writer, a replica need not wait for its transactions, because all its pages come from redo anyway.
     */
    public void advance(Path pgdata, Lsn published, Lsn replayed) throws IOException {
        Lsn limit = Lsn.min(published, replayed);
        if (!limit.isAfter(considered)) {
            return;
        }
        Optional<Manifest> next =
                store.newestUpTo(limit).filter(newest -> newest.end().isAfter(end));
        if (next.isPresent()) {
            switchTo(pgdata, next.get());
        }
        considered = limit;
    }

    private void switchTo(Path pgdata, Manifest next) throws IOException {
        SnapshotHold taken = take(next);
        SnapshotHold unused = taken;
        try {
            if (cache.switchTo(pgdata, next)) {
                unused = hold;
                hold = taken;
                end = next.end();
            }
        } finally {
            unused.release();
        }
    }

    public void renewIfDue() throws IOException {
        Instant now = clock.instant();
        if (!now.isBefore(renewedAt.plus(SnapshotHold.RENEW_EVERY)) || ClusterClock.isAhead(renewedAt, now)) {
            renewalRefused = renewalRefused || !hold.renew();
            renewedAt = now;
        }
    }

    /** Returns true if the snapshot's objects may be deleted. The replica must then end. */
    public boolean isLost() {
        SnapshotHold checked = hold;
        // A switch may have replaced and released it in between.
        return renewalRefused || (checked.isExpired() && checked.equals(hold));
    }

    public void release() throws IOException {
        hold.release();
    }
}
