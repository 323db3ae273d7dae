package io.spg99.cluster.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.storage.time.ClusterClock;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.Signature;
import java.security.SignatureException;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPublicKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Verifies the ServiceAccount token with which a pod asks to join. Kubernetes has signed the pod's namespace and name
 * into it, and the name says the one role that the pod may have. The signature is checked here, because a TokenReview
 * would need a right for the whole cluster. Thread-safe.
 */
public final class PodTokens {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** A token for another audience, such as the API server, admits no node. */
    private static final String AUDIENCE = "spg99-join";

    private static final Pattern FORM = Pattern.compile("(eyJ[\\w-]+\\.([\\w-]+))\\.([\\w-]+)");
    private static final Pattern POD = Pattern.compile("spg99-([a-z]+)(?:-g[0-9]+)?-[0-9]+");

    /** Anybody can ask to join, and must not cause a request to Kubernetes each time. */
    private static final Duration KEEP_KEYS = Duration.ofSeconds(10);

    /** Port: returns the cluster's JSON Web Key Set. */
    @FunctionalInterface
    public interface SigningKeys {
        JsonNode fetch() throws IOException;
    }

    private final SigningKeys source;
    private final String namespace;
    private final InstantSource clock;

    private Optional<JsonNode> keys = Optional.empty();
    private String failure = "";
    private Instant keptUntil = Instant.MIN;

    public PodTokens(SigningKeys source, String namespace, InstantSource clock) {
        this.source = source;
        this.namespace = namespace;
        this.clock = clock;
    }

    /** Tells a pod's token from a one-time token, which ends with a URL. */
    public static boolean isOfPod(String token) {
        return FORM.matcher(token).matches();
    }

    /** Returns why the token does not admit a node with these roles; empty if it does. Blocks. */
    public Optional<String> refusal(String token, Set<String> roles) {
        Matcher parts = FORM.matcher(token);
        try {
            if (!parts.matches() || !isSigned(parts.group(1), decode(parts.group(3)))) {
                return Optional.of("this Kubernetes cluster has not signed the pod's token");
            }
            return refusal(JSON.readTree(decode(parts.group(2))), roles);
        } catch (IOException e) {
            return Optional.of("the pod's token cannot be checked: " + e.getMessage());
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            return Optional.of("the pod's token, or a key of the Kubernetes cluster, is malformed");
        }
    }

    private Optional<String> refusal(JsonNode claims, Set<String> roles) {
        if (claims.path("aud")
                .valueStream()
                .noneMatch(audience -> audience.asText().equals(AUDIENCE))) {
            return Optional.of("the pod's token does not have the audience " + AUDIENCE);
        }
        if (claims.path("exp").asLong() <= clock.instant().getEpochSecond()) {
            return Optional.of("the pod's token has expired");
        }
        JsonNode owner = claims.path("kubernetes.io");
        Matcher pod = POD.matcher(owner.at("/pod/name").asText());
        if (!owner.path("namespace").asText().equals(namespace) || !pod.matches()) {
            return Optional.of("the token does not belong to a pod of this platform");
        }
        return roles.equals(Set.of(pod.group(1)))
                ? Optional.empty()
                : Optional.of("the token of %s allows only the role %s".formatted(pod.group(), pod.group(1)));
    }

    /** The key decides the algorithm. The token's header is ignored, because nothing vouches for it yet. */
    private boolean isSigned(String text, byte[] signature) throws IOException, GeneralSecurityException {
        for (JsonNode key : keys().path("keys")) {
            Signature verifier = verifier(key);
            verifier.update(text.getBytes(StandardCharsets.US_ASCII));
            try {
                if (verifier.verify(signature)) {
                    return true;
                }
            } catch (SignatureException e) {
                // The signature has the length of another key's.
            }
        }
        return false;
    }

    private synchronized JsonNode keys() throws IOException {
        if (!clock.instant().isBefore(keptUntil)
                || ClusterClock.isAhead(keptUntil, clock.instant().plus(KEEP_KEYS))) {
            try {
                keys = Optional.of(source.fetch());
            } catch (IOException e) {
                keys = Optional.empty();
                failure = e.toString();
            }
            keptUntil = clock.instant().plus(KEEP_KEYS);
        }
        return keys.orElseThrow(() -> new IOException(failure));
    }

    /** Kubernetes signs with RS256, ES256, ES384 or ES512. */
    private static Signature verifier(JsonNode key) throws GeneralSecurityException {
        if (key.path("kty").asText().equals("RSA")) {
            Signature verifier = Signature.getInstance("SHA256withRSA");
            verifier.initVerify(KeyFactory.getInstance("RSA")
                    .generatePublic(new RSAPublicKeySpec(number(key, "n"), number(key, "e"))));
            return verifier;
        }
        String bits = key.path("crv").asText().replace("P-", "");
        AlgorithmParameters curve = AlgorithmParameters.getInstance("EC");
        curve.init(new ECGenParameterSpec("secp" + bits + "r1"));
        ECPublicKeySpec point = new ECPublicKeySpec(
                new ECPoint(number(key, "x"), number(key, "y")), curve.getParameterSpec(ECParameterSpec.class));
        Signature verifier = Signature.getInstance("SHA" + bits.replace("521", "512") + "withECDSAinP1363Format");
        verifier.initVerify(KeyFactory.getInstance("EC").generatePublic(point));
        return verifier;
    }

    private static BigInteger number(JsonNode key, String field) {
        return new BigInteger(1, decode(key.path(field).asText()));
    }

    private static byte[] decode(String text) {
        return Base64.getUrlDecoder().decode(text);
    }
}
