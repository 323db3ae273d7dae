package io.spg99.storage.object;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.scheme.AwsV4AuthScheme;
import software.amazon.awssdk.http.auth.spi.scheme.AuthScheme;
import software.amazon.awssdk.http.auth.spi.signer.AsyncSignRequest;
import software.amazon.awssdk.http.auth.spi.signer.AsyncSignedRequest;
import software.amazon.awssdk.http.auth.spi.signer.HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.SignRequest;
import software.amazon.awssdk.http.auth.spi.signer.SignedRequest;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.identity.spi.IdentityProvider;
import software.amazon.awssdk.identity.spi.IdentityProviders;
import software.amazon.awssdk.utils.http.SdkHttpUtils;

/**
 * Signs requests for the XML API of Google Cloud Storage. That API has {@code If-None-Match} only for reads, so a
 * conditional put gets {@code x-goog-if-generation-match: 0} instead. The API refuses a request with both {@code x-goog-}
 * and {@code x-amz-} headers, and Amazon's signature needs the latter. So such a put gets Google's own V4 signature, made
 * with the same HMAC key. All other requests keep Amazon's.
 */
record GoogleStorage(String region) implements AuthScheme<AwsCredentialsIdentity>, HttpSigner<AwsCredentialsIdentity> {

    /** What the headers with an object's metadata begin with. */
    static final String METADATA = "x-goog-meta-";

    static final String AMAZON_METADATA = "x-amz-meta-";

    static final String IF_NONE_MATCH = "If-None-Match";
    static final String IF_GENERATION = "x-goog-if-generation-match";

    private static final AwsV4AuthScheme AMAZON = AwsV4AuthScheme.create();

    private static final String ALGORITHM = "GOOG4-HMAC-SHA256";
    private static final String MAC = "HmacSHA256";

    /** The signature covers the body through its {@code Content-MD5}. */
    private static final String PAYLOAD = "UNSIGNED-PAYLOAD";

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    @Override
    public String schemeId() {
        return AMAZON.schemeId();
    }

    @Override
    public IdentityProvider<AwsCredentialsIdentity> identityProvider(IdentityProviders providers) {
        return AMAZON.identityProvider(providers);
    }

    @Override
    public HttpSigner<AwsCredentialsIdentity> signer() {
        return this;
    }

    @Override
    public SignedRequest sign(SignRequest<? extends AwsCredentialsIdentity> unsigned) {
        SdkHttpRequest request = unsigned.request();
        if (request.method() != SdkHttpMethod.PUT
                || request.firstMatchingHeader(IF_NONE_MATCH).isEmpty()) {
            return AMAZON.signer().sign(unsigned);
        }
        // The SDK corrects this clock when the server refuses a request for its time.
        Clock clock = unsigned.requireProperty(SIGNING_CLOCK, Clock.systemUTC());
        try {
            return SignedRequest.builder()
                    .request(signConditionalPut(request, unsigned.identity(), clock.instant()))
                    .payload(unsigned.payload().orElse(null))
                    .build();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java platform has SHA-256 and its HMAC", e);
        }
    }

    @Override
    public CompletableFuture<AsyncSignedRequest> signAsync(AsyncSignRequest<? extends AwsCredentialsIdentity> request) {
        throw new UnsupportedOperationException("the object store has only blocking clients");
    }

    private SdkHttpRequest signConditionalPut(SdkHttpRequest put, AwsCredentialsIdentity key, Instant now)
            throws GeneralSecurityException {
        String time = TIME.format(now);
        List<String> scope = List.of(time.substring(0, time.indexOf('T')), region, "storage", "goog4_request");
        SortedMap<String, String> headers = new TreeMap<>();
        put.firstMatchingHeader("Content-MD5").ifPresent(md5 -> headers.put("content-md5", md5));
        headers.put(
                "host",
                SdkHttpUtils.isUsingStandardPort(put.protocol(), put.port())
                        ? put.host()
                        : put.host() + ":" + put.port());
        headers.put("x-goog-content-sha256", PAYLOAD);
        headers.put("x-goog-date", time);
        headers.put(IF_GENERATION, "0");
        SdkHttpRequest.Builder signed = put.toBuilder().removeHeader(IF_NONE_MATCH);
        put.forEachHeader((name, values) -> {
            if (name.startsWith(AMAZON_METADATA)) {
                signed.removeHeader(name);
                headers.put(METADATA + name.substring(AMAZON_METADATA.length()), values.getFirst());
            }
        });

        String names = String.join(";", headers.keySet());
        // The empty line is the query, which a put of a whole object does not have.
        StringBuilder canonical = new StringBuilder("PUT\n" + put.encodedPath() + "\n\n");
        headers.forEach((name, value) -> canonical.append(name + ":" + value + "\n"));
        canonical.append("\n" + names + "\n" + PAYLOAD);
        byte[] digest = MessageDigest.getInstance("SHA-256").digest(bytes(canonical.toString()));

        byte[] signingKey = bytes("GOOG4" + key.secretAccessKey());
        for (String part : scope) {
            signingKey = hmac(signingKey, part);
        }
        String scopeText = String.join("/", scope);
        byte[] signature = hmac(
                signingKey,
                String.join("\n", ALGORITHM, time, scopeText, HexFormat.of().formatHex(digest)));

        headers.forEach(signed::putHeader);
        return signed.putHeader(
                        "Authorization",
                        "%s Credential=%s/%s, SignedHeaders=%s, Signature=%s"
                                .formatted(
                                        ALGORITHM,
                                        key.accessKeyId(),
                                        scopeText,
                                        names,
                                        HexFormat.of().formatHex(signature)))
                .build();
    }

    private static byte[] hmac(byte[] key, String text) throws GeneralSecurityException {
        Mac mac = Mac.getInstance(MAC);
        mac.init(new SecretKeySpec(key, MAC));
        return mac.doFinal(bytes(text));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
