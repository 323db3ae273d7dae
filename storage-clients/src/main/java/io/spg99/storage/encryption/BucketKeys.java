package io.spg99.storage.encryption;

import com.google.crypto.tink.AccessesPartialKey;
import com.google.crypto.tink.Aead;
import com.google.crypto.tink.InsecureSecretKeyAccess;
import com.google.crypto.tink.KeyStatus;
import com.google.crypto.tink.KeysetHandle;
import com.google.crypto.tink.Parameters;
import com.google.crypto.tink.RegistryConfiguration;
import com.google.crypto.tink.TinkJsonProtoKeysetFormat;
import com.google.crypto.tink.aead.AeadConfig;
import com.google.crypto.tink.aead.PredefinedAeadParameters;
import com.google.crypto.tink.aead.XAesGcmKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A Tink keyset of XAES-256-GCM keys. The primary key encrypts, and each of them decrypts. A key is named by its
 * fingerprint, which is no secret. Immutable.
 */
public final class BucketKeys {

    /** A node's health report lists all its keys. */
    public static final int MOST_KEYS = 100;

    private static final int FINGERPRINT_BYTES = 8;

    static {
        try {
            AeadConfig.register();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("Tink cannot register its ciphers", e);
        }
    }

    /** Its random nonces have 192 bits, so a key can encrypt any number of segments. */
    private static final Parameters CIPHER = PredefinedAeadParameters.XAES_256_GCM_192_BIT_NONCE;

    private final KeysetHandle keyset;
    private final Aead aead;
    private final List<String> fingerprints;
    private final Map<Integer, String> fingerprintsById;

    private BucketKeys(KeysetHandle keyset) throws GeneralSecurityException {
        List<String> inOrder = new ArrayList<>();
        Map<Integer, String> byId = new HashMap<>();
        for (int i = 0; i < keyset.size(); i++) {
            KeysetHandle.Entry entry = keyset.getAt(i);
            inOrder.add(fingerprint(entry));
            byId.put(entry.getId(), inOrder.getLast());
        }
        if (byId.size() != inOrder.size() || inOrder.size() > MOST_KEYS) {
            throw new GeneralSecurityException("the keyset has too many keys, or two with one ID");
        }
        this.keyset = keyset;
        this.aead = keyset.getPrimitive(RegistryConfiguration.get(), Aead.class);
        this.fingerprints = List.copyOf(inOrder);
        this.fingerprintsById = Map.copyOf(byId);
    }

    /** Tink's key ID is not enough, because a key with a flipped bit would have the same ID as the right one. */
    @AccessesPartialKey
    private static String fingerprint(KeysetHandle.Entry entry) throws GeneralSecurityException {
        if (!(entry.getKey() instanceof XAesGcmKey key)
                || !key.getParameters().equals(CIPHER)
                || !entry.getStatus().equals(KeyStatus.ENABLED)) {
            throw new GeneralSecurityException("a key is disabled, or is of another cipher");
        }
        MessageDigest sha = MessageDigest.getInstance("SHA-256");
        sha.update("spg99 bucket key".getBytes(StandardCharsets.US_ASCII));
        sha.update(ByteBuffer.allocate(Integer.BYTES).putInt(entry.getId()).array());
        sha.update(key.getKeyBytes().toByteArray(InsecureSecretKeyAccess.get()));
        return HexFormat.of().formatHex(sha.digest(), 0, FINGERPRINT_BYTES);
    }

    /** Returns one new key. */
    public static BucketKeys generate() {
        return build(KeysetHandle.newBuilder().addEntry(newKey().makePrimary()));
    }

    private static KeysetHandle.Builder.Entry newKey() {
        return KeysetHandle.generateEntryFromParameters(CIPHER).withRandomId();
    }

    private static BucketKeys build(KeysetHandle.Builder builder) {
        try {
            return new BucketKeys(builder.build());
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(
                    "a key file can have at most %d keys, and no two with the same ID".formatted(MOST_KEYS), e);
        }
    }

