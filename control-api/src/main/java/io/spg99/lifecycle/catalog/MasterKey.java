package io.spg99.lifecycle.catalog;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** Seals secrets that must be readable again, with AES-256-GCM. A sealed secret opens only in the place it was made for. */
public final class MasterKey {

    public static final int BYTES = 32;

    private static final byte FORMAT = 1;
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;
    private static final String CIPHER = "AES/GCM/NoPadding";

    private final @Nullable SecretKey key;
    private final SecureRandom random;

    private MasterKey(SecureRandom random) {
        this.key = null;
        this.random = random;
    }

    /** For nodes that have no use for secrets, and no key: nothing can be sealed or opened with it. */
    public static MasterKey none(SecureRandom random) {
        return new MasterKey(random);
    }

    /** @throws IllegalArgumentException if the key is not {@link #BYTES} long */
    public MasterKey(byte[] key, SecureRandom random) {
        if (key.length != BYTES) {
            throw new IllegalArgumentException(
                    "master key has the wrong length: expected=" + BYTES + " actual=" + key.length);
        }
        this.key = new SecretKeySpec(key, "AES");
        this.random = random;
    }

    /** @param place where the secret belongs, as the id of its tenant */
    byte[] seal(String secret, String place) {
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(nonce);
        byte[] sealed = run(Cipher.ENCRYPT_MODE, nonce, place, secret.getBytes(StandardCharsets.UTF_8));
        return ByteBuffer.allocate(1 + NONCE_BYTES + sealed.length)
                .put(FORMAT)
                .put(nonce)
                .put(sealed)
                .array();
    }

    /** @throws IllegalStateException if it was sealed with another key or for another place, or was changed */
    String open(byte[] sealed, String place) {
        ByteBuffer in = ByteBuffer.wrap(sealed);
        if (sealed.length <= 1 + NONCE_BYTES || in.get() != FORMAT) {
            throw new IllegalStateException("sealed secret has an unknown form: bytes=" + sealed.length);
        }
        byte[] nonce = new byte[NONCE_BYTES];
        in.get(nonce);
        byte[] rest = new byte[in.remaining()];
        in.get(rest);
        return new String(run(Cipher.DECRYPT_MODE, nonce, place, rest), StandardCharsets.UTF_8);
    }

    private byte[] run(int mode, byte[] nonce, String place, byte[] input) {
        if (key == null) {
            throw new IllegalStateException("only control nodes have the master key");
        }
        try {
            Cipher cipher = Cipher.getInstance(CIPHER);
            cipher.init(mode, key, new GCMParameterSpec(TAG_BITS, nonce));
            cipher.updateAAD(place.getBytes(StandardCharsets.UTF_8));
            return cipher.doFinal(input);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(
                    "secret cannot be sealed or opened with this master key: place=" + place, e);
        }
    }

    @Override
    public String toString() {
        return "MasterKey[]";
    }
}
