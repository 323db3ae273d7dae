package io.spg99.pageserver.integrity;

import io.spg99.pageserver.redo.WalUploader;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.ObjectBytes;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.retention.ReaderHolds;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/**
 * What one repair works with.
 *
 * @param bucket for reads, without a cache in front of it
 * @param objects for writes, so that the cache drops what they replace
 * @param directory for temporary files
 * @param stored collects the key of each object that the repair stores
 */
record RepairTools(
        ObjectStore bucket,
        ObjectStore objects,
        ObjectBytes cache,
        WalUploader uploader,
        SnapshotReplays replays,
        Path directory,
        List<String> stored) {

    static final String REPLAYED = "rebuilt from an older snapshot and the WAL";

    Path scratchFile() {
        return directory.resolve("object");
    }

    void replace(String key, byte[] content) throws IOException {
        Files.write(scratchFile(), content);
        replaceByScratchFile(key);
    }

    void replaceByScratchFile(String key) throws IOException {
        objects.replace(key, scratchFile());
        stored.add(key);
    }

    /** Returns true if a writer or a replica says that it reads this snapshot. */
    boolean isHeld(SnapshotStore store, String manifest) throws IOException {
        String newest =
                store.names().stream().reduce(manifest, BinaryOperator.maxBy(Comparator.<String>naturalOrder()));
        return Stream.concat(
                        bucket.list(store.holds()).stream().map(hold -> store.heldBy(hold, newest)),
                        ReaderHolds.on(store).snapshots().stream().map(ReaderHolds.Renewal::manifest))
                .anyMatch(Optional.of(manifest)::equals);
    }

    void deleteManifest(SnapshotStore store, String name) throws IOException {
        objects.delete(store.copies() + name);
        objects.delete(store.manifests() + name);
    }

    /** Replaces an object by an intact one with the same content, and says so. */
    String restore(String key, String twin) throws IOException {
        copy(twin, bucket, key);
        return "restored from " + twin;
    }

    void copy(String from, ObjectStore source, String to) throws IOException {
        try (InputStream in = source.open(from)) {
            Files.copy(in, scratchFile(), StandardCopyOption.REPLACE_EXISTING);
        }
        replaceByScratchFile(to);
    }

    Optional<WalUploader.Served> served(TimelineId timeline) {
        return uploader.served(timeline);
    }
}