    /** Returns empty if the text is no such keyset. It gives no reason, because Tink's could quote a key. */
    public static Optional<BucketKeys> parse(String text) {
        try {
            return Optional.of(new BucketKeys(TinkJsonProtoKeysetFormat.parseKeyset(
                    text, RegistryConfiguration.get(), InsecureSecretKeyAccess.get())));
        } catch (GeneralSecurityException | RuntimeException e) {
            return Optional.empty();
        }
    }

    /** Returns the keyset in Tink's JSON format. This is the secret itself. */
    public String secretText() {
        try {
            return TinkJsonProtoKeysetFormat.serializeKeyset(
                    keyset, RegistryConfiguration.get(), InsecureSecretKeyAccess.get());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("Tink cannot write a keyset that it has accepted", e);
        }
    }

    /** Returns the fingerprints in the order in which the keys were added. */
    public List<String> fingerprints() {
        return fingerprints;
    }

    /** Names one or more keys in a message. */
    public static String inWords(List<String> fingerprints) {
        return (fingerprints.size() == 1 ? "the bucket key " : "the bucket keys ") + String.join(" and ", fingerprints);
    }

    /** Returns the fingerprint of the key that encrypts. */
    public String primary() {
        return Objects.requireNonNull(fingerprintsById.get(keyset.getPrimary().getId()));
    }

    /**
     * Adds a key at the end, which does not encrypt yet.
     *
     * @throws IllegalArgumentException if there are too many
     */
    public BucketKeys withNewKey() {
        return build(KeysetHandle.newBuilder(keyset).addEntry(newKey()));
    }

    /**
     * Adds those of the other keys that are missing, and keeps the primary key.
     *
     * @throws IllegalArgumentException if there are too many
     */
    public BucketKeys withKeysOf(BucketKeys other) {
        KeysetHandle.Builder builder = KeysetHandle.newBuilder(keyset);
        for (int i = 0; i < other.fingerprints.size(); i++) {
            if (!fingerprints.contains(other.fingerprints.get(i))) {
                builder.addEntry(KeysetHandle.importKey(other.keyset.getAt(i).getKey()));
            }
        }
        return build(builder);
    }

    /** Makes one of the keys the primary one. */
    public BucketKeys using(String fingerprint) {
        KeysetHandle.Builder builder = KeysetHandle.newBuilder(keyset);
        builder.getAt(fingerprints.indexOf(fingerprint)).makePrimary();
        return build(builder);
    }

    /**
     * Makes the last key that has been in use the primary one, if it was added after the primary one. A file that was
     * saved before a rotation still names the retired key.
     */
    public BucketKeys withNewestOf(Collection<String> used) {
        return fingerprints.subList(fingerprints.indexOf(primary()) + 1, fingerprints.size()).reversed().stream()
                .filter(used::contains)
                .findFirst()
                .map(this::using)
                .orElse(this);
    }

    /** Returns those of the given fingerprints whose keys are missing here. */
    public List<String> lackOf(Collection<String> wanted) {
        return wanted.stream()
                .filter(key -> !fingerprints.contains(key))
                .sorted()
                .toList();
    }

    byte[] encrypt(byte[] plain, byte[] associatedData) {
        try {
            return aead.encrypt(plain, associatedData);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java has AES-GCM", e);
        }
    }

    /** Returns empty unless one of these keys has encrypted exactly this message with this associated data. */
    Optional<byte[]> decrypt(byte[] message, byte[] associatedData) {
        try {
            return Optional.of(aead.decrypt(message, associatedData));
        } catch (GeneralSecurityException e) {
            return Optional.empty();
        }
    }

    /** Returns the key of a message that was decrypted. Tink puts the key's ID after the first byte. */
    String keyOf(byte[] message) {
        return Objects.requireNonNull(
                fingerprintsById.get(ByteBuffer.wrap(message).getInt(1)));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof BucketKeys keys
                && fingerprints.equals(keys.fingerprints)
                && primary().equals(keys.primary());
    }

    @Override
    public int hashCode() {
        return fingerprints.hashCode();
    }

    @Override
    public String toString() {
        return "BucketKeys" + fingerprints;
    }
}
