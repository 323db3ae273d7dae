package io.spg99.snapshot.backup;

import io.spg99.postgres.WalFiles;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ObjectBytes;
import io.spg99.snapshot.TableObject;
import io.spg99.snapshot.codec.CheckedZstd;
import io.spg99.snapshot.damage.ObjectFormats;
import io.spg99.snapshot.damage.StoredLayer;
import io.spg99.snapshot.damage.StoredTables;
import io.spg99.snapshot.retention.ObjectUser;
import io.spg99.storage.object.ObjectStore;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Verifies the content of an object, which is in a local file. All methods block. */
final class ObjectCheck {

    private static final Map<Pattern, ObjectFormats.Format> FORMATS = Map.of(
            Pattern.compile("/(snapshots|snapshot-copies)/"), ObjectFormats.MANIFEST,
            Pattern.compile("/origin$"), ObjectFormats.ORIGIN,
            Pattern.compile("/logins$"), ObjectFormats.LOGINS,
            Pattern.compile("/commits/summaries/"), ObjectFormats.SUMMARY,
            Pattern.compile("/commits/notable/"), ObjectFormats.NOTABLE);

    private static final Pattern COMPRESSED = Pattern.compile("/tail/|\\.zst(\\.copy)?$");
    private static final Pattern RAW_SEGMENT = Pattern.compile("/wal/[0-9A-F]{24}$");
    private static final int CHUNK = 1 << 16;

    enum State {
        INTACT,
        /** A layer lacks blocks that no manifest of its store needs, but those of another store may. */
        PARTIAL,
        DAMAGED
    }

    private ObjectCheck() {}

    /** Returns true for layers and run tables, of which each manifest uses other parts. */
    static boolean hasParts(String key) {
        return key.contains("/layers/");
    }

    /** Returns true for the objects that a recovery needs, but of which {@link #isIntact} can test only the form. */
    static boolean lacksChecksum(String key) {
        return key.endsWith(".history") || RAW_SEGMENT.matcher(key).find();
    }

    /** Returns the key of the object that has the same content, for the kinds that the platform stores twice. */
    static Optional<String> twinOf(String key) {
        if (key.contains("/snapshots/")) {
            return Optional.of(key.replace("/snapshots/", "/snapshot-copies/"));
        }
        if (key.contains("/snapshot-copies/")) {
            return Optional.of(key.replace("/snapshot-copies/", "/snapshots/"));
        }
        String original = TableObject.originalKey(key);
        return hasParts(key) || original.endsWith(".tar.zst") || key.contains("/lineage/")
                ? Optional.of(key.equals(original) ? TableObject.copyKey(key) : original)
                : Optional.empty();
    }

    static boolean isIntact(ObjectStore store, String key, Path file) throws IOException {
        return stateOf(store, key, file) != State.DAMAGED;
    }

    /** @param store the one that the file was read from; only layers and run tables need other objects of it */
    static State stateOf(ObjectStore store, String key, Path file) throws IOException {
        if (!hasParts(key)) {
            return isWellFormed(key, file) ? State.INTACT : State.DAMAGED;
        }
        try (RandomAccessFile content = new RandomAccessFile(file.toFile(), "r")) {
            ObjectBytes bytes = range -> {
                byte[] part = new byte[Math.clamp(content.length() - range.offset(), 0, range.length())];
                content.seek(range.offset());
                content.readFully(part);
                return part;
            };
            if (StoredTables.hasHeader(bytes, key)) {
                return areIntactTables(store, key, file) ? State.INTACT : State.DAMAGED;
            }
            Optional<BitSet> absent = StoredLayer.absentBlocks(bytes, key, content.length());
            return absent.isPresent() ? stateOfLayer(store, key, absent.get()) : State.DAMAGED;
        }
    }

    private static State stateOfLayer(ObjectStore store, String key, BitSet absent) throws IOException {
        if (absent.isEmpty()) {
            return State.INTACT;
        }
        for (Manifest user : ObjectUser.manifestsOf(store, key)) {
            Optional<StoredLayer> layer = StoredLayer.find(store, user, key);
            if (layer.isPresent()
                    && !layer.get()
                            .lostBlocks(new StoredLayer.State(Optional.empty(), absent), user)
                            .isEmpty()) {
                return State.DAMAGED;
            }
        }
        return State.PARTIAL;
    }

    private static boolean isWellFormed(String key, Path file) throws IOException {
        if (COMPRESSED.matcher(key).find()) {
            return decompresses(file);
        }
        if (key.endsWith(".history")) {
            return isHistory(key, file);
        }
        if (RAW_SEGMENT.matcher(key).find()) {
            return Long.bitCount(Files.size(file)) == 1;
        }
        for (Map.Entry<Pattern, ObjectFormats.Format> format : FORMATS.entrySet()) {
            if (format.getKey().matcher(key).find()) {
                return decodes(format.getValue(), key, Files.readAllBytes(file));
            }
        }
        return true;
    }

    private static boolean isHistory(String key, Path file) throws IOException {
        try {
            return WalFiles.history(WalCopy.readHistory(key, file))
                    .equals(Files.readString(file, StandardCharsets.ISO_8859_1));
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private static boolean decompresses(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            try (CheckedZstd.Content content = CheckedZstd.open(in)) {
                content.finish();
            } catch (IOException e) {
                return false;
            }
        }
        return Files.size(file) > 0;
    }

    private static boolean decodes(ObjectFormats.Format format, String key, byte[] bytes) {
        try {
            format.decode(key, bytes);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** The checksums of run tables are in the manifests. A comparison with the twin usually saves reading those. */
    private static boolean areIntactTables(ObjectStore store, String key, Path file) throws IOException {
        String twin = twinOf(key).orElseThrow();
        if (hasContent(store, twin, file)) {
            return true;
        }
        List<StoredTables> users = usersOfTables(store, key);
        byte[] content = Files.readAllBytes(file);
        return users.isEmpty() ? !store.exists(twin) : users.stream().allMatch(user -> user.areIn(content));
    }

    /** Returns an object of run tables as each timeline of a store uses it; nothing for a layer. */
    static List<StoredTables> usersOfTables(ObjectStore store, String key) throws IOException {
        String original = TableObject.originalKey(key);
        return ObjectUser.manifestsOf(store, original).stream()
                .flatMap(user -> StoredTables.find(store, user, original).stream())
                .toList();
    }

    /** Returns true if the object exists and has exactly the content of the file. */
    private static boolean hasContent(ObjectStore store, String key, Path file) throws IOException {
        try (InputStream one = store.open(key);
                InputStream other = Files.newInputStream(file)) {
            byte[] part;
            do {
                part = one.readNBytes(CHUNK);
                if (!Arrays.equals(part, other.readNBytes(CHUNK))) {
                    return false;
                }
            } while (part.length == CHUNK);
            return true;
        } catch (FileNotFoundException e) {
            return false;
        }
    }
}
