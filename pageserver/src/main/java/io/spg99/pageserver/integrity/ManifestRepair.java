package io.spg99.pageserver.integrity;

import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.damage.ObjectFormats;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.pages.Basebackup;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.storage.integrity.StoredTimeline;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** Repairs a manifest whose copy is damaged too. */
final class ManifestRepair {

    private final RepairTools tools;
    private final StoredTimeline timeline;
    private final String name;
    private final SnapshotStore store;

    ManifestRepair(RepairTools tools, StoredTimeline timeline, String name) {
        this.tools = tools;
        this.timeline = timeline;
        this.name = name;
        this.store = new SnapshotStore(tools.bucket(), timeline.id());
    }

    /** @param replayable an older snapshot, or the base image, is left */
    String run(boolean newest, boolean replayable) throws IOException {
        Optional<byte[]> embedded = fromOrigin().or(this::fromStartObject);
        if (embedded.isPresent()) {
            put(embedded.get());
            return "restored from the copy in the timeline's origin or start object";
        }
        if (newest && !replayable) {
            return "no older snapshot is left from which it could be rebuilt";
        }
        // A manifest is all that protects the layers that a running server reads.
        if (tools.isHeld(store, name)) {
            return "the database's server still reads this snapshot: stop the database, and repair it again";
        }
        if (newest) {
            return rebuild();
        }
        tools.deleteManifest(store, name);
        return replayable
                ? "deleted, because an older snapshot and the WAL give the same moments"
                : "deleted; the moments before the next snapshot are lost";
    }

    private Optional<byte[]> fromOrigin() throws IOException {
        try {
            return Origin.read(tools.bucket(), timeline.id())
                    .filter(origin -> SnapshotStore.name(origin.first()).equals(name))
                    .map(Origin::encodeFirst);
        } catch (CorruptSnapshotException e) {
            return Optional.empty();
        }
    }

    private Optional<byte[]> fromStartObject() {
        int generation = SnapshotStore.generationOf(name);
        try (InputStream in = tools.objects().open(PageKeys.startObject(timeline.id(), generation))) {
            Optional<byte[]> manifest = Basebackup.decode(in.readAllBytes()).object(store.manifests() + name);
            ObjectFormats.MANIFEST.decode(name, manifest.orElse(new byte[0]));
            return manifest;
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private String rebuild() throws IOException {
        SnapshotReplays.Replayed again = tools.replays().of(timeline, name, false);
        again.replay().storeObjects(again.reader().manifest(), tools);
        again.replay().storeManifest(again.reader().manifest(), tools);
        return RepairTools.REPLAYED;
    }

    private void put(byte[] manifest) throws IOException {
        tools.replace(store.manifests() + name, manifest);
        tools.replace(store.copies() + name, manifest);
    }
}
