package io.spg99.nodes.pageserver.integrity;

import io.spg99.nodes.pageserver.WalUploader;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.snapshot.ObjectBytes;
import io.spg99.storage.wal.TimelineId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;

/**
 * What one repair works with.
 *
 * @param bucket for reads, without a cache in front of it
 * @param objects for writes, so that the cache drops what they replace
 * @param directory for temporary files
 */
record RepairTools(
        ObjectStore bucket,
        ObjectStore objects,
        ObjectBytes cache,
        WalUploader uploader,
        SnapshotReplays replays,
        Path directory) {

    static final String REPLAYED = "rebuilt from an older snapshot and the WAL";

    Path scratchFile() {
        return directory.resolve("object");
    }

    void replace(String key, byte[] content) throws IOException {
        objects.replace(key, Files.write(scratchFile(), content));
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
        objects.replace(to, scratchFile());
    }

    Optional<WalUploader.Served> served(TimelineId timeline) {
        return uploader.served(timeline);
    }
}
