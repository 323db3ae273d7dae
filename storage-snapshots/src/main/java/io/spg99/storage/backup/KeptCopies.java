package io.spg99.storage.backup;

import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.snapshot.ObjectFormats;
import io.spg99.storage.snapshot.StoredLayer;
import io.spg99.storage.snapshot.TableObject;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Decides whether a copy stays although its original has changed. The change may be damage, and a repaired layer lacks
 * blocks that only the copy's older manifests need. So an intact copy is never overwritten.
 */
final class KeptCopies {

    private static final Map<Pattern, ObjectFormats.Format> FORMATS = Map.of(
            Pattern.compile("/(snapshots|snapshot-copies)/"), ObjectFormats.MANIFEST,
            Pattern.compile("/origin$"), ObjectFormats.ORIGIN,
            Pattern.compile("/logins$"), ObjectFormats.LOGINS,
            Pattern.compile("/commits/summaries/"), ObjectFormats.SUMMARY,
            Pattern.compile("/commits/notable/"), ObjectFormats.NOTABLE,
            Pattern.compile("/tail/|\\.zst(\\.copy)?$"), ObjectFormats.COMPRESSED);

    private static final Pattern HISTORY_LINE = Pattern.compile("\\d+\t[0-9A-F]+/[0-9A-F]+(\t.*)?");

    private KeptCopies() {}

    /** Blocks. */
    static boolean isKept(Transfers transfers, ListedObject copy) throws IOException {
        ObjectStore target = transfers.target();
        String key = copy.key();
        if (key.contains("/layers/")) {
            return StoredLayer.isIntact(target, key, copy.bytes()) || equalsItsTwin(target, key);
        }
        if (key.endsWith(".history")) {
            // It has no checksum, and no WAL can be read without it.
            String original = new String(bytes(transfers.source(), key), StandardCharsets.US_ASCII);
            return original.isEmpty() || !original.lines().allMatch(HISTORY_LINE.asMatchPredicate());
        }
        for (Map.Entry<Pattern, ObjectFormats.Format> format : FORMATS.entrySet()) {
            if (format.getKey().matcher(key).find()) {
                return ObjectFormats.check(target, key, format.getValue()).isEmpty();
            }
        }
        return false;
    }

    /** Run tables have their checksums in the manifests, but each object of them is stored twice. */
    private static boolean equalsItsTwin(ObjectStore target, String key) throws IOException {
        String original = TableObject.originalKey(key);
        byte[] twin = bytes(target, key.equals(original) ? TableObject.copyKey(key) : original);
        return twin.length > 0 && Arrays.equals(twin, bytes(target, key));
    }

    /** Returns no bytes for an object that is missing. */
    static byte[] bytes(ObjectStore store, String key) throws IOException {
        try (InputStream in = store.open(key)) {
            return in.readAllBytes();
        } catch (FileNotFoundException e) {
            return new byte[0];
        }
    }
}
