package io.spg99.snapshot;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One timeline's snapshots in object storage. All methods block.
 *
 * <pre>
 * timelines/&lt;id&gt;/snapshots/&lt;end&gt;-&lt;generation&gt;   manifests; the last name is the newest
 * timelines/&lt;id&gt;/snapshot-copies/&lt;end&gt;-&lt;generation&gt;   of each manifest, read if that is damaged
 * timelines/&lt;id&gt;/layers/&lt;made at&gt;-&lt;random&gt;        layers, and objects of run tables
 * timelines/&lt;id&gt;/held/&lt;generation&gt;-&lt;end&gt;-&lt;generation&gt;   a generation that reads a snapshot, and which
 * </pre>
 *
 * Only WAL that two Safekeepers have becomes part of a snapshot, so every snapshot is in the history of every later
 * generation.
 */
public final class SnapshotStore {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotStore.class);

    public static final Pattern NAME = Pattern.compile("([0-9A-F]{16})-([0-9A-F]{8})");

    private final ObjectStore objects;
    private final TimelineId timeline;
    private final IndexCache indexes;
    private final AtomicLong addedBytes = new AtomicLong();

    /** A store with a cache of its own, which is empty. */
    public SnapshotStore(ObjectStore objects, TimelineId timeline) {
        this(objects, timeline, new IndexCache());
    }

    /** @param indexes shared by the stores of a node, so that it reads each index once */
    public SnapshotStore(ObjectStore objects, TimelineId timeline, IndexCache indexes) {
        this.objects = objects;
        this.timeline = timeline;
        this.indexes = indexes;
    }

    public IndexCache indexes() {
        return indexes;
    }

    public LayerIndex.Source indexOf(Layer layer) {
        return new LayerIndex.Source(
                key(layer.owner(), layer.name()), layer.owner().orElse(timeline), layer.blocks(), layer.bytes());
    }

    /** Returns the source of a file's run table. The file must have one. */
    public RunTable.Source tableOf(SnapshotFile file) {
        StoredTable table = file.table().orElseThrow();
        String key = key(table.object().owner(), table.object().name());
        return new RunTable.Source(
                new ObjectRange(key, table.offset(), table.length()),
                table.checksum(),
                table.runs(),
                file.blocks(),
                table.layers().size());
    }

    public ObjectStore objects() {
        return objects;
    }

    public TimelineId timeline() {
        return timeline;
    }

    /**
     * Returns the newest snapshot, or empty if there is none yet. A snapshot whose manifest and copy are both damaged
     * is logged and skipped. The archived WAL then gives the same data from the previous snapshot or the base image,
     * only more slowly.
     */
    public Optional<Manifest> newest() throws IOException {
        Optional<String> known = indexes.lastNewest(timeline);
        List<String> recent =
                known.isPresent() ? namesIn(manifests(), listFrom(manifests(), manifests() + known.get())) : List.of();
        Optional<Manifest> newest = newestOf(recent);
        if (newest.isEmpty()) {
            newest = newestOf(
                    names().stream().filter(name -> !recent.contains(name)).toList());
        }
        newest.ifPresent(indexes::noteNewest);
        return newest;
    }

    /** Lists the keys from {@code first} on, and perhaps some that differ from it only in the last character. */
    private List<String> listFrom(String prefix, String first) throws IOException {
        return objects.listAfter(prefix, first.substring(0, first.length() - 1));
    }

    /** Like {@link #newest}, but only for the snapshots that end at or before {@code end}. */
    public Optional<Manifest> newestUpTo(Lsn end) throws IOException {
        return newestOf(
                names().stream().filter(name -> !endOf(name).isAfter(end)).toList());
    }

    private Optional<Manifest> newestOf(List<String> names) throws IOException {
        for (String name : names.reversed()) {
            try {
                return Optional.of(read(name));
            } catch (CorruptSnapshotException e) {
                LOG.error("going back to the snapshot before it: timeline={} reason={}", timeline, e.getMessage());
            }
        }
        return Optional.empty();
    }

    /** Names of all manifests, oldest first. */
    public List<String> names() throws IOException {
        return namesBelow(manifests());
    }

    /** The names of manifests that follow a prefix in the keys of objects, oldest first. */
    public List<String> namesBelow(String prefix) throws IOException {
        return namesIn(prefix, objects.list(prefix));
    }

    private static List<String> namesIn(String prefix, List<String> keys) {
        return keys.stream()
                .map(key -> key.substring(prefix.length()))
                .filter(name -> NAME.matcher(name).matches())
                .toList();
    }

    public static Lsn endOf(String name) {
        return new Lsn(Long.parseUnsignedLong(partsOf(name).group(1), 16));
    }

    /** Returns the generation that wrote the WAL at which the named snapshot ends. */
    public static int generationOf(String name) {
        return Integer.parseUnsignedInt(partsOf(name).group(2), 16);
    }

    private static Matcher partsOf(String name) {
        Matcher parts = NAME.matcher(name);
        if (!parts.matches()) {
            throw new IllegalArgumentException("not a manifest's name: name=" + name);
        }
        return parts;
    }

    /** @throws CorruptSnapshotException if neither the manifest nor its copy is what was written */
    public Manifest read(String name) throws IOException {
        return readOrCopy(name, (key, bytes) -> requireName(key, name, ManifestCodec.decode(key, bytes)));
    }

    /** Like {@link #read}, but it does not decode the files. */
    public ManifestCodec.Head readHead(String name) throws IOException {
        return readOrCopy(name, (key, bytes) -> {
            ManifestCodec.Head head = ManifestCodec.decodeHead(key, bytes);
            requireName(key, name, head.manifest());
            return head;
        });
    }

    @FunctionalInterface
    public interface Decoder<T> {
        T decode(String key, byte[] bytes) throws CorruptSnapshotException;
    }

    private <T> T readOrCopy(String name, Decoder<T> decoder) throws IOException {
        try {
            return read(manifests() + name, decoder);
        } catch (CorruptSnapshotException damaged) {
            try {
                T copy = read(copies() + name, decoder);
                LOG.warn("using the copy of a manifest: {}", damaged.getMessage());
                return copy;
            } catch (CorruptSnapshotException | FileNotFoundException e) {
                damaged.addSuppressed(e);
                throw damaged;
            }
        }
    }

    private <T> T read(String key, Decoder<T> decoder) throws IOException {
        try (InputStream in = objects.open(key)) {
            return decoder.decode(key, in.readAllBytes());
        }
    }

    private Manifest requireName(String key, String name, Manifest manifest) throws CorruptSnapshotException {
        if (!manifest.timeline().equals(timeline) || !name(manifest).equals(name)) {
            throw new CorruptSnapshotException(
                    key, "it is that of timeline=" + manifest.timeline() + " name=" + name(manifest));
        }
        return manifest;
    }

    /**
     * Publishes a snapshot atomically. Its layers must be stored already.
     *
     * @return false if a snapshot with the same or a later end exists; that one stays
     * @throws IOException if a layer is missing, because another Pageserver has made newer snapshots meanwhile and
     *     deleted it
     */
    public boolean publish(Manifest manifest) throws IOException {
        return publish(manifest, Optional.empty());
    }

    /**
     * Like {@link #publish(Manifest)}, but it does not look for the objects that it shares with {@code before}.
     *
     * @throws IOException if {@code before} is no longer the newest snapshot, unless the newer one has the same end
     */
    public boolean publish(Manifest manifest, Manifest before) throws IOException {
        return publish(manifest, Optional.of(before));
    }

    /** Publishes the manifest of an {@code Origin}. Its objects stay until a later manifest exists. */
    public void publishFirst(Manifest first) throws IOException {
        byte[] encoded = ManifestCodec.encode(first);
        put(manifests() + name(first), encoded);
        put(copies() + name(first), encoded);
    }

    /** Deletes a manifest that was published again after the collector had deleted it. */
    public void withdraw(Manifest manifest) throws IOException {
        objects.delete(manifests() + name(manifest));
        objects.delete(copies() + name(manifest));
    }

    private boolean publish(Manifest manifest, Optional<Manifest> before) throws IOException {
        // A collector may be deleting what the manifest shares with an outdated one, and a check could not tell.
        String first = manifests() + name(before.orElse(manifest));
        List<String> listed = listFrom(manifests(), first);
        if (listed.contains(manifests() + name(manifest))) {
            return false;
        }
        Optional<String> newer = firstReadableAfter(first, listed);
        if (newer.isPresent() && before.isEmpty()) {
            return false;
        }
        if (newer.isPresent()) {
            throw new IOException("another Pageserver has published a snapshot meanwhile: timeline=" + timeline
                    + " published=" + newer.get() + " refused=" + name(manifest));
        }
        requireObjects(manifest, before.filter(older -> listed.contains(first)));
        byte[] encoded = ManifestCodec.encode(manifest);
        boolean published = put(manifests() + name(manifest), encoded);
        if (published) {
            try {
                // Another Pageserver may have deleted objects since the first check.
                boolean shares = before.isPresent() && !before.get().layers().isEmpty() && has(before.get());
                requireObjects(manifest, shares ? before : Optional.empty());
            } catch (FileNotFoundException e) {
                objects.delete(manifests() + name(manifest));
                throw e;
            }
            // If this fails, the next call finds the snapshot published, and it stays without a copy.
            put(copies() + name(manifest), encoded);
        }
        return published;
    }

    /** A damaged manifest does not count, because the next snapshot is made from the one before it. */
    private Optional<String> firstReadableAfter(String first, List<String> keys) throws IOException {
        for (String key : keys) {
            String name = key.substring(manifests().length());
            if (key.compareTo(first) > 0 && NAME.matcher(name).matches()) {
                try {
                    readHead(name);
                    return Optional.of(name);
                } catch (CorruptSnapshotException e) {
                    LOG.debug("publishing beside a damaged manifest: name={}", name, e);
                }
            }
        }
        return Optional.empty();
    }

    /**
     * A manifest is deleted before its objects, so all objects of {@code before} exist while it does. The other objects
     * are new, and names begin with the time, so listing them costs the same in a database of any size.
     *
     * @param before a manifest that was just seen to exist
     */
    private void requireObjects(Manifest manifest, Optional<Manifest> before) throws IOException {
        Set<String> required = ownKeys(manifest.layers(), manifest.tableObjects());
        before.ifPresent(existing -> required.removeAll(ownKeys(existing.layers(), existing.tableObjects())));
        if (required.isEmpty()) {
            return;
        }
        String first = Collections.min(required);
        List<String> listed = listFrom(layers(), first);
        // The manifest would bring back the damaged objects that the repair has done without.
        if (before.isPresent()
                && listed.contains(new ReplacedManifests(this).key(name(before.get())))
                && !objectsOf(read(name(before.get()))).equals(objectsOf(before.get()))) {
            throw new FileNotFoundException("a repair has replaced the previous snapshot: refused=" + name(manifest));
        }
        listed.forEach(required::remove);
        if (!required.isEmpty()) {
            throw new FileNotFoundException("layer was deleted before its snapshot was published: object="
                    + Collections.min(required) + " snapshot=" + name(manifest));
        }
    }

    /** The keys of those objects that belong to this timeline. */
    Set<String> ownKeys(List<Layer> layers, List<TableObject> tableObjects) {
        Set<String> keys = keys(layers, tableObjects);
        keys.removeIf(key -> !owns(key));
        return keys;
    }

    /** Returns whether this is the key of a layer or run table of this timeline. */
    public boolean owns(String key) {
        return key.startsWith(layers());
    }

    /** Returns those of the keys that belong to other timelines. */
    public Set<String> foreign(Set<String> keys) {
        return keys.stream().filter(key -> !owns(key)).collect(Collectors.toSet());
    }

    public Set<String> keys(List<Layer> layers, List<TableObject> tableObjects) {
        Set<String> keys = new HashSet<>();
        layers.forEach(layer -> keys.add(key(layer.owner(), layer.name())));
        tableObjects.forEach(object -> keys.add(key(object.owner(), object.name())));
        return keys;
    }

    /**
     * Records that a generation reads this snapshot. None of its objects is deleted until {@link #release}, or until
     * the generation is long over.
     */
    public void hold(int generation, Manifest manifest) throws IOException {
        objects.putIfAbsent(held(generation, manifest), new byte[0]);
    }

    /** Returns whether a snapshot still exists. It may have been deleted, for example with its whole timeline. */
    public boolean has(Manifest manifest) throws IOException {
        return objects.exists(manifests() + name(manifest));
    }

    /** Removes the hold of a generation that has ended. */
    public void release(int generation, Manifest manifest) throws IOException {
        objects.delete(held(generation, manifest));
    }

    /** The objects that reads of a snapshot need: those with run tables, and then the layers, the newest first. */
    public List<StoredObject> objectsOf(Manifest manifest) {
        return objectsOf(manifest.layers(), manifest.tableObjects());
    }

    /** The bytes of those objects of a snapshot that belong to this timeline. */
    public long liveBytes(List<StoredObject> objectsOfSnapshot) {
        return objectsOfSnapshot.stream()
                .filter(object -> owns(object.key()))
                .mapToLong(StoredObject::bytes)
                .sum();
    }

    public List<StoredObject> objectsOf(List<Layer> layers, List<TableObject> tableObjects) {
        List<StoredObject> all = new ArrayList<>();
        for (TableObject object : tableObjects) {
            all.add(new StoredObject(key(object.owner(), object.name()), object.bytes()));
        }
        layers.stream()
                .sorted(Comparator.comparing((Layer layer) -> layer.name()).reversed())
                .forEach(layer -> all.add(new StoredObject(key(layer.owner(), layer.name()), layer.bytes())));
        return List.copyOf(all);
    }

    /** The bytes of the layers, run tables, manifests and commit summaries that were stored through this instance. */
    public long addedBytes() {
        return addedBytes.get();
    }

    /** Returns the size in bytes of all of the timeline's objects, which are mostly snapshots and archived WAL. */
    public long storedBytes() throws IOException {
        return objects.size("timelines/" + timeline + "/");
    }

    private String held(int generation, Manifest manifest) {
        return holds() + "%08X-".formatted(generation) + name(manifest);
    }

    /**
     * Returns the name of the manifest that a hold protects. It is empty if the hold is void, because the newest
     * manifest has WAL of a later generation than the one that put the hold.
     */
    public Optional<String> heldBy(String hold, String newestManifest) {
        String name = hold.substring(holds().length());
        int dash = name.indexOf('-');
        String newestGeneration = partsOf(newestManifest).group(2);
        return dash > 0 && name.substring(0, dash).compareTo(newestGeneration) >= 0
                ? Optional.of(name.substring(dash + 1))
                : Optional.empty();
    }

    public String anchors() {
        return "timelines/" + timeline + "/anchors/";
    }

    public String holds() {
        return "timelines/" + timeline + "/held/";
    }

    /**
     * Stores a layer. Its name is random, so an existing object of that name is the same layer, from an attempt whose
     * answer was lost.
     */
    public void putLayer(Layer layer, Path content) throws IOException {
        objects.putIfAbsent(layerKey(layer.name()), content);
        addedBytes.addAndGet(layer.bytes());
    }

    /** Stores an object of run tables, in the same way as {@link #putLayer}. */
    public void putTables(String name, byte[] content) throws IOException {
        objects.putIfAbsent(layerKey(name), content);
        objects.putIfAbsent(TableObject.copyKey(layerKey(name)), content);
        addedBytes.addAndGet(2L * content.length);
    }

    public boolean put(String key, byte[] content) throws IOException {
        boolean added = objects.putIfAbsent(key, content);
        addedBytes.addAndGet(added ? content.length : 0);
        return added;
    }

    public static String name(Manifest manifest) {
        return name(manifest.end(), manifest.generation());
    }

    public static String name(Lsn end, int generation) {
        return "%016X-%08X".formatted(end.value(), generation);
    }

    public String manifests() {
        return "timelines/" + timeline + "/snapshots/";
    }

    public String copies() {
        return "timelines/" + timeline + "/snapshot-copies/";
    }

    public String layers() {
        return key(Optional.empty(), "");
    }

    public String layerKey(String name) {
        return key(Optional.empty(), name);
    }

    private String key(Optional<TimelineId> owner, String name) {
        return "timelines/" + owner.orElse(timeline) + "/layers/" + name;
    }
}
