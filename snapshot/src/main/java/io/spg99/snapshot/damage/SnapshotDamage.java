package io.spg99.snapshot.damage;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.DamageMarks;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds out what snapshots cannot read. It examines the objects that are missing, that have one of the
 * {@link DamageMarks}, or that the caller suspects, and reads each layer once. For one thread; methods block.
 */
public final class SnapshotDamage {

    /** Names further objects of a snapshot that may be damaged. */
    @FunctionalInterface
    public interface Suspects {

        Suspects NONE = manifest -> Set.of();

        Set<String> in(Manifest manifest) throws IOException;
    }

    private final ObjectStore objects;
    private final Suspects suspects;
    private final Set<TimelineId> listed = new HashSet<>();
    private final Set<String> stored = new HashSet<>();
    private final Set<String> suspected = new HashSet<>();
    private final Set<String> asked = new HashSet<>();
    private final Map<String, StoredLayer.State> states = new HashMap<>();

    public SnapshotDamage(ObjectStore objects) {
        this(objects, Suspects.NONE);
    }

    public SnapshotDamage(ObjectStore objects, Suspects suspects) {
        this.objects = objects;
        this.suspects = suspects;
    }

    /** Returns the keys of the objects that are missing, or of which the snapshot needs a part that cannot be read. */
    public Set<String> objectsOf(Manifest manifest) throws IOException {
        if (asked.add(manifest.timeline() + "/" + SnapshotStore.name(manifest))) {
            suspected.addAll(suspects.in(manifest));
        }
        return knownObjectsOf(manifest);
    }

    /** Does the same without asking for further suspects. */
    public Set<String> knownObjectsOf(Manifest manifest) throws IOException {
        Set<String> keys = new TreeSet<>();
        for (String key : examined(manifest)) {
            if (!stored.contains(key) || !lostIn(key, manifest).isEmpty()) {
                keys.add(key);
            }
        }
        return keys;
    }

    /** Returns true if one snapshot can read more than another of the same state, and lacks no block that this has. */
    public boolean isBetter(Manifest one, Manifest other) throws IOException {
        Map<String, BitSet> ofOne = blocksOf(one);
        Map<String, BitSet> ofOther = blocksOf(other);
        return !ofOne.equals(ofOther)
                && ofOne.entrySet().stream()
                        .allMatch(file -> file.getValue().stream()
                                .allMatch(ofOther.getOrDefault(file.getKey(), new BitSet())::get));
    }

    private Map<String, BitSet> blocksOf(Manifest manifest) throws IOException {
        Map<String, BitSet> all = new HashMap<>();
        for (String key : examined(manifest)) {
            lostIn(key, manifest)
                    .forEach((path, blocks) ->
                            all.computeIfAbsent(path, first -> new BitSet()).or(blocks));
        }
        return all;
    }

    private List<String> examined(Manifest manifest) throws IOException {
        List<String> keys = new ArrayList<>();

        for (StoredObject object : new SnapshotStore(objects, manifest.timeline()).objectsOf(manifest)) {
            String key = object.key();
            TimelineId owner = StoredLayer.ownerOf(key);
            if (listed.add(owner)) {
                List<String> listing = objects.list(new SnapshotStore(objects, owner).layers());
                stored.addAll(listing);
                suspected.addAll(DamageMarks.in(listing));
            }
            if (!stored.contains(key) || suspected.contains(key)) {
                keys.add(key);
            }
        }
        return keys;
    }

    /** Returns the blocks that the snapshot cannot read because of one of its objects, by the path of their file. */
    private Map<String, BitSet> lostIn(String key, Manifest manifest) throws IOException {
        Optional<StoredLayer> layer = StoredLayer.find(objects, manifest, key);
        if (layer.isPresent()) {
            StoredLayer.State state = states.get(key);
            if (state == null) {
                state = layer.get().state(true);
                states.put(key, state);
            }
            return layer.get().lostBlocks(state, manifest);
        }
        Optional<StoredTables> tables = StoredTables.find(objects, manifest, key);
        Optional<StoredTables.Fault> fault = tables.isPresent() ? tables.get().check(key) : Optional.empty();
        Map<String, BitSet> lost = new HashMap<>();
        for (String path : fault.map(StoredTables.Fault::files).orElse(List.of())) {
            lost.computeIfAbsent(path, first -> new BitSet())
                    .set(0, manifest.file(path).orElseThrow().blocks());
        }
        return lost;
    }
}
