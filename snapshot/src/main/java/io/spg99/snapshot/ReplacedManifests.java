package io.spg99.snapshot;

import io.spg99.snapshot.codec.CorruptSnapshotException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The records of the manifests that a repair has replaced by others of the same state. A record is a {@link Pin} on the
 * objects of both, which lasts as long as the manifest does, because a running server may still read the old one. It is
 * stored after the layers, so collectors and publishers see it without a further request. Methods block.
 */
public record ReplacedManifests(SnapshotStore store) {

    public String key(String manifest) {
        return store.layers() + "replaced-" + manifest;
    }

    /** Returns the record for a manifest that is about to be replaced. */
    public byte[] encode(Manifest old, Manifest replacement) throws IOException {
        Set<String> keys = new HashSet<>(read(key(SnapshotStore.name(old)), List.of()));
        keys.addAll(store.ownKeys(old.layers(), old.tableObjects()));
        keys.addAll(store.ownKeys(replacement.layers(), replacement.tableObjects()));
        return new Pin(keys, Optional.empty()).encode();
    }

    /** Returns the records in a listing of the layers whose manifests still exist, and the objects that they keep. */
    public Set<String> kept(List<String> layers, List<String> manifests) throws IOException {
        Set<String> kept = new HashSet<>();
        for (String key : layers) {
            if (isOne(key) && manifests.contains(key.substring(key("").length()))) {
                kept.add(key);
                kept.addAll(read(key, layers));
            }
        }
        return kept;
    }

    public boolean isOne(String key) {
        return key.startsWith(key(""));
    }

    private Collection<String> read(String key, List<String> ifDamaged) throws IOException {
        try (InputStream in = store.objects().open(key)) {
            return Pin.decode(key, in.readAllBytes()).objects();
        } catch (FileNotFoundException e) {
            return Set.of();
        } catch (CorruptSnapshotException e) {
            return ifDamaged;
        }
    }
}
