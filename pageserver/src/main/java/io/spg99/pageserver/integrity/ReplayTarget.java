package io.spg99.pageserver.integrity;

import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.snapshot.retention.ManifestHeads;
import io.spg99.snapshot.retention.ObjectUser;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** The snapshot whose replay writes a layer or an object of run tables again. */
record ReplayTarget(StoredTimeline timeline, Manifest manifest) {

    /**
     * Chooses the owner's oldest manifest that names the object. If only branches still use the object, that is the first
     * manifest that was made after it.
     *
     * @param timelines those of the database that is being repaired
     * @throws IOException with the reason, if no replay can give the object
     */
    static ReplayTarget of(ObjectStore bucket, List<StoredTimeline> timelines, String key) throws IOException {
        StoredTimeline owner = timelines.stream()
                .filter(timeline -> timeline.id().equals(PageKeys.timelineOf(key)))
                .findFirst()
                .orElseThrow(
                        () -> new IOException(
                                "only the timeline that wrote them can be replayed: repair the parent of this branch, if it has one"));
        SnapshotStore store = new SnapshotStore(bucket, owner.id());
        List<ManifestHeads.Head> heads =
                new ManifestHeads(VerificationPass.PARALLEL).list(store).readable();
        String name = Optional.ofNullable(ObjectUser.in(owner.id(), heads).get(key))
                .map(ObjectUser::manifest)
                .or(() -> heads.stream()
                        .filter(head -> head.madeAtMillis() >= Layer.madeAtMillis(VerificationPass.nameOf(key)))
                        .map(ManifestHeads.Head::name)
                        .findFirst())
                .orElseThrow(() -> new IOException("no snapshot from after them is left"));
        return new ReplayTarget(owner, store.read(name));
    }

    String name() {
        return SnapshotStore.name(manifest);
    }

    /** Returns the snapshot as a replay makes it. */
    SnapshotReader replay(RepairTools tools) throws IOException {
        return tools.replays().of(timeline, name(), manifest.hasPatches()).reader();
    }

    /** An object that a replay has written. */
    record Written(ObjectStore place, String key) {}

    /** @param wanted returns the keys of the right objects in a manifest */
    Optional<Written> find(RepairTools tools, Function<Manifest, Stream<String>> wanted) throws IOException {
        // A deleted snapshot may have had patches, although this one has none.
        for (boolean patches : manifest.hasPatches() ? List.of(true) : List.of(true, false)) {
            LocalReplay replay = tools.replays().of(timeline, name(), patches).replay();
            Optional<String> key = replay.find(wanted);
            if (key.isPresent()) {
                return Optional.of(new Written(replay.objects(), key.get()));
            }
        }
        return Optional.empty();
    }
}
