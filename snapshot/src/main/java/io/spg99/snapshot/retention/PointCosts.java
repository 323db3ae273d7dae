package io.spg99.snapshot.retention;

import io.spg99.base.thread.Parallel;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.ManifestCodec;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds out what restore points keep in object storage beyond a database's present state. */
public final class PointCosts {

    private static final int REQUESTS_AT_ONCE = 8;

    private PointCosts() {}

    /** Returns the bytes for each restore point. A layer that several points share counts for each of them. Blocks. */
    public static Map<TimelineId, Long> of(ObjectStore objects, TimelineId current, List<TimelineId> points)
            throws IOException {
        Set<StoredObject> live = Set.copyOf(newestObjects(objects, current));
        return Parallel.map(
                        points,
                        REQUESTS_AT_ONCE,
                        point -> Map.entry(point, bytesBeyond(live, newestObjects(objects, point))))
                .stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    private static long bytesBeyond(Set<StoredObject> live, List<StoredObject> ofPoint) {
        return ofPoint.stream()
                .filter(object -> !live.contains(object))
                .mapToLong(StoredObject::bytes)
                .sum();
    }

    private static List<StoredObject> newestObjects(ObjectStore objects, TimelineId timeline) throws IOException {
        SnapshotStore store = new SnapshotStore(objects, timeline);
        List<String> names = store.names();
        if (names.isEmpty()) {
            return List.of();
        }
        ManifestCodec.Head head = store.readHead(names.getLast());
        return store.objectsOf(head.manifest().layers(), head.tableObjects());
    }
}
