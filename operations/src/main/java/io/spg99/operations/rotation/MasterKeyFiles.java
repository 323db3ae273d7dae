package io.spg99.operations.rotation;

import io.spg99.base.file.DurableFiles;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.operations.files.KeyPaths;
import io.spg99.postgres.wal.TimelineId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;

/**
 * The master key on a control node's disk, and during a rotation also the next one. Each change is atomic. All methods
 * block.
 *
 * @param data the node's data directory
 */
public record MasterKeyFiles(Path data) {

    public static final String CURRENT = "master.key";

    public static final String NEXT = "master.next.key";

    /** Creates the key of a new platform if there is none. The caller must know that no key was lost. */
    public StoredMasterKey open() throws IOException {
        if (!Files.exists(file(CURRENT))) {
            write(CURRENT, StoredMasterKey.parse(Base64.getEncoder().encodeToString(randomKey())));
        }
        return current();
    }

    public StoredMasterKey current() throws IOException {
        return read(CURRENT);
    }

    /** Returns the current key if it is one of this platform, or else a new one for it. It writes nothing. */
    public StoredMasterKey currentOrNew(TimelineId platform) throws IOException {
        return Files.exists(file(CURRENT)) && current().platform().equals(platform)
                ? current()
                : new StoredMasterKey(platform, randomKey());
    }

    public boolean isRotating() {
        return Files.exists(file(NEXT));
    }

    /** Takes the key of the platform that this node joins. */
    public void join(StoredMasterKey key) throws IOException {
        Files.deleteIfExists(file(NEXT));
        keep(key);
    }

    public void keep(StoredMasterKey key) throws IOException {
        write(CURRENT, key);
    }

    /** Returns the current key, followed by the next one if there is one. */
    List<StoredMasterKey> all() throws IOException {
        return isRotating() ? List.of(current(), read(NEXT)) : List.of(current());
    }

    void createNext() throws IOException {
        keepNext(new StoredMasterKey(current().platform(), randomKey()));
    }

    void keepNext(StoredMasterKey key) throws IOException {
        write(NEXT, key);
    }

    /** Makes the next key the current one, which deletes the old key. */
    void promote() throws IOException {
        DurableFiles.rename(file(NEXT), file(CURRENT));
    }

    private static byte[] randomKey() {
        byte[] key = new byte[MasterKey.BYTES];
        new SecureRandom().nextBytes(key);
        return key;
    }

    private StoredMasterKey read(String name) throws IOException {
        try {
            return StoredMasterKey.parse(Files.readString(file(name)));
        } catch (IllegalArgumentException e) {
            // The exception's message would quote a part of the key.
            throw new IOException(file(name) + " is damaged: copy it from another control node or from a backup");
        }
    }

    private void write(String name, StoredMasterKey key) throws IOException {
        DurableFiles.createPrivateDirectory(KeyPaths.secrets(data));
        DurableFiles.writePrivate(file(name), key.text().getBytes(StandardCharsets.US_ASCII));
    }

    private Path file(String name) {
        return KeyPaths.secrets(data).resolve(name);
    }
}
