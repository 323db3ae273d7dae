package io.spg99.pageserver.integrity;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.List;

/** The bucket without the manifests of one timeline from a given name on, also without those that are published later. */
final class ReplayView extends ForwardingObjectStore {

    private final List<String> prefixes;
    private final String firstHidden;

    ReplayView(ObjectStore bucket, TimelineId timeline, String firstHidden) {
        super(bucket);
        SnapshotStore store = new SnapshotStore(bucket, timeline);
        this.prefixes = List.of(store.manifests(), store.copies());
        this.firstHidden = firstHidden;
    }

    private boolean shows(String key) {
        return prefixes.stream()
                .noneMatch(prefix -> key.startsWith(prefix) && key.compareTo(prefix + firstHidden) >= 0);
    }

    @Override
    public boolean exists(String key) throws IOException {
        return shows(key) && super.exists(key);
    }

    @Override
    public List<String> list(String prefix) throws IOException {
        return super.list(prefix).stream().filter(this::shows).toList();
    }
}
