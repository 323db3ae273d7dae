package io.spg99.snapshot.damage;

import io.spg99.base.fair.FairPermits;
import io.spg99.base.fair.Requester;
import io.spg99.snapshot.LayerCopy;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ObjectBytes;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Looks for damage in the newest objects of a snapshot, which no scrub may have read yet. It takes one round trip, so a
 * seal can run it beside its replay. Thread-safe; blocks.
 */
public final class NewestObjectsCheck implements SnapshotDamage.Suspects {

    private static final int MOST_OBJECTS = 32;

    /** An object that does not fit into this many bytes has only its length checked. */
    private static final long MOST_BYTES = 16 << 20;

    private final ObjectStore objects;

    /** These permits bound the memory when many seals run at once. */
    private final FairPermits checks = new FairPermits(2);

    public NewestObjectsCheck(ObjectStore objects) {
        this.objects = objects;
    }

    @Override
    public Set<String> in(Manifest manifest) throws IOException {
        return inTurnOf(Requester.of(manifest.timeline().value())).in(manifest);
    }

    /** Returns the same check for a caller that knows the tenant. */
    public SnapshotDamage.Suspects inTurnOf(Requester requester) {
        return manifest -> checks.with(requester, () -> check(manifest, ranges(manifest)));
    }

    /** An earlier snapshot cannot do without an object of another timeline, so those are left out. */
    private List<ObjectRange> ranges(Manifest manifest) {
        SnapshotStore store = new SnapshotStore(objects, manifest.timeline());
        List<StoredObject> newest = store.objectsOf(manifest).stream()
                .filter(object -> store.owns(object.key()))
                .sorted(Comparator.comparing(StoredObject::key).reversed())
                .limit(MOST_OBJECTS)
                .toList();
        List<ObjectRange> ranges = new ArrayList<>();
        long room = MOST_BYTES;
        for (StoredObject object : newest) {
            int length = object.bytes() <= room ? (int) object.bytes() : 1;
            ranges.add(new ObjectRange(object.key(), object.bytes() - length, length));
            room -= length;
        }
        return ranges;
    }

    private Set<String> check(Manifest manifest, List<ObjectRange> ranges) throws IOException {
        Set<String> suspects = new HashSet<>();
        List<byte[]> contents;
        try {
            contents = objects.read(ranges);
        } catch (FileNotFoundException | EOFException e) {
            for (ObjectRange range : ranges) {
                suspects.addAll(ranges.size() == 1 ? Set.of(range.key()) : check(manifest, List.of(range)));
            }
            return suspects;
        }
        for (int i = 0; i < ranges.size(); i++) {
            if (ranges.get(i).offset() == 0 && !isIntact(manifest, ranges.get(i).key(), contents.get(i))) {
                suspects.add(ranges.get(i).key());
            }
        }
        return suspects;
    }

    private boolean isIntact(Manifest manifest, String key, byte[] content) throws IOException {
        Optional<StoredLayer> layer = StoredLayer.find(objects, manifest, key);
        if (layer.isEmpty()) {
            return StoredTables.find(objects, manifest, key).orElseThrow().areIn(content);
        }
        ObjectBytes bytes =
                range -> Arrays.copyOfRange(content, (int) range.offset(), (int) Math.min(range.end(), content.length));
        LayerCopy copy = new LayerCopy(layer.get().source(), bytes, false);
        return copy.problem().isEmpty() && !copy.mayBeRebuilt();
    }
}
