package io.spg99.snapshot.retention;

import io.spg99.base.thread.Parallel;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ManifestCodec;
import io.spg99.snapshot.RecentlyUsed;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.storage.object.StoredObject;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads what a collector must know about all manifests of a timeline, and remembers it for the next collection.
 * Thread-safe.
 *
 * <p>The name of a manifest that was withdrawn can be used again. A manifest gets its copy only when it can no longer
 * be withdrawn, so only manifests with a copy are remembered. The newest one is not, because a repair may make it
 * again from other layers.
 */
public final class ManifestHeads {

    private static final Logger LOG = LoggerFactory.getLogger(ManifestHeads.class);

    /** The most references to objects that are remembered, for all timelines. Most are shared, and take four bytes. */
    private static final long CAPACITY = 2_000_000;

    /** What a remembered manifest costs besides its objects, in references. */
    private static final int OVERHEAD = 64;

    private static final int ATTEMPTS = 5;

    /** @param objects the layers and run tables that the manifest names, whoever owns them */
    public record Head(String name, int segmentSize, Lsn walStart, long madeAtMillis, List<StoredObject> objects) {

        public Lsn end() {
            return SnapshotStore.endOf(name);
        }

        /** Returns whether thinning keeps this manifest, which follows the given one. */
        public boolean isMilestoneAfter(Head before) {
            return !ManifestRetention.sameWal(before.name, name)
                    || ManifestRetention.hour(before) != ManifestRetention.hour(this);
        }
    }

    /**
     * The manifests of a timeline. All lists are in the order of the names.
     *
     * @param names of the readable and the damaged manifests
     * @param copies the names of the copies that existed before the manifests were listed
     */
    public record Listing(List<String> names, List<Head> readable, List<String> copies) {

        public boolean hasDamaged() {
            return readable.size() < names.size();
        }
    }

    private final int parallel;

    /** The key is the manifest's object key. */
    private final RecentlyUsed<String, Head> remembered =
            new RecentlyUsed<>(CAPACITY, head -> OVERHEAD + head.objects().size(), System::nanoTime);

    /** @param parallel the most requests at once */
    public ManifestHeads(int parallel) {
        this.parallel = parallel;
    }

    /**
     * Blocks. The newest manifest of the result existed after the listing, so every manifest that is published later
     * names only objects of the result, and new ones.
     */
    public Listing list(SnapshotStore store) throws IOException {
        for (int attempt = 1; attempt <= ATTEMPTS; attempt++) {
            List<String> copies = store.namesBelow(store.copies());
            List<String> names = store.names();
            Listing listing = read(store, names, copies);
            if (names.isEmpty() || listing.names().contains(names.getLast())) {
                return listing;
            }
        }
        throw new IOException("manifests are deleted faster than they can be read: timeline=" + store.timeline());
    }

    private record Found(String name, boolean exists, Optional<Head> head) {}

    private Listing read(SnapshotStore store, List<String> names, List<String> copies) throws IOException {
        Set<String> confirmed = Set.copyOf(copies);
        Map<StoredObject, StoredObject> shared = new ConcurrentHashMap<>();
        List<Found> all = Parallel.map(names, parallel, name -> {
            String key = store.manifests() + name;
            // Older manifests are deleted because of the newest, so damage to that one must be noticed.
            Optional<Head> known = name.equals(names.getLast()) ? Optional.empty() : remembered.get(key);
            if (known.isPresent()) {
                return new Found(name, true, known);
            }
            Found found = read(store, name, shared);
            if (found.head().isPresent() && confirmed.contains(name) && !name.equals(names.getLast())) {
                remembered.putIfAbsent(key, found.head().get());
            }
            return found;
        });
        return new Listing(
                all.stream().filter(Found::exists).map(Found::name).toList(),
                all.stream().flatMap(found -> found.head().stream()).toList(),
                copies);
    }

    private static Found read(SnapshotStore store, String name, Map<StoredObject, StoredObject> shared)
            throws IOException {
        try {
            ManifestCodec.Head head = store.readHead(name);
            Manifest manifest = head.manifest();
            List<StoredObject> objects = new ArrayList<>(store.objectsOf(manifest.layers(), head.tableObjects()));
            objects.replaceAll(object -> shared.computeIfAbsent(object, first -> first));
            List<StoredObject> used = List.copyOf(objects);
            Head known = new Head(name, manifest.segmentSize(), manifest.walStart(), manifest.madeAtMillis(), used);
            return new Found(name, true, Optional.of(known));
        } catch (CorruptSnapshotException e) {
            LOG.error("no layers and no WAL are deleted while a manifest is damaged: {}", e.getMessage());
            return new Found(name, true, Optional.empty());
        } catch (FileNotFoundException e) {
            LOG.debug("another collector has deleted a manifest: name={}", name, e);
            return new Found(name, false, Optional.empty());
        }
    }
}
