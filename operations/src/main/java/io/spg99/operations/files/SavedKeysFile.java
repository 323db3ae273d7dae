package io.spg99.operations.files;

import io.spg99.base.file.DurableFiles;
import io.spg99.storage.encryption.BucketKeys;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * The file in a control node's data directory with the fingerprints of the bucket keys that {@code spg99 backup keys}
 * has saved. Health learns of them through it, because the command writes nothing to the bucket.
 */
public final class SavedKeysFile {

    public static final String NAME = "saved-bucket-keys";

    /** The file holds the keys of a platform and the keys of its copy. */
    public static final int MOST_KEYS = 2 * BucketKeys.MOST_KEYS;

    private SavedKeysFile() {}

    /** A file that cannot be read shows no key as saved. */
    public static List<String> read(Path data) {
        return read(data.resolve(NAME), MOST_KEYS);
    }

    static List<String> read(Path file, int most) {
        try {
            return Files.exists(file)
                    ? Files.readAllLines(file, StandardCharsets.ISO_8859_1).stream()
                            .filter(line -> line.matches("[0-9a-f]{16}"))
                            .limit(most)
                            .toList()
                    : List.of();
        } catch (IOException e) {
            return List.of();
        }
    }

    /** Writes nothing if the file has them all. */
    public static void add(Path data, Collection<String> fingerprints) throws IOException {
        List<String> known = read(data);
        if (known.containsAll(fingerprints)) {
            return;
        }
        List<String> all = Stream.concat(fingerprints.stream(), known.stream())
                .distinct()
                .limit(MOST_KEYS)
                .toList();
        write(data.resolve(NAME), all);
    }

    static void write(Path file, List<String> fingerprints) throws IOException {
        // The command may run as root, with any umask.
        DurableFiles.writeShared(
                file, (String.join("\n", fingerprints) + "\n").getBytes(StandardCharsets.US_ASCII), "rw-r--r--");
    }
}
