package io.spg99.server.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.KeyUse;
import com.nimbusds.jose.jwk.RSAKey;
import io.spg99.control.node.JoinToken;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PodTokensTest {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Instant NOW = Instant.ofEpochSecond(1000);
    private static final String CLAIMS = """
            {"aud": ["spg99-join"], "exp": 1600, "kubernetes.io": {"namespace": "db", "pod": {"name": "spg99-compute-1"}}}""";
    private static final Set<String> COMPUTE = Set.of("compute");

    private static KeyPair rsa;
    private static KeyPair elliptic;
    private static KeyPair otherCurve;

    private final AtomicInteger fetches = new AtomicInteger();
    private final PodTokens tokens = new PodTokens(this::keys, "db", InstantSource.fixed(NOW));

    @BeforeAll
    static void makeKeys() throws GeneralSecurityException {
        rsa = pair("RSA", 2048);
        elliptic = pair("EC", 256);
        otherCurve = pair("EC", 384);
    }

    private static KeyPair pair(String algorithm, int bits) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(bits);
        return generator.generateKeyPair();
    }

    private JsonNode keys() {
        fetches.incrementAndGet();
        return JSON.valueToTree(new JWKSet(List.of(
                        new RSAKey.Builder((RSAPublicKey) rsa.getPublic())
                                .keyID("a")
                                .keyUse(KeyUse.SIGNATURE)
                                .algorithm(JWSAlgorithm.RS256)
                                .build(),
                        new ECKey.Builder(Curve.P_384, (ECPublicKey) otherCurve.getPublic()).build(),
                        new ECKey.Builder(Curve.P_256, (ECPublicKey) elliptic.getPublic()).build()))
                .toJSONObject());
    }

    private static String encode(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    private static String unsigned(String algorithm, String claims) {
        return encode("{\"alg\":\"%s\",\"kid\":\"1\"}".formatted(algorithm).getBytes(StandardCharsets.UTF_8)) + "."
                + encode(claims.getBytes(StandardCharsets.UTF_8));
    }

    private static String token(KeyPair key, String claims) throws GeneralSecurityException {
        boolean isRsa = key.getPublic() instanceof RSAPublicKey;
        String text = unsigned(isRsa ? "RS256" : "ES256", claims);
        Signature signer = Signature.getInstance(isRsa ? "SHA256withRSA" : "SHA256withECDSAinP1363Format");
        signer.initSign(key.getPrivate());
        signer.update(text.getBytes(StandardCharsets.UTF_8));
        return text + "." + encode(signer.sign());
    }

    private void assertRefused(String cause, String token, Set<String> roles) {
        String refusal = tokens.refusal(token, roles).orElseThrow();
        assertTrue(refusal.contains(cause), refusal);
    }

    @Test
    void aPodGetsOnlyTheRoleInItsName() throws Exception {
        assertEquals(Optional.empty(), tokens.refusal(token(rsa, CLAIMS), COMPUTE));
        assertEquals(
                Optional.empty(),
                tokens.refusal(token(elliptic, CLAIMS.replace("compute-1", "safekeeper-g2-1")), Set.of("safekeeper")));
        assertRefused("allows only the role compute", token(rsa, CLAIMS), Set.of("control"));
        assertRefused("allows only the role compute", token(rsa, CLAIMS), Set.of("compute", "control"));
        assertEquals(1, fetches.get());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            spg99-join      | kubernetes            | audience
            1600            | 1000                  | has expired
            db              | other                 | a pod of this platform
            spg99-compute-1 | spg99-compute-1-debug | a pod of this platform
            pod             | secret                | a pod of this platform
            """)
    void aTokenOfSomethingElseIsRefused(String right, String wrong, String cause) throws Exception {
        assertRefused(cause, token(rsa, CLAIMS.replace(right, wrong)), COMPUTE);
    }

    @Test
    void aTokenThatTheClusterHasNotSignedIsRefused() throws Exception {
        assertRefused("has not signed", token(pair("EC", 256), CLAIMS), COMPUTE);
        String signed = token(rsa, CLAIMS);
        String changed = token(rsa, CLAIMS.replace("compute", "control"));
        assertRefused(
                "has not signed",
                changed.substring(0, changed.lastIndexOf('.')) + signed.substring(signed.lastIndexOf('.')),
                Set.of("control"));
        assertRefused("malformed", "eyJa.a.a", COMPUTE);
        assertRefused("malformed", unsigned("none", CLAIMS) + ".AAAA", COMPUTE);
        assertRefused("has not signed", unsigned("HS256", CLAIMS) + ".AAAA", COMPUTE);
    }

    @Test
    void withoutTheKeysNoPodIsAdmitted() throws Exception {
        PodTokens cutOff = new PodTokens(
                () -> {
                    throw new IOException("status=403");
                },
                "db",
                InstantSource.fixed(NOW));
        assertTrue(cutOff.refusal(token(rsa, CLAIMS), COMPUTE).orElseThrow().contains("status=403"));
    }

    @Test
    void aPodLearnsWhyItsClusterPublishesNoKeys() throws Exception {
        PodTokens keyless = new PodTokens(
                () -> {
                    throw KubernetesApi.refusal("GET", "/openid/v1/jwks", 404);
                },
                "db",
                InstantSource.fixed(NOW));
        String refusal = keyless.refusal(token(rsa, CLAIMS), COMPUTE).orElseThrow();
        assertTrue(refusal.contains("issuer is an https URL") && refusal.contains("join.automatic: false"), refusal);
    }

    @Test
    void aOneTimeTokenIsNeverTakenForAPods() throws Exception {
        assertTrue(PodTokens.isOfPod(token(rsa, CLAIMS)));
        assertFalse(PodTokens.isOfPod(
                new JoinToken("eyJ" + "a".repeat(40), "0".repeat(64), List.of("https://db1:8443")).word()));
    }
}
