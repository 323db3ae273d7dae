package io.spg99.snapshot.backup;

import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/** One prefix in the source and in the target, and what has been copied since both were listed. Methods block. */
final class PrefixComparison {

    private final ObjectTransfers transfers;
    private final String prefix;
    private final NavigableMap<String, ListedObject> inTarget;
    private final NavigableMap<String, ListedObject> inSource;
    private final NavigableSet<String> present;

    /** Lists the source last, because its tails are replaced within seconds. */
    PrefixComparison(ObjectTransfers transfers, String prefix) throws IOException {
        this.transfers = transfers;
        this.prefix = prefix;
        this.inTarget = list(transfers.target(), prefix);
        this.inSource = list(transfers.source(), prefix);
        this.present = new TreeSet<>(inTarget.keySet());
    }

    private static NavigableMap<String, ListedObject> list(ObjectStore store, String prefix) throws IOException {
        NavigableMap<String, ListedObject> objects = new TreeMap<>();
        store.describe(prefix).forEach(object -> objects.put(object.key(), object));
        return objects;
    }

    String prefix() {
        return prefix;
    }

    Collection<ListedObject> inSource() {
        return inSource.values();
    }

    /** Returns the target's objects at the time of the listing. */
    Collection<ListedObject> inTarget() {
        return inTarget.values();
    }

    boolean isShorterThanOriginal(ListedObject copy) {
        ListedObject original = inSource.get(copy.key());
        return original != null && copy.bytes() < original.bytes();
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
}
