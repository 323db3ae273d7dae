package io.spg99.snapshot;

import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.Collection;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Empty objects beside the layers and run tables in which somebody has found damage. A seal cannot read all layers of a
 * large database, but it reads the marked ones before it shares them. A mark is only a reason to look, so a stale one
 * costs nothing but time. It is deleted with its object.
 */
public final class DamageMarks {

    private static final String SUFFIX = ".damaged";

    private DamageMarks() {}

    public static boolean isOne(String key) {
        return key.endsWith(SUFFIX);
    }

    /** Returns the keys of the objects that have a mark in this listing. */
    public static Set<String> in(Collection<String> listing) {
        return listing.stream()
                .filter(DamageMarks::isOne)
                .map(TableObject::originalKey)
                .collect(Collectors.toSet());
    }

    /** Marks an object, and returns false if it was marked already. Blocks. */
    public static boolean put(ObjectStore objects, String key) throws IOException {
        return objects.putIfAbsent(TableObject.originalKey(key) + SUFFIX, new byte[0]);
    }

    /** Removes an object's mark. Blocks. */
    public static void remove(ObjectStore objects, String key) throws IOException {
        objects.delete(key + SUFFIX);
    }
}
