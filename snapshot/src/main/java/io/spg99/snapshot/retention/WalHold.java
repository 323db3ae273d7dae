package io.spg99.snapshot.retention;

import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.util.List;

/**
 * Keeps a timeline's archived WAL for its replication slots, also while the database sleeps. It has no state, and all
 * methods block and can be repeated. Positions only rise, so a late call of a former writer takes no WAL away.
 */
public final class WalHold {

    private final ObjectStore objects;
    private final TimelineBase base;
    private final SnapshotStore store;

    public WalHold(ObjectStore objects, TimelineBase base) {
        this.objects = objects;
        this.base = base;
        this.store = new SnapshotStore(objects, base.timeline());
    }

    /**
     * Keeps all WAL from a position on, and declares that no slot will need earlier WAL again.
     *
     * @param from not beyond the WAL that has the quorum
     * @return false if that WAL may already have been deleted
     */
    public boolean keepFrom(Lsn from) throws IOException {
        List<Lsn> earlier = ReaderHolds.on(store).wal();
        if (earlier.stream().anyMatch(from::isBefore)) {
            return false;
        }
        String key = ReaderHolds.walKey(store, from);
        objects.putIfAbsent(key, new byte[0]);
        if (ReaderHolds.isKeptWithoutHold(store, from)) {
            // A listing is not atomic, and may miss both the old and the new key. Only here is that harmless.
            deleteBefore(earlier, from);
            return true;
        }
        if (earlier.isEmpty()) {
            objects.delete(key);
            return false;
        }
        return !new WalArchive(objects, base.timeline(), base.segmentSize())
                .begin(base)
                .isAfter(from);
    }

    /** @param now a position with the quorum, at which the timeline has no slot */
    public void release(Lsn now) throws IOException {
        deleteBefore(ReaderHolds.on(store).wal(), now);
    }

    private void deleteBefore(List<Lsn> holds, Lsn end) throws IOException {
        for (Lsn hold : holds) {
            if (hold.isBefore(end)) {
                objects.delete(ReaderHolds.walKey(store, hold));
            }
        }
    }
}
