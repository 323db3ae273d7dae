package io.spg99.catalog.secret;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Seals secrets that must be readable again, with AES-256-GCM. A sealed secret opens only in the place it was made for.
 * During a rotation this holds two keys: either opens a secret, and the catalog says which one seals. Thread-safe.
 */
public final class MasterKey {

    public static final int BYTES = 32;

    private static final byte FORMAT = 1;
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;
    private static final int FINGERPRINT_BYTES = 16;
    private static final String CIPHER = "AES/GCM/NoPadding";

    /** No key that this node has opens a secret. */
    public static final class Unreadable extends IllegalStateException {
        private Unreadable(String place) {
            super("secret cannot be opened with this master key: place=" + place);
        }
    }

    private record Key(String fingerprint, SecretKey secret) {}

    private final SecureRandom random;

    /** The older key comes first. */
    private volatile List<Key> keys = List.of();

    private MasterKey(SecureRandom random) {
        this.random = random;
    }

    /** Returns a holder without keys, for nodes that need no secrets. It seals and opens nothing. */
    public static MasterKey none(SecureRandom random) {
        return new MasterKey(random);
    }

    /** @throws IllegalArgumentException if the key is not {@link #BYTES} long */
    public MasterKey(byte[] key, SecureRandom random) {
        this(random);
        hold(List.of(key));
    }

    /** Names a key without revealing it. */
    public static String fingerprint(byte[] key) {
        byte[] hash = Secrets.hash("spg99 master key " + Base64.getEncoder().encodeToString(key));
        return HexFormat.of().formatHex(hash, 0, FINGERPRINT_BYTES);
    }

    /** Replaces the keys. The older one comes first. */
    public void hold(List<byte[]> held) {
        keys = held.stream().map(MasterKey::key).toList();
    }

    private static Key key(byte[] key) {
        if (key.length != BYTES) {
            throw new IllegalArgumentException(
                    "master key has the wrong length: expected=" + BYTES + " actual=" + key.length);
        }
        return new Key(fingerprint(key), new SecretKeySpec(key, "AES"));
    }

    /**
     * Seals a secret that is not stored in the catalog, with the older key.
     *
     * @param place where the secret belongs, such as the id of its tenant
     */
    public byte[] seal(String secret, String place) {
        return seal(held().getFirst(), secret, place);
    }

    /** Seals a secret that the caller's transaction stores. A rotation waits for the end of that transaction. */
    public byte[] seal(Connection connection, String secret, String place) throws SQLException {
        return seal(named(KeyFingerprints.lockMasterKey(connection)), secret, place);
    }

    /** Returns empty if the secret is already sealed with that key, or if no key opens it. */
    Optional<byte[]> reseal(byte[] sealed, String place, String fingerprint) {
        Key wanted = named(Optional.of(fingerprint));
        return held().stream()
                .filter(key -> !key.fingerprint().equals(fingerprint))
                .flatMap(key -> open(key, sealed, place).stream())
                .findFirst()
                .map(secret -> seal(wanted, secret, place));
    }

    /** @throws Unreadable if it was sealed with another key or for another place, or was changed */
    public String open(byte[] sealed, String place) {
        return held().stream()
                .flatMap(key -> open(key, sealed, place).stream())
                .findFirst()
                .orElseThrow(() -> new Unreadable(place));
    }

    static boolean opens(byte[] key, byte[] sealed, String place) {
        return open(key(key), sealed, place).isPresent();
    }

    private List<Key> held() {
        List<Key> held = keys;
        if (held.isEmpty()) {
            throw new IllegalStateException("only control nodes have the master key");
        }
        return held;
    }

    /** @param fingerprint empty before the first rotation */
    private Key named(Optional<String> fingerprint) {
        return held().stream()
                .filter(key -> fingerprint.map(key.fingerprint()::equals).orElse(true))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(
                        "this node lacks the catalog's master key: run 'spg99 rotate master-key' again"));
    }

    private byte[] seal(Key key, String secret, String place) {
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(nonce);
        try {
            byte[] sealed =
                    cipher(Cipher.ENCRYPT_MODE, key, nonce, place).doFinal(secret.getBytes(StandardCharsets.UTF_8));
            return ByteBuffer.allocate(1 + NONCE_BYTES + sealed.length)
                    .put(FORMAT)
                    .put(nonce)
                    .put(sealed)
                    .array();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java has AES-GCM", e);
        }
    }

    private static Optional<String> open(Key key, byte[] sealed, String place) {
        ByteBuffer in = ByteBuffer.wrap(sealed);
        if (sealed.length < 1 + NONCE_BYTES + TAG_BITS / Byte.SIZE || in.get() != FORMAT) {
            return Optional.empty();
        }
        byte[] nonce = new byte[NONCE_BYTES];
        in.get(nonce);
        try {
            byte[] secret =
                    cipher(Cipher.DECRYPT_MODE, key, nonce, place).doFinal(sealed, in.position(), in.remaining());
            return Optional.of(new String(secret, StandardCharsets.UTF_8));
        } catch (AEADBadTagException e) {
            return Optional.empty();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java has AES-GCM", e);
        }
    }

    private static Cipher cipher(int mode, Key key, byte[] nonce, String place) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance(CIPHER);
        cipher.init(mode, key.secret(), new GCMParameterSpec(TAG_BITS, nonce));
        cipher.updateAAD(place.getBytes(StandardCharsets.UTF_8));
        return cipher;
    }

    @Override
    public String toString() {
        return "MasterKey[]";
    }
}
