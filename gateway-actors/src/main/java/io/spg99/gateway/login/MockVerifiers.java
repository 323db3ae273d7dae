package io.spg99.gateway.login;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Arrays;

/** Makes verifiers for users that do not exist. A name always gets the same one, so asking twice reveals nothing. */
public final class MockVerifiers {

    private static final int SALT_BYTES = 16;

    private final byte[] secret;

    public MockVerifiers(SecureRandom random) {
        this(new byte[Sha256.BYTES]);
        random.nextBytes(secret);
    }

    MockVerifiers(byte[] secret) {
        this.secret = secret;
    }

    /** Returns a verifier that no password matches. */
    public ScramVerifier of(String user) {
        byte[] seed = Sha256.hmac(secret, user.getBytes(StandardCharsets.UTF_8));
        byte[] key = Sha256.hmac(seed, secret);
        return new ScramVerifier(ScramVerifier.DEFAULT_ITERATIONS, Arrays.copyOf(seed, SALT_BYTES), key, key);
    }
}
