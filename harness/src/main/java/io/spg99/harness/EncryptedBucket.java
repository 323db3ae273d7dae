package io.spg99.harness;

import io.spg99.storage.encryption.BucketKeyFile;
import io.spg99.storage.encryption.BucketKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** Makes a platform of a benchmark or a test encrypt its objects. */
public final class EncryptedBucket {

    public static final String VARIABLE = "SPG99_BUCKET_KEY_FILE";

    private EncryptedBucket() {}

    /** Writes a new key into the directory, and returns the variable that names it. */
    public static Map<String, String> environment(Path directory) throws IOException {
        Path file = directory.resolve("bucket.keys");
        new BucketKeyFile(file).create(BucketKeys.generate());
        return Map.of(VARIABLE, file.toString());
    }
}
