package io.spg99.pageserver.integrity;

import io.spg99.base.file.FileTree;
import io.spg99.pageserver.redo.RedoJob;
import io.spg99.pageserver.redo.SnapshotMaker;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.damage.SnapshotDamage;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.snapshot.retention.FallbackSearch;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.OverlayStore;
import io.spg99.storage.object.StoredObject;
import io.spg99.storage.replication.ReplicationException;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Makes snapshots again from an earlier one and the archived WAL. An ordinary redo worker does that, over a view of the
 * bucket that hides them and keeps all writes on the local disk. For one thread; methods block.
 */
final class LocalReplay {

    private final ObjectStore bucket;
    private final RepairServers postgres;
    private final StoredTimeline timeline;
    private final ObjectStore added;
    private final ObjectStore view;
    private final SnapshotStore store;
    private final Optional<Manifest> start;
    private final SnapshotMaker redo;

    /**
     * @param first the name of the oldest manifest that must not be used
     * @param directory belongs to this replay alone
     */
    LocalReplay(
            ObjectStore bucket,
            RepairServers postgres,
            StoredTimeline timeline,
            String first,
            boolean patches,
            Path directory)
            throws IOException {
        this.bucket = bucket;
        this.postgres = postgres;
        this.timeline = timeline;
        FileTree.delete(directory);
        this.added = new LocalObjectStore(directory);
        this.view =
                new OverlayStore(new ReplayView(bucket, timeline.id(), firstHidden(bucket, timeline, first)), added);
        this.store = new SnapshotStore(view, timeline.id());
        this.start = store.newest();
        if (start.isEmpty() && !new Pins(bucket).beginsOnImage(timeline.id())) {
            throw new IOException("no older snapshot is left");
        }
        this.redo = postgres.redoOver(view, patches);
    }

    /** Returns the oldest manifest to hide, because the snapshot before {@code first} may be damaged too. */
    private static String firstHidden(ObjectStore bucket, StoredTimeline timeline, String first) throws IOException {
        Optional<Manifest> before = new SnapshotStore(bucket, timeline.id())
                .newestUpTo(SnapshotStore.endOf(first).plus(-1));
        return before.isEmpty()
                ? first
                : new FallbackSearch(bucket, timeline.base(), new SnapshotDamage(bucket))
                        .intact(before.get())
                        .map(earlier -> earlier.skipped().getLast())
                        .orElse(first);
    }

    /**
     * Continues to a snapshot by the same steps as the Pageserver, which gives the same layers. The commit summaries name
     * those steps, because they outlast the manifests.
     */
    SnapshotReader repeatUpTo(String manifest) throws IOException {
        Lsn end = SnapshotStore.endOf(manifest);
        Lsn reached = store.newest().map(Manifest::end).orElse(Lsn.ZERO);
        for (String step : store.namesBelow(new CommitSummaries(store).summaryPrefix())) {
            if (SnapshotStore.endOf(step).isAfter(reached)
                    && SnapshotStore.endOf(step).isBefore(end)) {
                advance(SnapshotStore.endOf(step));
            }
        }
        return advance(end)
                .filter(made -> SnapshotStore.name(made.manifest()).equals(manifest))
                .orElseThrow(() -> new IOException("the replay did not reach the snapshot " + manifest));
    }

    /** Continues in one step, and returns the state at the last checkpoint up to {@code end}. */
    Optional<SnapshotReader> advance(Lsn end) throws IOException {
        TimelineBase base = timeline.base();
        WalHistory lineage = new WalArchive(bucket, timeline.id(), base.segmentSize())
                .end(base, end)
                .history();
        Optional<Manifest> made;
        try {
            made = redo.advance(new RedoJob(base, timeline.image(), lineage.upTo(end), end, List.of(), false, false))
                    .newest();
        } catch (ReplicationException e) {
            throw new IOException("the bucket lacks WAL before LSN " + end, e);
        }
        return made.isEmpty()
                ? Optional.empty()
                : Optional.of(new SnapshotReader(
                        store, made.get(), postgres.images().files(made.get().image())));
    }

    /** Returns the bucket together with what the replay has written. */
    ObjectStore objects() {
        return view;
    }

    /** Returns the first of the keys that {@code wanted} takes from the replay's snapshots whose object the replay wrote. */
    Optional<String> find(Function<Manifest, Stream<String>> wanted) throws IOException {
        SnapshotStore own = new SnapshotStore(added, timeline.id());
        Set<String> written = Set.copyOf(added.list(own.layers()));
        for (String name : own.names()) {
            Optional<String> key =
                    wanted.apply(own.read(name)).filter(written::contains).findFirst();
            if (key.isPresent()) {
                return key;
            }
        }
        return Optional.empty();
    }

    /** Copies the new objects of one of the replay's snapshots to the bucket. */
    void storeObjects(Manifest made, RepairTools tools) throws IOException {
        for (StoredObject object : store.objectsOf(made)) {
            for (String key : added.list(object.key())) {
                if (!bucket.exists(key)) {
                    tools.copy(key, added, key);
                }
            }
        }
    }

    /** Makes a snapshot whose objects are stored take the place of the bucket's. */
    void storeManifest(Manifest made, RepairTools tools) throws IOException {
        if (start.isPresent() && !new SnapshotStore(bucket, timeline.id()).has(start.get())) {
            throw new IOException("the older snapshot has left the history meanwhile");
        }
        String name = SnapshotStore.name(made);
        tools.objects().deleteAll(PageKeys.startObjects(timeline.id()));
        tools.copy(store.manifests() + name, added, store.manifests() + name);
        tools.copy(store.manifests() + name, added, store.copies() + name);
    }
}
