package io.spg99.snapshot.retention;

import io.spg99.base.thread.Parallel;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.List;

/** Finds out how far a timeline can be replayed from object storage, also if the archive has lost an object. */
public final class ArchiveEnd {

    private ArchiveEnd() {}

    /** Like {@link #pastGaps}, for a caller that has listed nothing yet. */
    public static WalArchive.End of(ObjectStore objects, TimelineBase base) throws IOException {
        WalArchive archive = new WalArchive(objects, base.timeline(), base.segmentSize());
        SnapshotStore snapshots = new SnapshotStore(objects, base.timeline());
        Parallel.Both<WalArchive.End, List<String>> found = Parallel.both(() -> archive.end(base), snapshots::names);
        return pastGaps(archive, base, snapshots, found.first(), found.second());
    }

    /**
     * Returns the end of the WAL that follows a snapshot beyond the first gap, or else {@code firstGap}. A gap before a
     * snapshot costs only the moments in between. It makes no request if no snapshot lies beyond the gap. Blocks.
     *
     * @param firstGap what {@link WalArchive#end(TimelineBase)} has returned
     * @param names those of the timeline's manifests, the oldest first
     */
    public static WalArchive.End pastGaps(
            WalArchive archive, TimelineBase base, SnapshotStore snapshots, WalArchive.End firstGap, List<String> names)
            throws IOException {
        for (String name : names.reversed()) {
            if (!SnapshotStore.endOf(name).isAfter(firstGap.end())) {
                break;
            }
            try {
                Manifest manifest = snapshots.read(name);
                WalArchive.End later = archive.end(base, manifest.walStart());
                if (!later.end().isBefore(manifest.end())) {
                    return later;
                }
            } catch (FileNotFoundException | CorruptSnapshotException e) {
                // No replay can begin at this snapshot, but perhaps at an earlier one.
            }
        }
        return firstGap;
    }
}
