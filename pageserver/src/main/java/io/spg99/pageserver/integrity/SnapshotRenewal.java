package io.spg99.pageserver.integrity;

import io.spg99.base.thread.IoSupplier;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ReplacedManifests;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.damage.SnapshotDamage;
import io.spg99.snapshot.retention.FallbackSearch;
import io.spg99.snapshot.retention.FallbackSnapshot;
import io.spg99.snapshot.retention.ManifestHeads;
import io.spg99.snapshot.retention.ObjectUser;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.integrity.StoredTimeline;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a timeline do without the objects that a repair could not rebuild. A replay takes the place of the newest
 * snapshot, with new objects. Older snapshots are deleted instead, because collectors remember what those name.
 */
final class SnapshotRenewal {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotRenewal.class);

    /** How often a replay continues because a busy database has got another snapshot meanwhile. */
    private static final int MOST_STEPS = 20;

    private final RepairTools tools;
    private final StoredTimeline timeline;
    private final SnapshotStore store;
    private final SnapshotDamage damage;
    private final FallbackSearch fallbacks;

    /** What was done, by the key of the damaged object. */
    private final Map<String, String> remedies = new HashMap<>();

    /** The damaged objects must have their marks. */
    SnapshotRenewal(RepairTools tools, StoredTimeline timeline) {
        this.tools = tools;
        this.timeline = timeline;
        this.store = new SnapshotStore(tools.bucket(), timeline.id());
        this.damage = new SnapshotDamage(tools.bucket());
        this.fallbacks = new FallbackSearch(tools.bucket(), timeline.base(), damage);
    }

    /** Returns what was done, by the key of the damaged object. */
    Map<String, String> run() throws IOException {
        for (String first : firstUsersOfDamage()) {
            if (attempt(() -> replaceNewest(first))) {
                break;
            }
        }
        List<ManifestHeads.Head> heads = heads();
        for (int i = 0; i < heads.size() - 1; i++) {
            String name = heads.get(i).name();
            attempt(() -> deleteIfReplayable(name));
        }
        return remedies;
    }

    private List<ManifestHeads.Head> heads() throws IOException {
        return new ManifestHeads(VerificationPass.PARALLEL).list(store).readable();
    }

    /** A failure leaves the damage in the report, with the reason why the object was not rebuilt. */
    private boolean attempt(IoSupplier<Boolean> step) throws InterruptedIOException {
        try {
            return step.get();
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            LOG.info("a damaged snapshot stays: timeline={} reason={}", timeline.id(), e.getMessage());
            return false;
        }
    }

    /** Returns the manifests that brought the newest one's damaged objects. The oldest is first, as it may mend most. */
    private List<String> firstUsersOfDamage() throws IOException {
        Optional<Manifest> newest = store.newest();
        Map<String, ObjectUser> users = new LinkedHashMap<>(ObjectUser.in(timeline.id(), heads()));
        users.keySet().retainAll(newest.isPresent() ? damage.objectsOf(newest.get()) : Set.of());
        return users.values().stream().map(ObjectUser::manifest).distinct().toList();
    }

    private Manifest newest() throws IOException {
        return store.newest().orElseThrow(() -> new IOException("the timeline has no snapshot any more"));
    }

    private boolean replaceNewest(String first) throws IOException {
        // Only a manifest with patches proves that all nodes can read them.
        LocalReplay replay = tools.replays().from(timeline, first, newest().hasPatches());
        ReplacedManifests records = new ReplacedManifests(store);
        for (int step = 0; step < MOST_STEPS; step++) {
            Manifest old = newest();
            String name = SnapshotStore.name(old);
            Manifest made = replay.repeatUpTo(name).manifest();
            SnapshotDamage both = new SnapshotDamage(replay.objects());
            if (!both.isBetter(made, old)) {
                return false;
            }
            // As with a pin, the record comes before the check that the replay's start still exists.
            tools.replace(records.key(name), records.encode(old, made));
            replay.storeObjects(made, tools);
            if (newest().end().equals(old.end())) {
                replay.storeManifest(made, tools);
                Set<String> avoided = both.objectsOf(old);
                avoided.removeAll(both.objectsOf(made));
                note(
                        avoided,
                        "a new snapshot at LSN %s is stored that does without it; a running server uses that from its next snapshot or start on"
                                .formatted(made.end()));
                return true;
            }
        }
        throw new IOException("the database gets new snapshots faster than the repair replays them");
    }

    private boolean deleteIfReplayable(String name) throws IOException {
        Manifest manifest = store.read(name);
        Optional<FallbackSnapshot> fallback = fallbacks.intact(manifest);
        if (fallback.isEmpty() || tools.isHeld(store, name)) {
            return false;
        }
        tools.deleteManifest(store, name);
        Optional<Manifest> start = fallback.get().start();
        // A collector may have given up that start because it counted on this snapshot.
        if (!(start.isPresent() ? store.has(start.get()) : new Pins(tools.bucket()).beginsOnImage(timeline.id()))) {
            store.publishFirst(manifest);
            return false;
        }
        note(
                damage.objectsOf(manifest),
                "the snapshots that needed it are deleted, because an older one and the WAL give the same moments");
        return true;
    }

    private void note(Set<String> keys, String remedy) {
        keys.forEach(key -> remedies.putIfAbsent(key, remedy));
    }
}
