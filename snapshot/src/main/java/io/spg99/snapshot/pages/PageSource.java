package io.spg99.snapshot.pages;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.IndexCache;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.Optional;

/** Where the computes of one node read snapshots from. Any thread may call it. */
public interface PageSource {

    /**
     * The snapshot that a generation starts from.
     *
     * @param objects     for all of the generation's reads and writes of its timeline
     * @param store       the timeline's snapshots in {@code objects}
     * @param snapshot    empty if the timeline has none yet
     * @param prewarmList reads the newest prewarm list
     */
    record Start(ObjectStore objects, SnapshotStore store, Optional<Manifest> snapshot, PrewarmList prewarmList) {}

    @FunctionalInterface
    interface PrewarmList {
        /** Reads the list. Blocks. */
        HotBlocks.Remembered read() throws IOException;
    }

    /**
     * Finds the newest snapshot. Blocks.
     *
     * @param previous no snapshot has WAL of a later generation than this one
     */
    Start start(TimelineId timeline, int previous, IndexCache indexes) throws IOException;

    /** Returns the store through which a timeline's objects are read. */
    ObjectStore objects(TimelineId timeline);

    /** Whether a read may take a network round trip, so that many should be in flight. */
    boolean isRemote();

    /** Whether a timeline's reads go to a bucket at present, because no Pageserver answers. Does not block. */
    default boolean readsBucket(TimelineId timeline) {
        return false;
    }

    /** Returns false if no Pageserver can be reached, or if object storage fails. Blocks for one request. */
    default boolean canMakeSnapshots(TimelineId timeline) {
        return true;
    }

    /** Reads a store that is as near as a cache would be. */
    static PageSource local(ObjectStore objects) {
        return new PageSource() {
            @Override
            public Start start(TimelineId timeline, int previous, IndexCache indexes) throws IOException {
                SnapshotStore store = new SnapshotStore(objects, timeline, indexes);
                return new Start(objects, store, store.newest(), new HotBlocks(objects, timeline)::newest);
            }

            @Override
            public ObjectStore objects(TimelineId timeline) {
                return objects;
            }

            @Override
            public boolean isRemote() {
                return false;
            }
        };
    }
}
