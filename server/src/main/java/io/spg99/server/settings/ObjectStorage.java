package io.spg99.server.settings;

import com.typesafe.config.Config;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.storage.encryption.BucketKeyFile;
import io.spg99.storage.encryption.CheckedStore;
import io.spg99.storage.encryption.EncryptedStore;
import io.spg99.storage.encryption.KeySource;
import io.spg99.storage.encryption.PlainStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.RequestObserver;
import io.spg99.storage.object.S3ObjectStore;
import io.spg99.storage.object.S3Settings;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/** The object storage that the configuration names: {@code spg99.object-storage}. */
public final class ObjectStorage {

    public static final String KEY_FILE = "spg99.object-storage.key-file";

    private static final String KIND = "spg99.object-storage.kind";

    private ObjectStorage() {}

    /** Returns the file of the keys that encrypt the objects; empty if they are plain. */
    public static Optional<Path> keyFile(Config root) {
        return Optional.of(root.getString(KEY_FILE).strip())
                .filter(file -> !file.isEmpty())
                .map(Path::of);
    }

    /** Returns the keys of {@link #keyFile}, which are read when they are needed. */
    public static Optional<KeySource> keys(Config root) {
        return keyFile(root).map(BucketKeyFile::new);
    }

    /** Returns a sentence for the end of a start, which fails if the store does not fit the setting. */
    public static String describeEncryption(Config root) {
        return keyFile(root)
                .map(file -> "Object storage is encrypted with the keys of %s.".formatted(file))
                .orElse("Object storage is not encrypted.");
    }

    /** Returns true if object storage is a local directory. */
    public static boolean isLocal(Config root) {
        return root.getString(KIND).equals("local");
    }

    /** An invalid setting, with the reason. */
    record Mistake(String path, String why) {}

    static Optional<Mistake> mistake(Config root) {
        String kind = root.getString(KIND);
        if (!Set.of("local", "s3").contains(kind)) {
            return Optional.of(new Mistake(KIND, "must be local or s3: kind=" + kind));
        }
        return kind.equals("s3") ? S3Mistakes.first(root) : Optional.empty();
    }

    /**
     * Opens the object storage.
     *
     * @param directory the place of a local store
     * @param meters gets the metrics of a bucket's requests
     * @param observer is told of those requests too
     * @throws IOException if the directory, the configuration or the server cannot be used
     */
    public static CheckedStore open(Config root, Path directory, MeterRegistry meters, RequestObserver observer)
            throws IOException {
        return forWriting(
                openRaw(root, directory, new ObjectStorageMetrics(meters).and(observer)), keys(root), KEY_FILE);
    }

    /**
     * Opens the object storage with other keys than those of its settings.
     *
     * @param setting the one that names the keys, for messages
     */
    public static CheckedStore open(Config root, Path directory, Optional<KeySource> keys, String setting)
            throws IOException {
        return forWriting(openRaw(root, directory, RequestObserver.NONE), keys, setting);
    }

    private static ObjectStore openRaw(Config root, Path directory, RequestObserver observer) throws IOException {
        requireValid(root);
        return isLocal(root)
                ? new LocalObjectStore(directory)
                : openS3(s3(root.getConfig("spg99.object-storage.s3")), observer);
    }

    private static CheckedStore forWriting(ObjectStore raw, Optional<KeySource> keys, String setting) {
        return keys.isPresent() ? new EncryptedStore(raw, keys.get()) : new PlainStore(raw, setting);
    }

    /** Like {@link #open(Config, Path, Optional, String)}, and writes nothing. */
    public static CheckedStore openForReading(Config root, Path directory, Optional<KeySource> keys, String setting)
            throws IOException {
        requireValid(root);
        ObjectStore raw = isLocal(root)
                ? LocalObjectStore.forReading(directory)
                : new S3ObjectStore(s3(root.getConfig("spg99.object-storage.s3")), RequestObserver.NONE);
        return keys.isPresent() ? EncryptedStore.forReading(raw, keys.get()) : new PlainStore(raw, setting);
    }

    /**
     * Returns the settings of the bucket; empty for a directory.
     *
     * @throws IOException if a setting is invalid
     */
    public static Optional<S3Settings> bucket(Config root) throws IOException {
        requireValid(root);
        return isLocal(root) ? Optional.empty() : Optional.of(s3(root.getConfig("spg99.object-storage.s3")));
    }

    private static void requireValid(Config root) throws IOException {
        Optional<Mistake> mistake = mistake(root);
        if (mistake.isPresent()) {
            throw new IOException(mistake.get().path() + " " + mistake.get().why());
        }
    }

    private static S3ObjectStore openS3(S3Settings settings, RequestObserver observer) throws IOException {
        S3ObjectStore store = new S3ObjectStore(settings, observer);
        try {
            store.requireConditionalWrites();
            return store;
        } catch (IOException e) {
            store.close();
            throw e;
        }
    }

    private static S3Settings s3(Config config) {
        String accessKey = config.getString("access-key");
        return new S3Settings(
                Optional.of(config.getString("endpoint"))
                        .filter(text -> !text.isEmpty())
                        .map(URI::create),
                config.getString("region"),
                config.getString("bucket"),
                config.getString("prefix"),
                accessKey.isEmpty()
                        ? Optional.empty()
                        : Optional.of(new S3Settings.Credentials(
                                accessKey,
                                config.getString("secret-key"),
                                Optional.of(config.getString("session-token")).filter(token -> !token.isEmpty()))),
                Optional.of(config.getString("ca-file"))
                        .filter(file -> !file.isEmpty())
                        .map(Path::of),
                encryption(config));
    }

    private static Optional<S3Settings.Encryption> encryption(Config config) {
        return switch (config.getString("encryption")) {
            case "sse-s3" -> Optional.of(S3Settings.Encryption.S3);
            case "sse-kms" ->
                Optional.of(S3Settings.Encryption.kms(
                        Optional.of(config.getString("kms-key-id")).filter(id -> !id.isEmpty())));
            default -> Optional.empty();
        };
    }
}
