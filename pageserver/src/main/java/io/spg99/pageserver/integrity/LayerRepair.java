package io.spg99.pageserver.integrity;

import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.damage.LayerRebuild;
import io.spg99.snapshot.damage.LostBases;
import io.spg99.snapshot.damage.StoredLayer;
import io.spg99.storage.integrity.StoredTimeline;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Stores a damaged layer again: whole if a replay makes the same layer, and otherwise with the blocks that a
 * {@link LayerRebuild} finds.
 *
 * @param timelines those of the database that is being repaired
 */
record LayerRepair(RepairTools tools, List<StoredTimeline> timelines, StoredLayer layer, List<Manifest> users) {

    private static final String CHANGED = "not rebuilt: somebody else has replaced it meanwhile";

    String run() throws IOException {
        try {
            return rebuild();
        } finally {
            Files.deleteIfExists(basesFile());
        }
    }

    private Path basesFile() {
        return tools.directory().resolve("bases");
    }

    private String rebuild() throws IOException {
        StoredLayer.State before = layer.state(true);
        if (before.isComplete()) {
            return CHANGED;
        }
        LayerRebuild rebuild = new LayerRebuild(layer, tools.cache(), users);
        String source = "rebuilt from its intact parts and the cache";
        String obstacle = "a replay does not give them";
        try {
            if (!rebuild.hasAllBlocks()) {
                ReplayTarget target = ReplayTarget.of(tools.bucket(), timelines, layer.key());
                if (restoreWhole(target)) {
                    return RepairTools.REPLAYED;
                }
                findBases(rebuild.lostBases(target.manifest(), basesFile()), target);
                rebuild.useReplay(target.manifest(), target.replay(tools));
                source = RepairTools.REPLAYED;
            }
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            obstacle = String.valueOf(e.getMessage());
        }
        Optional<LayerRebuild.Result> result = rebuild.write(tools.scratchFile());
        // During the replays, an operator or another Pageserver may have stored more than this result has.
        if (result.isPresent() && !layer.state(true).equals(before)) {
            return CHANGED;
        }
        if (result.isPresent()) {
            tools.replaceByScratchFile(layer.key());
        } else if (!tools.stored().contains(layer.key())) {
            return "not rebuilt: the cache lacks the damaged blocks, and " + obstacle;
        }
        int absent = layer.state(true).absent().cardinality();
        String content = "it is stored with %d of its %d blocks".formatted(layer.blocks() - absent, layer.blocks());
        if (result.isEmpty() || result.get().lost() > 0) {
            return "rebuilt in part: %s; the cache lacks the others, and %s".formatted(content, obstacle);
        }
        return absent == 0
                ? source
                : "%s; %s, and no snapshot in this bucket has data in the others".formatted(source, content);
    }

    private boolean restoreWhole(ReplayTarget target) throws IOException {
        Optional<ReplayTarget.Written> same = target.find(
                tools,
                made -> StoredLayer.of(tools.bucket(), made).stream()
                        .filter(layer::isSameAs)
                        .map(StoredLayer::key));
        if (same.isPresent()) {
            tools.copy(same.get().key(), same.get().place(), layer.key());
        }
        return same.isPresent();
    }

    /** The snapshot that stored a base may have been deleted, so this tries each checkpoint back to the last kept one. */
    private void findBases(LostBases bases, ReplayTarget target) throws IOException {
        Lsn end = target.manifest().end();
        while (!bases.areFound()) {
            Optional<SnapshotReader> earlier = tools.replays().before(target.timeline(), target.name(), end);
            if (earlier.isEmpty()) {
                bases.endSearch();
            } else {
                bases.searchIn(earlier.get());
                end = earlier.get().manifest().end();
            }
        }
    }
}
