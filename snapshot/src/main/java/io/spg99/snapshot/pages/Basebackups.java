package io.spg99.snapshot.pages;

import io.spg99.base.thread.Blocking;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a timeline's newest snapshot in few round trips. All methods block.
 *
 * <p>A start object belongs to the snapshot at the clean shutdown of its generation. The Database actor
 * knows whether a newer snapshot can exist. A start therefore usually needs one object, and no listing.
 *
 * @param beside runs a request in parallel with the caller's, without a queue
 */
public record Basebackups(ObjectStore objects, Executor beside) {

    private static final Logger LOG = LoggerFactory.getLogger(Basebackups.class);

    /** A larger manifest is not copied into a basebackup. Its reader fetches it. */
    private static final int MOST_MANIFEST_BYTES = PageService.MOST_BYTES / 2;

    /**
     * Takes one round trip after a clean shutdown whose snapshot is made, and otherwise two.
     *
     * @param previous no snapshot has WAL of a later generation than this one
     */
    public Basebackup find(TimelineId timeline, int previous) throws IOException {
        SnapshotStore store = new SnapshotStore(objects, timeline);
        CompletableFuture<List<String>> listing = Blocking.run(beside, store::names);
        Optional<Basebackup> direct = startObject(timeline, previous);
        if (direct.isPresent()) {
            return direct.get();
        }
        List<String> names = Blocking.await(listing);
        if (names.isEmpty()) {
            return Basebackup.NO_SNAPSHOT;
        }
        String newest = names.getLast();
        int itsGeneration = SnapshotStore.generationOf(newest);
        CompletableFuture<Optional<Basebackup>> earlier = itsGeneration == previous
                ? CompletableFuture.completedFuture(Optional.empty())
                : Blocking.run(beside, () -> startObject(timeline, itsGeneration));
        Basebackup onlyManifest = withManifest(store.manifests() + newest, newest);
        return Blocking.await(earlier)
                .filter(found -> found.snapshot().equals(Optional.of(newest)))
                .orElse(onlyManifest);
    }

    /** Returns empty if the generation has no start object, or a damaged one. */
    public Optional<Basebackup> startObject(TimelineId timeline, int generation) throws IOException {
        String key = PageKeys.startObject(timeline, generation);
        byte[] bytes;
        try (InputStream in = objects.open(key)) {
            bytes = in.readNBytes(PageService.MOST_BYTES);
        } catch (FileNotFoundException e) {
            return Optional.empty();
        }
        try {
            return Optional.of(Basebackup.decode(bytes));
        } catch (IOException e) {
            LOG.warn(
                    "a start object is not used, so this start takes longer: object={} reason={}", key, e.getMessage());
            return Optional.empty();
        }
    }

    private Basebackup withManifest(String key, String name) throws IOException {
        Basebackup.Builder copies = new Basebackup.Builder();
        byte[] manifest = objects.readAtMost(new ObjectRange(key, 0, MOST_MANIFEST_BYTES));
        if (manifest.length < MOST_MANIFEST_BYTES) {
            copies.addObject(key, manifest);
        }
        return copies.build(name);
    }
}
