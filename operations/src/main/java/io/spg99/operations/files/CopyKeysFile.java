package io.spg99.operations.files;

import io.spg99.storage.encryption.BucketKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The file in a data directory with the fingerprints of the bucket keys that only the copy has, as of the last pass of
 * {@code spg99 backup copy}. Health learns of them through it, because no node has these keys.
 */
public final class CopyKeysFile {

    public static final String NAME = "backup-copy-keys";

    private CopyKeysFile() {}

    public static List<String> read(Path data) {
        return SavedKeysFile.read(data.resolve(NAME), BucketKeys.MOST_KEYS);
    }

    /** Writes nothing if no node has run in this directory, or if the file would stay the same. */
    public static void write(Path data, List<String> fingerprints) throws IOException {
        if (Files.isDirectory(KeyPaths.pki(data)) && !read(data).equals(fingerprints)) {
            SavedKeysFile.write(data.resolve(NAME), fingerprints);
        }
    }
}
