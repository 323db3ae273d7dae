package io.spg99.storage.backup;

import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/** One prefix in the source and in the target, and what has been copied since both were listed. Methods block. */
final class Comparison {

    private final Transfers transfers;
    private final NavigableMap<String, ListedObject> inTarget;
    private final NavigableMap<String, ListedObject> inSource;
    private final NavigableSet<String> present;

    /** Lists the source last, because its tails are replaced within seconds. */
    Comparison(Transfers transfers, String prefix) throws IOException {
        this.transfers = transfers;
        this.inTarget = list(transfers.target(), prefix);
        this.inSource = list(transfers.source(), prefix);
        this.present = new TreeSet<>(inTarget.keySet());
    }

    private static NavigableMap<String, ListedObject> list(ObjectStore store, String prefix) throws IOException {
        NavigableMap<String, ListedObject> objects = new TreeMap<>();
        store.describe(prefix).forEach(object -> objects.put(object.key(), object));
        return objects;
    }

    NavigableSet<String> sourceKeys() {
        return inSource.navigableKeySet();
    }

    NavigableSet<String> targetKeys() {
        return present;
    }

    /** Returns the source's objects that the target lacks, in the order of their keys. */
    List<StoredObject> missing(Predicate<String> wanted) {
        return inSource.values().stream()
                .filter(object -> !present.contains(object.key()) && wanted.test(object.key()))
                .map(object -> new StoredObject(object.key(), object.bytes()))
                .toList();
    }

    /** Returns the target's keys that the source lacks. */
    List<String> surplus(Predicate<String> wanted) {
        return present.stream()
                .filter(key -> !inSource.containsKey(key) && wanted.test(key))
                .toList();
    }

    void copy(Predicate<String> wanted) throws IOException {
        added(transfers.copy(missing(wanted)));
    }

    void added(Collection<String> keys) {
        present.addAll(keys);
    }

    /**
     * Copies again what a repair has replaced in the source, unless the copy of it is intact.
     *
     * @param noted the versions that the pass before has returned
     * @return the versions of the objects that both stores have
     */
    Map<String, String> followReplacements(Map<String, String> noted) throws IOException {
        Map<String, String> versions = new TreeMap<>();
        for (ListedObject original : inSource.values()) {
            String key = original.key();
            String version = original.bytes() + "-" + original.modifiedAt();
            ListedObject copy = inTarget.get(key);
            if (copy != null) {
                // A pass that was killed has noted nothing, and neither has a branch that copied its parent's layer.
                boolean same = noted.containsKey(key)
                        ? version.equals(noted.get(key))
                        : original.modifiedAt().isBefore(copy.modifiedAt());
                boolean current = (same && copy.bytes() == original.bytes())
                        || KeptCopies.isKept(transfers, copy)
                        || transfers.replace(new StoredObject(key, original.bytes()));
                versions.put(key, current ? version : "unknown");
            } else if (present.contains(key)) {
                versions.put(key, version);
            }
        }
        return versions;
    }
}
