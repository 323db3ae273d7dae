package io.spg99.pageserver.integrity;

import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.damage.SnapshotDamage;
import io.spg99.snapshot.retention.FallbackSearch;
import io.spg99.snapshot.retention.ManifestHeads;
import io.spg99.snapshot.retention.ObjectUser;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Says which moments of a database's history lack blocks because of a layer or of run tables. Blocks. */
final class DamagedMoments {

    private DamagedMoments() {}

    /** Returns a clause for the report, by the key of each marked or missing object that costs a moment. */
    static Map<String, String> of(ObjectStore bucket, List<StoredTimeline> timelines) throws IOException {
        SnapshotDamage damage = new SnapshotDamage(bucket);
        Map<String, String> ranges = new HashMap<>();
        for (StoredTimeline timeline : timelines) {
            FallbackSearch fallbacks = new FallbackSearch(bucket, timeline.base(), damage);
            Map<String, Lsn> begins = new HashMap<>();
            Map<String, String> ends = new HashMap<>();
            List<ManifestHeads.Head> heads = new ManifestHeads(VerificationPass.PARALLEL)
                    .list(new SnapshotStore(bucket, timeline.id()))
                    .readable();
            for (int i = 0; i < heads.size(); i++) {
                Optional<Manifest> manifest =
                        new ObjectUser(timeline.id(), heads.get(i).name()).read(bucket);
                if (manifest.isEmpty() || fallbacks.intact(manifest.get()).isPresent()) {
                    continue;
                }
                for (String key : damage.objectsOf(manifest.get())) {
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
}
