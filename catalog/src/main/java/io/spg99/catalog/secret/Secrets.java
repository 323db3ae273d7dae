package io.spg99.catalog.secret;

import io.spg99.base.text.Digests;
import io.spg99.gateway.login.ScramVerifier;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Base64;

/** Makes ids, user names, passwords and API keys. */
public final class Secrets {

    private static final String USER_ALPHABET = "abcdefghijklmnopqrstuvwxyz0123456789";
    private static final String API_KEY_PREFIX = "spg99_";
    private static final int SALT_BYTES = 16;

    private final SecureRandom random;

    public Secrets(SecureRandom random) {
        this.random = random;
    }

    /** Returns 128 random bits as lower-case hexadecimal digits, which is also the form of a timeline ID. */
    public String id() {
        return java.util.HexFormat.of().formatHex(bytes(16));
    }

    /** A new tenant's user and password. */
    public Credentials login() {
        return new Credentials(pgUser(), password());
    }

    /**
     * Returns {@code tnt_} and 10 characters, which are about 51 bits. The catalog makes sure that the name is unique.
     */
    String pgUser() {
        StringBuilder name = new StringBuilder("tnt_");
        random.ints(10, 0, USER_ALPHABET.length()).forEach(i -> name.append(USER_ALPHABET.charAt(i)));
        return name.toString();
    }

    /** Returns 32 URL-safe characters, which are 192 bits. */
    public String password() {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes(24));
    }

    /** Returns {@code spg99_} and 256 random bits. */
    public String apiKey() {
        return API_KEY_PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes(32));
    }

    /** Returns a token with 256 random bits. */
    public String nodeToken() {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes(32));
    }

    public byte[] salt() {
        return bytes(SALT_BYTES);
    }

    /**
     * Returns the SCRAM-SHA-256 verifier of a password, in the form in which PostgreSQL stores it.
     *
     * @param password printable ASCII, which SASLprep leaves unchanged
     */
    public static String verifier(String password, byte[] salt) {
        return ScramVerifier.of(password, salt, ScramVerifier.DEFAULT_ITERATIONS)
                .toStored();
    }

    /** Returns what is stored of an API key. A key has 256 random bits, so it needs no salt and no slow hash. */
    public static byte[] hash(String apiKey) {
        return Digests.sha256().digest(apiKey.getBytes(StandardCharsets.UTF_8));
    }

    private byte[] bytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }
}
