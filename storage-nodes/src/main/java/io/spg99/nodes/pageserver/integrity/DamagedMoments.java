package io.spg99.nodes.pageserver.integrity;

import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.retention.Fallback;
import io.spg99.storage.snapshot.Manifest;
import io.spg99.storage.snapshot.ManifestHeads;
import io.spg99.storage.snapshot.ObjectUser;
import io.spg99.storage.snapshot.SnapshotDamage;
import io.spg99.storage.snapshot.SnapshotStore;
import io.spg99.storage.wal.Lsn;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Says which moments of a database's history lack blocks because of a layer or of run tables. Blocks. */
final class DamagedMoments {

    private DamagedMoments() {}

    /** Returns a clause for the report, by the key of each marked or missing object that costs a moment. */
    static Map<String, String> of(ObjectStore bucket, List<StoredTimeline> timelines) throws IOException {
        SnapshotDamage damage = new SnapshotDamage(bucket, SnapshotDamage.Suspects.NONE);
        Map<String, String> ranges = new HashMap<>();
        for (StoredTimeline timeline : timelines) {
            Map<String, Lsn> begins = new HashMap<>();
            Map<String, String> ends = new HashMap<>();
            List<ManifestHeads.Head> heads = new ManifestHeads(Pass.PARALLEL)
                    .list(new SnapshotStore(bucket, timeline.id()))
                    .readable();
            for (int i = 0; i < heads.size(); i++) {
                for (String key : unavoidable(bucket, timeline, heads.get(i), damage)) {
                    begins.putIfAbsent(key, heads.get(i).end());
                    ends.put(
                            key, i + 1 < heads.size() ? "to " + heads.get(i + 1).end() : "on");
                }
            }
            begins.forEach((key, begin) -> ranges.merge(
                    key, "from LSN %s %s".formatted(begin, ends.get(key)), (some, more) -> some + ", and " + more));
        }
        ranges.replaceAll((key, range) -> "the moments %s stay damaged".formatted(range));
        return ranges;
    }

    /** Returns the damaged objects of a snapshot, unless a branch can begin at an earlier one. */
    private static Set<String> unavoidable(
            ObjectStore bucket, StoredTimeline timeline, ManifestHeads.Head head, SnapshotDamage damage)
            throws IOException {
        Optional<Manifest> manifest = new ObjectUser(timeline.id(), head.name()).read(bucket);
        return manifest.isEmpty()
                        || Fallback.from(bucket, timeline.base(), manifest.get(), damage)
                                .isPresent()
                ? Set.of()
                : damage.objectsOf(manifest.get());
    }
}
