package io.spg99.pageserver.integrity;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** Changes of an encrypted object after which each of its segments is still one that the platform has written. */
public enum Forgery {
    /** It ends at the border between two segments. */
    CUT,
    /** It has the content of another object. */
    SWAPPED,
    /** Its first two segments have changed places. */
    REORDERED;

    private static final int SEGMENT = 4096 + 45;

    boolean isPossible(Path file) throws IOException {
        return this != REORDERED || Files.size(file) >= 2 * SEGMENT;
    }

    public void apply(Path file, Path other) throws IOException {
        byte[] stored = Files.readAllBytes(file);
        Files.write(
                file,
                switch (this) {
                    case CUT -> Arrays.copyOf(stored, stored.length / SEGMENT / 2 * SEGMENT);
                    case SWAPPED -> Files.readAllBytes(other);
                    case REORDERED -> reordered(stored);
                });
    }

    private static byte[] reordered(byte[] stored) {
        byte[] changed = stored.clone();
        System.arraycopy(stored, 0, changed, SEGMENT, SEGMENT);
        System.arraycopy(stored, SEGMENT, changed, 0, SEGMENT);
        return changed;
    }
}
