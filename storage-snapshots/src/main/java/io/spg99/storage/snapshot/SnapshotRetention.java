package io.spg99.storage.snapshot;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes what no snapshot needs any more. The newest snapshot always stays, and so does what was made within the retention
 * time: a reader that has just found a manifest needs its layers for that long at most. A layer that was begun after the newest snapshot
 * may be that of the next one, however long it takes to be stored. A snapshot that a generation reads through stays as long as that generation says so; of one that was killed
 * that is until a later one has made a checkpoint.
 */
public final class SnapshotRetention {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotRetention.class);

    private SnapshotRetention() {}

    /**
     * @param deleted names of the objects that were deleted
     * @param more    whether there are others that will have to be, once they are old enough or nobody reads them
     */
    public record Collected(List<String> deleted, boolean more) {

        public Collected {
            deleted = List.copyOf(deleted);
        }
    }

    /**
     * Blocks. A manifest that is damaged is reported by name; as nobody knows which layers it needs, none is deleted as long as it stays.
     *
     * @param nowMillis since 1970
     */
    public static Collected collect(SnapshotStore store, long nowMillis, Duration retention) throws IOException {
        long before = nowMillis - retention.toMillis();
        List<String> superfluous = new ArrayList<>();
        List<String> names = store.names();
        Set<String> held = held(store, names, superfluous);
        Kept kept = new Kept(store);
        // From the newest on: a manifest was in use until the next one was made.
        long replacedAt = Long.MAX_VALUE;
        for (String name : names.reversed()) {
            if (replacedAt < before && !held.contains(name)) {
                superfluous.add(store.copies() + name);
                superfluous.add(store.manifests() + name);
            } else {
                replacedAt = kept.add(name).orElse(replacedAt);
            }
        }
        // Manifests are deleted first, so that none is left that names a layer which is gone.
        delete(store, superfluous);
        String prefix = store.layers();
        List<String> keys = store.objects().list(prefix);
        // A manifest that was published meanwhile may rely on one that was just deleted: its publisher saw that one.
        Set<String> known = new HashSet<>(names);
        for (String name : store.names()) {
            if (!known.contains(name)) {
                kept.add(name);
            }
        }
        boolean more = kept.manifests > 1;
        List<String> unused = new ArrayList<>();
        for (String key : keys) {
            String name = key.substring(prefix.length());
            if (Layer.isName(name) && !kept.keys.contains(key)) {
                boolean goes = kept.allRead && Layer.madeAtMillis(name) < Math.min(before, kept.newestMadeAt);
                more |= !goes;
                if (goes) {
                    unused.add(key);
                }
            }
        }
        delete(store, unused);
        superfluous.addAll(unused);
        return new Collected(superfluous, more);
    }

    private static void delete(SnapshotStore store, List<String> keys) throws IOException {
        for (String key : keys) {
            store.objects().delete(key);
        }
    }

    /** The manifests that stay, and the objects that they name. It decodes neither their files nor their run tables. */
    private static final class Kept {
        private final SnapshotStore store;
        private final Set<String> keys = new HashSet<>();
        private int manifests;
        private boolean allRead = true;
        private long newestMadeAt = Long.MIN_VALUE;

        Kept(SnapshotStore store) {
            this.store = store;
        }

        /** Returns when the manifest was made, if it can be read. */
        OptionalLong add(String name) throws IOException {
            manifests++;
            try {
                ManifestCodec.Head head = store.readHead(name);
                keys.addAll(store.ownKeys(head.manifest().layers(), head.tableObjects()));
                newestMadeAt = Math.max(newestMadeAt, head.manifest().madeAtMillis());
                return OptionalLong.of(head.manifest().madeAtMillis());
            } catch (CorruptSnapshotException e) {
                LOG.error("no layers are deleted: timeline={}", store.timeline(), e);
                allRead = false;
            } catch (FileNotFoundException e) {
                LOG.debug("another Pageserver has deleted it: snapshot={}", name, e);
            }
            return OptionalLong.empty();
        }
    }

    /** Snapshots that are read; whose reader cannot run any more goes to {@code superfluous}. */
    private static Set<String> held(SnapshotStore store, List<String> names, List<String> superfluous)
            throws IOException {
        Set<String> held = new HashSet<>();
        // Names end with the generation that wrote the end.
        String newest =
                names.isEmpty() ? "" : names.getLast().substring(names.getLast().indexOf('-') + 1);
        for (String key : store.objects().list(store.holds())) {
            String name = key.substring(store.holds().length());
            int dash = name.indexOf('-');
            if (dash > 0 && name.substring(0, dash).compareTo(newest) >= 0) {
                held.add(name.substring(dash + 1));
            } else {
                superfluous.add(key);
            }
        }
        return held;
    }
}
