package io.spg99.server.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.factories.DefaultJWSVerifierFactory;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import io.spg99.base.time.ClusterClock;
import java.io.IOException;
import java.security.Key;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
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

    private static final Pattern FORM = Pattern.compile("eyJ[\\w-]+\\.[\\w-]+\\.[\\w-]+");
    private static final Pattern POD = Pattern.compile("spg99-([a-z]+)(?:-g[0-9]+)?-[0-9]+");

    /** Kubernetes signs with one of these. */
    private static final Set<JWSAlgorithm> ALGORITHMS =
            Set.of(JWSAlgorithm.RS256, JWSAlgorithm.ES256, JWSAlgorithm.ES384, JWSAlgorithm.ES512);

    /** Anybody can ask to join, and must not cause a request to Kubernetes each time. */
    private static final Duration KEEP_KEYS = Duration.ofSeconds(10);

    /** Returns the cluster's JSON Web Key Set. */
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
        try {
            JWSObject signed = JWSObject.parse(token);
            if (!isSigned(signed)) {
                return Optional.of("this Kubernetes cluster has not signed the pod's token");
            }
            return refusal(JSON.readTree(signed.getPayload().toBytes()), roles);
        } catch (IOException e) {
            return Optional.of("the pod's token cannot be checked: " + e.getMessage());
        } catch (ParseException | JOSEException | RuntimeException e) {
            // Nimbus throws unchecked exceptions for some malformed headers.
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

    /** Each key of the cluster that fits the algorithm is tried, whatever key the token's header names. */
    private boolean isSigned(JWSObject token) throws IOException, ParseException, JOSEException {
        JWSHeader algorithm = new JWSHeader(token.getHeader().getAlgorithm());
        JWKSet published = JWKSet.parse(keys().toString());
        for (Key key : new JWSVerificationKeySelector<>(ALGORITHMS, new ImmutableJWKSet<>(published))
                .selectJWSKeys(algorithm, null)) {
            JWSVerifier verifier = new DefaultJWSVerifierFactory().createJWSVerifier(algorithm, key);
            if (verifier.supportedJWSAlgorithms().contains(algorithm.getAlgorithm()) && token.verify(verifier)) {
                return true;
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
}
