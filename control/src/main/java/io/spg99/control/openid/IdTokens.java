package io.spg99.control.openid;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.crypto.factories.DefaultJWSVerifierFactory;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jwt.JWT;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.JWTParser;
import com.nimbusds.jwt.SignedJWT;
import java.io.IOException;
import java.security.Key;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Date;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the ID tokens of one provider. Nimbus parses them and verifies their signatures. This class checks the claims,
 * because Nimbus would read the machine's clock, accept a token without an expiry, and quote the token in its messages.
 */
record IdTokens(ProviderSettings provider, FetchedDocument<JWKSet> keys, InstantSource clock, InstantSource steady) {

    /** A token with 200 groups has about 10 kB. */
    static final int MAX_LENGTH = 16 * 1024;

    /** The provider's clock may differ from the cluster's by this much. */
    static final Duration CLOCK_SKEW = Duration.ofSeconds(30);

    /** The standard allows 255 characters, but GitHub's subjects can be longer. */
    private static final int LONGEST_SUBJECT = 500;

    /** With a symmetric algorithm, whoever can check a token could also make one. */
    private static final Set<JWSAlgorithm> ALGORITHMS = Set.of(
            JWSAlgorithm.RS256,
            JWSAlgorithm.RS384,
            JWSAlgorithm.RS512,
            JWSAlgorithm.PS256,
            JWSAlgorithm.PS384,
            JWSAlgorithm.PS512,
            JWSAlgorithm.ES256,
            JWSAlgorithm.ES384,
            JWSAlgorithm.ES512);

    /**
     * Returns the claims of a valid token. Blocks.
     *
     * @param nonce what the browser's sign-in has sent to the provider; empty for a CI job
     * @throws SignInRefused if the token is not valid
     */
    Claims check(String text, Optional<String> nonce) throws IOException, InterruptedException {
        SignedJWT token = parse(text);
        JWTClaimsSet claims;
        try {
            claims = token.getJWTClaimsSet();
        } catch (ParseException | RuntimeException e) {
            throw new SignInRefused("the token's claims are malformed");
        }
        // These checks come first, so that a token of another provider gets the right message and causes no request.
        checkParties(claims);
        checkTimes(claims);
        if (nonce.isPresent() && !nonce.get().equals(claims.getClaim("nonce"))) {
            throw new SignInRefused("the token's nonce is not that of this sign-in: sign in again");
        }
        Instant arrival = steady.instant();
        if (!isSigned(token, keys.get()) && !isSigned(token, keys.since(arrival))) {
            throw new SignInRefused("the token's signature is not from a key of the provider " + provider.name()
                    + (provider.keysFile().isPresent()
                            ? ": if it has a new key, renew its keys-file"
                            : ": if it signs with a key that it does not publish, set its keys-file"));
        }
        return new Claims(claims.toJSONObject());
    }

    private static SignedJWT parse(String text) {
        if (text.length() > MAX_LENGTH) {
            throw new SignInRefused("the token is longer than " + MAX_LENGTH + " characters");
        }
        JWT token;
        try {
            token = JWTParser.parse(text);
        } catch (ParseException | RuntimeException e) {
            // Nimbus throws unchecked exceptions for some malformed headers.
            throw new SignInRefused("the token is not a JSON Web Token: send the ID token as the provider has made it");
        }
        if (!(token instanceof SignedJWT signed)
                || !ALGORITHMS.contains(signed.getHeader().getAlgorithm())) {
            throw new SignInRefused(
                    "the token's algorithm is refused: it must be signed with RSA or ECDSA, such as RS256");
        }
        JOSEObjectType type = signed.getHeader().getType();
        if (type != null && !type.equals(JOSEObjectType.JWT)) {
            throw new SignInRefused("the token's type is not JWT: send an ID token, and not an access token");
        }
        return signed;
    }

    private void checkParties(JWTClaimsSet claims) {
        if (!provider.issuer().equals(claims.getIssuer())) {
            throw new SignInRefused("the token's issuer is not " + provider.issuer());
        }
        // A browser's token for several audiences names the one client that has asked for it.
        Object client = claims.getClaim("azp");
        boolean ofOtherClient = provider.isForPeople()
                && (client == null ? claims.getAudience().size() > 1 : !client.equals(provider.audience()));
        if (!claims.getAudience().contains(provider.audience()) || ofOtherClient) {
            throw new SignInRefused("the token's audience is not " + provider.audience());
        }
        String subject = claims.getSubject();
        if (subject == null
                || subject.isBlank()
                || subject.length() > LONGEST_SUBJECT
                || !Claims.isPrintable(subject)) {
            throw new SignInRefused("the token needs a subject of up to " + LONGEST_SUBJECT + " printable characters");
        }
    }

    private void checkTimes(JWTClaimsSet claims) {
        Instant now = clock.instant();
        Instant end = time(claims.getExpirationTime()).orElseThrow(() -> new SignInRefused("the token has no expiry"));
        if (!end.plus(CLOCK_SKEW).isAfter(now)) {
            throw new SignInRefused("the token has expired: get a new one");
        }
        Instant latest = now.plus(CLOCK_SKEW);
        if (time(claims.getNotBeforeTime()).filter(latest::isBefore).isPresent()
                || time(claims.getIssueTime()).filter(latest::isBefore).isPresent()) {
            throw new SignInRefused("the token is not valid yet: compare the clocks of the provider and the platform");
        }
    }

    private static Optional<Instant> time(@Nullable Date date) {
        return Optional.ofNullable(date).map(Date::toInstant);
    }

    /** Only the provider's own keys count. A key or a URL in the token's header is ignored. */
    private static boolean isSigned(SignedJWT token, JWKSet keys) {
        try {
            for (Key key : new JWSVerificationKeySelector<>(ALGORITHMS, new ImmutableJWKSet<>(keys))
                    .selectJWSKeys(token.getHeader(), null)) {
                if (token.verify(new DefaultJWSVerifierFactory().createJWSVerifier(token.getHeader(), key))) {
                    return true;
                }
            }
            return false;
        } catch (JOSEException e) {
            return false;
        }
    }
}
