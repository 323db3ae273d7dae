package io.spg99.nodes.pageserver.integrity;

import io.spg99.storage.snapshot.LayerRebuild;
import io.spg99.storage.snapshot.LostBases;
import io.spg99.storage.snapshot.Manifest;
import io.spg99.storage.snapshot.ManifestHeads;
import io.spg99.storage.snapshot.SnapshotReader;
import io.spg99.storage.snapshot.SnapshotRetention;
import io.spg99.storage.snapshot.SnapshotStore;
import io.spg99.storage.snapshot.StoredLayer;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.TimelineId;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Gathers what a {@link LayerRebuild} needs, and stores its result.
 *
 * @param users those among the timelines of the database that is being repaired
 */
record LayerRepair(RepairTools tools, StoredLayer layer, List<LayerCheck.User> users) {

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
        LayerRebuild rebuild = new LayerRebuild(layer, tools.cache(), allUsers());
        String source = "rebuilt from its intact parts and the cache";
        Optional<String> obstacle = Optional.empty();
        if (rebuild.needsReplay()) {
            obstacle = replay(rebuild);
            source = obstacle.isEmpty() ? RepairTools.REPLAYED : source;
        }
        Path file = tools.scratchFile();
        Optional<LayerRebuild.Result> result = rebuild.write(file);
        if (result.isPresent()) {
            tools.objects().replace(layer.key(), file);
        }
        if (result.isEmpty() || result.get().lost() > 0) {
            return "%s: the cache lacks the damaged blocks, and %s"
                    .formatted(
                            result.isEmpty() ? "not rebuilt" : "rebuilt in part",
                            obstacle.orElse("a replay does not give them"));
        }
        int unchecked = result.get().unchecked();
        return unchecked == 0
                ? source
                : source + "; the checksums of %d groups of blocks were lost".formatted(unchecked);
    }

    /** Returns why there is no replay. */
    private Optional<String> replay(LayerRebuild rebuild) throws IOException {
        Optional<LayerCheck.User> owner = users.stream()
                .filter(user -> user.timeline().id().equals(layer.owner()))
                .findFirst();
        if (owner.isEmpty()) {
            return Optional.of(
                    "only the timeline that wrote them can be replayed: repair the parent of this branch, if it has one");
        }
        try {
            Manifest original = owner.get().read(tools.bucket());
            findBases(rebuild.lostBases(original, basesFile()), owner.get());
            SnapshotReader again = tools.replays()
                    .of(owner.get().timeline(), owner.get().manifest())
                    .reader();
            rebuild.useReplay(original, again);
            return Optional.empty();
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** The snapshot that stored a base may have been deleted, so this tries each checkpoint back to the last kept one. */
    private void findBases(LostBases bases, LayerCheck.User owner) throws IOException {
        Lsn end = SnapshotStore.endOf(owner.manifest());
        while (!bases.areFound()) {
            Optional<SnapshotReader> earlier = tools.replays().before(owner.timeline(), owner.manifest(), end);
            if (earlier.isEmpty()) {
                return;
            }
            bases.searchIn(earlier.get());
            end = earlier.get().manifest().end();
        }
    }

    /** A block may become zeros only if no branch of any database needs it, so this follows the pins from the owner. */
    private List<Manifest> allUsers() throws IOException {
        List<Manifest> found = new ArrayList<>();
        Set<TimelineId> visited = new HashSet<>();
        Deque<TimelineId> open = new ArrayDeque<>(List.of(layer.owner()));
        users.forEach(user -> open.add(user.timeline().id()));
        while (!open.isEmpty()) {
            TimelineId timeline = open.remove();
            if (!visited.add(timeline)) {
                continue;
            }
            SnapshotStore store = new SnapshotStore(tools.bucket(), timeline);
            SnapshotRetention.Needed needed = new SnapshotRetention(Duration.ZERO, Pass.PARALLEL).needed(store);
            if (!needed.pinned().sealing().isEmpty()) {
                throw new IOException(
                        "a branch or a restore is being made from timeline " + timeline + ": repair again later");
            }
            if (needed.manifests().hasDamaged()) {
                throw new IOException(
                        "a manifest of timeline " + timeline + " may need this layer, and must be repaired first");
            }
            for (ManifestHeads.Head head : needed.manifests().readable()) {
                if (head.objects().stream().anyMatch(object -> object.key().equals(layer.key()))) {
                    found.add(store.read(head.name()));
                    break;
                }
            }
            open.addAll(needed.pinned().children());
        }
        return found;
    }
}
