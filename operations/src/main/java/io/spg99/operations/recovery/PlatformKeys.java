package io.spg99.operations.recovery;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.base.file.DurableFiles;
import io.spg99.base.input.UserError;
import io.spg99.catalog.secret.PlatformKeyRows;
import io.spg99.operations.files.KeyPaths;
import io.spg99.operations.pki.CaFiles;
import io.spg99.operations.pki.Pem;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.rotation.MasterKeyFiles;
import io.spg99.operations.rotation.StoredMasterKey;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.encryption.BucketKeys;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a platform needs that is not in its bucket. Every other file in {@code secrets/} and {@code pki/} is made again
 * from these. The bucket's credentials are left out: they are rotated, and the file must not give access to the data.
 *
 * @param masterKey the text of a {@link StoredMasterKey}
 * @param apiKey the first API key's random bytes, in Base64
 * @param caCertificate in PEM, as is {@code caKey}
 * @param bucket the settings that named the bucket when the keys were saved; empty for a local directory
 * @param bucketKeys the text of the {@link BucketKeys} that encrypt the bucket; null if it is plain
 * @param copyKeys the same for the copy; null unless it has keys of its own
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record PlatformKeys(
        String masterKey,
        String apiKey,
        String caCertificate,
        String caKey,
        Map<String, String> bucket,
        @Nullable String bucketKeys,
        @Nullable String copyKeys) {

    private static final int API_KEY_BYTES = 32;

    PlatformKeys {
        bucket = Collections.unmodifiableMap(new TreeMap<>(bucket));
    }

    /**
     * Reads a data directory without changing or locking it.
     *
     * @throws UserError if it is not that of {@code dev} or of a control node
     */
    static PlatformKeys read(Path data, Map<String, String> bucket) throws IOException {
        Path pki = KeyPaths.pki(data);
        Path masterKey = KeyPaths.secrets(data).resolve(MasterKeyFiles.CURRENT);
        Path apiKey = KeyPaths.secrets(data).resolve(KeyPaths.API_KEY);
        if (Files.isDirectory(data) && !Files.isReadable(data)) {
            throw new UserError("cannot read %s: run this command as the user that runs the platform".formatted(data));
        }
        if (!Files.exists(masterKey) || !Files.exists(apiKey) || !PlatformPki.isWholeIn(pki)) {
            throw new UserError(("%s has no keys of a platform: name the directory of 'spg99 dev' with --data DIR, or"
                            + " the file of a control node that has run with --config FILE")
                    .formatted(data));
        }
        if (new MasterKeyFiles(data).isRotating() || new CaFiles(pki).trusted().size() > 1) {
            throw new UserError("a key is being rotated, so the file would be outdated at once: finish the rotation"
                    + " first. 'spg99 rotate status' shows its next step");
        }
        return new PlatformKeys(
                Files.readString(masterKey).strip(),
                Files.readString(apiKey).strip(),
                Files.readString(pki.resolve(PlatformPki.CA)),
                Files.readString(pki.resolve(PlatformPki.CA_KEY)),
                bucket,
                null,
                null);
    }

    /**
     * Returns keys for a platform whose key file is lost. They are new, except for those that the data directory still
     * has. So a recovery that is repeated keeps the keys of its first attempt. It writes nothing.
     */
    static PlatformKeys remainingOrNew(Path data, TimelineId platform) throws IOException {
        Path apiKey = KeyPaths.secrets(data).resolve(KeyPaths.API_KEY);
        byte[] random = new byte[API_KEY_BYTES];
        new SecureRandom().nextBytes(random);
        PlatformPki.AuthorityFiles ca = PlatformPki.readOrMake(KeyPaths.pki(data), Clock.systemUTC());
        return new PlatformKeys(
                new MasterKeyFiles(data).currentOrNew(platform).text(),
                Files.exists(apiKey)
                        ? Files.readString(apiKey).strip()
                        : Base64.getEncoder().encodeToString(random),
                ca.certificate(),
                ca.key(),
                Map.of(),
                null,
                null);
    }

    PlatformKeys with(Optional<BucketKeys> ofBucket, Optional<BucketKeys> ofCopy) {
        return new PlatformKeys(
                masterKey,
                apiKey,
                caCertificate,
                caKey,
                bucket,
                ofBucket.map(BucketKeys::secretText).orElse(null),
                ofCopy.filter(keys -> !ofCopy.equals(ofBucket))
                        .map(BucketKeys::secretText)
                        .orElse(null));
    }

    Optional<BucketKeys> ofBucket() {
        return Optional.ofNullable(bucketKeys).flatMap(BucketKeys::parse);
    }

    Optional<BucketKeys> ofCopy() {
        return Optional.ofNullable(copyKeys).flatMap(BucketKeys::parse);
    }

    /** Returns the keys of the bucket, and then those of the copy. */
    List<BucketKeys> keysets() {
        return Stream.concat(ofBucket().stream(), ofCopy().stream()).toList();
    }

    List<String> bucketKeyFingerprints() {
        return keysets().stream()
                .flatMap(keys -> keys.fingerprints().stream())
                .distinct()
                .toList();
    }

    /** Returns the id under which the bucket has this platform's system database. */
    TimelineId platform() {
        return StoredMasterKey.parse(masterKey).platform();
    }

    /** Returns a sentence for each key that differs from the catalog's, with what a recovery would then mean. */
    List<String> differences(PlatformKeyRows.Fingerprints catalog) throws IOException {
        StoredMasterKey key = StoredMasterKey.parse(masterKey);
        List<String> differences = new ArrayList<>();
        if (!catalog.masterKey().map(key.fingerprint()::equals).orElse(key.isFirst())) {
            differences.add("Its master key cannot decrypt the stored passwords: they still work for logins, but the"
                    + " API, the Console and 'spg99 dsn' need 'spg99 tenant rotate' first.");
        }
        if (catalog.ca().isPresent()
                && Pem.find(caCertificate, catalog.ca().get()).isEmpty()) {
            differences.add("Its CA is not the last one: clients that verify the server need its ca.crt.");
        }
        return differences;
    }

    /** Counts the catalog's secrets that the master key cannot decrypt. Leaves the connection in a transaction. */
    long unreadable(Connection catalog) throws SQLException {
        catalog.setAutoCommit(false);
        return PlatformKeyRows.unreadable(
                catalog, StoredMasterKey.parse(masterKey).key());
    }

    /** Returns true if the data directory has a master key or a CA, and it is not this platform's. */
    boolean conflictWith(Path data) throws IOException {
        return differs(KeyPaths.secrets(data).resolve(MasterKeyFiles.CURRENT), masterKey)
                || differs(KeyPaths.pki(data).resolve(PlatformPki.CA), caCertificate);
    }

    private static boolean differs(Path file, String content) throws IOException {
        return Files.exists(file) && !Files.readString(file).strip().equals(content.strip());
    }

    /** Writes the keys into a data directory. Repeating the call is harmless. */
    void restore(Path data) throws IOException {
        new MasterKeyFiles(data).keep(StoredMasterKey.parse(masterKey));
        DurableFiles.writePrivate(
                KeyPaths.secrets(data).resolve(KeyPaths.API_KEY), apiKey.getBytes(StandardCharsets.US_ASCII));
        DurableFiles.createPrivateDirectory(KeyPaths.pki(data));
        PlatformPki.adopt(KeyPaths.pki(data), caCertificate, Optional.of(caKey));
    }

    @Override
    public String toString() {
        return "PlatformKeys[]";
    }
}
