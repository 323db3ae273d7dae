package io.spg99.snapshot.retention;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.damage.StoredLayer;
import io.spg99.storage.object.ObjectStore;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** The oldest manifest of a timeline that names a layer or an object of run tables. Later ones use no more of it. */
public record ObjectUser(TimelineId timeline, String manifest) {

    private static final int PARALLEL = 8;

    /** Follows the pins from a timeline to all its branches, and returns the users of its objects by key. Blocks. */
    public static Map<String, List<ObjectUser>> ofObjectsOf(ObjectStore objects, TimelineId owner) throws IOException {
        SnapshotStore owned = new SnapshotStore(objects, owner);
        Map<String, List<ObjectUser>> users = new TreeMap<>();
        Set<TimelineId> visited = new HashSet<>(Set.of(owner));
        Deque<TimelineId> open = new ArrayDeque<>(visited);
        while (!open.isEmpty()) {
            TimelineId timeline = open.remove();
            in(
                            timeline,
                            new ManifestHeads(PARALLEL)
                                    .list(new SnapshotStore(objects, timeline))
                                    .readable())
                    .forEach((key, user) -> {
                        if (owned.owns(key)) {
                            users.computeIfAbsent(key, absent -> new ArrayList<>())
                                    .add(user);
                        }
                    });
            new Pins(objects)
                    .on(timeline, PARALLEL).children().stream()
                            .filter(visited::add)
                            .forEach(open::add);
        }
        return users;
    }

    /** Returns the user of each object that these manifests of one timeline name, in their order. */
    public static Map<String, ObjectUser> in(TimelineId timeline, List<ManifestHeads.Head> manifests) {
        Map<String, ObjectUser> users = new LinkedHashMap<>();
        for (ManifestHeads.Head head : manifests) {
            ObjectUser user = new ObjectUser(timeline, head.name());
            head.objects().forEach(object -> users.putIfAbsent(object.key(), user));
        }
        return users;
    }

    /** Returns the manifests of all users of one object. Blocks. */
    public static List<Manifest> manifestsOf(ObjectStore objects, String key) throws IOException {
        return read(objects, ofObjectsOf(objects, StoredLayer.ownerOf(key)).getOrDefault(key, List.of()));
    }

    /** Reads the manifests of these users. Blocks. */
    public static List<Manifest> read(ObjectStore objects, Collection<ObjectUser> users) throws IOException {
        List<Manifest> manifests = new ArrayList<>();
        for (ObjectUser user : users) {
            user.read(objects).ifPresent(manifests::add);
        }
        return manifests;
    }

    /** Reads this user's manifest. The result is empty if a collector has deleted it since it was listed. Blocks. */
    public Optional<Manifest> read(ObjectStore objects) throws IOException {
        try {
            return Optional.of(new SnapshotStore(objects, timeline).read(manifest));
        } catch (FileNotFoundException e) {
            return Optional.empty();
        }
    }
}
