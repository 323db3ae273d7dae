package io.spg99.control.openid;

import static io.spg99.control.openid.TestProvider.ABSENT;
import static io.spg99.control.openid.TestProvider.AUDIENCE;
import static io.spg99.control.openid.TestProvider.CLIENT;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import com.typesafe.config.ConfigFactory;
import io.spg99.base.time.SteadyClock;
import io.spg99.base.tls.LoadedIdentity;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.control.rule.Refused;
import io.spg99.testrules.Seed;
import io.spg99.testrules.TestProxy;
import io.spg99.testsupport.TestCa;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which tokens and codes a provider accepts, and what happens when it misbehaves. */
class ProviderTest {

    private static final Provider.Attempt ATTEMPT =
            new Provider.Attempt("http://127.0.0.1:8080/", "state", "nonce", "v".repeat(64));

    private final TestProvider server = new TestProvider();

    /** This clock moves by two seconds whenever it is read, so no test waits for the pause between two fetches. */
    private final AtomicLong seconds = new AtomicLong();

    private final InstantSource steady = () -> Instant.ofEpochSecond(seconds.addAndGet(2));

    @TempDir
    private Path directory;

    @AfterEach
    void stop() {
        server.close();
    }

    private static ProviderSettings settings(String issuer, String more) {
        return ProviderSettings.all(ConfigFactory.parseString(
                        "spg99.sign-in.providers.test { issuer = \"%s\", %s }".formatted(issuer, more)))
                .getFirst();
    }

    private static ProviderSettings forJobs(String issuer, String more) {
        return settings(issuer, "audience = \"" + AUDIENCE + "\", " + more);
    }

    private Provider provider(ProviderSettings settings) {
        return new Provider(settings, http(settings, HANG, Map.of()), InstantSource.system(), steady);
    }

    /** Repeats a request without a pause. */
    private static ProviderHttp http(ProviderSettings settings, Duration limit, Map<String, String> environment) {
        return new ProviderHttp(settings.caFile(), limit, Duration.ZERO, environment);
    }

    private Provider jobs() {
        return provider(forJobs(server.issuer(), ""));
    }

    private Provider people(String more) {
        return provider(settings(server.issuer(), "client-id = " + CLIENT + ", " + more));
    }

    private static Throwable failure(CompletionStage<?> stage) {
        return Refused.cause(assertThrows(CompletionException.class, () -> get(stage)));
    }

    private static void assertRefused(String reason, CompletionStage<?> stage) {
        String message = String.valueOf(
                assertInstanceOf(SignInRefused.class, failure(stage)).getMessage());
        assertTrue(message.contains(reason), message);
        assertFalse(message.contains("eyJ") || message.contains("code-"), message);
    }

    private static void assertUnavailable(String reason, CompletionStage<?> stage) {
        Refused refused = assertInstanceOf(Refused.class, failure(stage));
        String message = String.valueOf(refused.getMessage());
        assertEquals(Refused.Kind.UNAVAILABLE, refused.kind());
        assertTrue(message.contains(reason), message);
        assertFalse(message.contains("code-") || message.contains("access-"), message);
    }

    private CompletionStage<Provider.Identity> signIn(
            Provider provider, Map<String, ?> claims, Map<String, ?> userInfo) {
        return provider.complete(
                ATTEMPT, server.authorize(get(provider.begin(ATTEMPT)), claims, userInfo), Optional.empty());
    }

    @Test
    void givenAWrongOrMissingClaim_whenTheTokenIsChecked_thenTheRefusalNamesIt() {
        Provider provider = jobs();
        long now = Instant.now().getEpochSecond();
        Map.<Map<String, ?>, String>ofEntries(
                        Map.entry(Map.of("iss", server.issuer() + "/"), "issuer is not " + server.issuer()),
                        Map.entry(Map.of("iss", ABSENT), "issuer is not"),
                        Map.entry(Map.of("aud", CLIENT), "audience is not " + AUDIENCE),
                        Map.entry(Map.of("aud", ABSENT), "audience is not"),
                        Map.entry(Map.of("sub", ABSENT), "needs a subject"),
                        Map.entry(Map.of("sub", "a\u0000b"), "needs a subject"),
                        Map.entry(Map.of("sub", "s".repeat(501)), "needs a subject"),
                        Map.entry(Map.of("exp", ABSENT), "has no expiry"),
                        Map.entry(Map.of("exp", "never"), "malformed"),
                        Map.entry(Map.of("exp", now - 31), "has expired"),
                        Map.entry(Map.of("nbf", now + 600), "not valid yet"),
                        Map.entry(Map.of("iat", now + 600), "not valid yet"),
                        Map.entry(Map.of("groups", "g".repeat(IdTokens.MAX_LENGTH)), "longer than"))
                .forEach((claims, reason) -> assertRefused(reason, provider.check(server.token(claims))));
        assertEquals(List.of(), server.requests);

        assertEquals(
                "test:subject",
                get(provider.check(server.token(Map.of("aud", List.of("other", AUDIENCE)))))
                        .person()
                        .name());
    }

    @Test
    void givenAClusterWhoseTimeIsNotTheMachines_whenATokenIsChecked_thenTheClustersTimeDecides() {
        Instant then = Instant.parse("2020-01-01T00:00:00Z");
        Provider provider = new Provider(
                forJobs(server.issuer(), ""),
                http(forJobs(server.issuer(), ""), HANG, Map.of()),
                InstantSource.fixed(then),
                steady);
        long seconds = then.getEpochSecond();

        get(provider.check(server.token(Map.of("iat", seconds + 30, "exp", seconds + 60))));
        get(provider.check(server.token(Map.of("iat", seconds - 60, "exp", seconds - 29))));
        assertRefused("has expired", provider.check(server.token(Map.of("iat", seconds - 60, "exp", seconds - 30))));
        assertRefused("not valid yet", provider.check(server.token(Map.of())));
    }

    @Test
    void givenATokenThatTheProviderHasNotSigned_whenItIsChecked_thenItIsRefused() throws Exception {
        Provider provider = jobs();
        Map<String, Object> claims = server.claims(Map.of());
        ECKey other = TestProvider.newKey();
        String published = server.published.getFirst().toPublicJWK().toJSONString();
        JWSHeader withOwnKey = new JWSHeader.Builder(JWSAlgorithm.ES256)
                .jwk(other.toPublicJWK())
                .jwkURL(URI.create(server.issuer() + "/other-keys"))
                .build();
        String[] good = server.token(Map.of()).split("\\.", -1);
        String[] changed = server.token(Map.of("sub", "admin")).split("\\.", -1);

        assertRefused("algorithm", provider.check(new PlainJWT(JWTClaimsSet.parse(claims)).serialize()));
        assertRefused(
                "algorithm",
                provider.check(TestProvider.sign(new JWSHeader(JWSAlgorithm.HS256), new MACSigner(published), claims)));
        assertRefused("signature", provider.check(TestProvider.sign(withOwnKey, new ECDSASigner(other), claims)));
        assertRefused("signature", provider.check(good[0] + "." + changed[1] + "." + good[2]));
        assertRefused("signature", provider.check(good[0] + "." + good[1] + "." + Base64URL.encode(new byte[64])));
        assertRefused(
                "type",
                provider.check(server.token(
                        new JWSHeader.Builder(JWSAlgorithm.ES256)
                                .type(new JOSEObjectType("at+jwt"))
                                .build(),
                        Map.of())));
        assertRefused("not a JSON Web Token", provider.check("spg99_key"));
        assertEquals(0, server.count("/other-keys"));
    }

    @Test
    void givenAnyDamageToAToken_whenItIsChecked_thenItIsRefusedOrSaysTheSame() {
        Provider provider = jobs();
        Random random = Seed.random();
        String token = server.token(Map.of());
        List<String> pieces = List.of("null", "[]", "{}", "1e999", "\"\"", "true", ",", "}", "[null]", "-1");
        for (int round = 0; round < 300; round++) {
            String[] parts = token.split("\\.", -1);
            int part = random.nextInt(2);
            String json = new Base64URL(parts[part]).decodeToString();
            String piece = pieces.get(random.nextInt(pieces.size()));
            int from = random.nextInt(json.length());
            parts[part] = Base64URL.encode(
                            switch (random.nextInt(3)) {
                                case 0 -> piece;
                                case 1 ->
                                    json.substring(0, from)
                                            + json.substring(from).replaceFirst(":[^,]+,", ":" + piece + ",");
                                default -> json.substring(0, from) + piece + json.substring(from + 1);
                            })
                    .toString();
            String damaged = String.join(".", parts);
            if (damaged.equals(token)) {
                get(provider.check(damaged));
            } else {
                assertRefused("the token", provider.check(damaged));
            }
        }
    }

    @Test
    void givenANewSigningKey_whenItsFirstTokenArrives_thenItIsAcceptedAndTheOldKeyIsNot() throws Exception {
        Provider provider = jobs();
        String old = server.token(Map.of());
        get(provider.check(old));
        get(provider.check(old));
        assertEquals(1, server.count("/keys"));

        RSAKey key = new RSAKeyGenerator(2048).keyID("new").generate();
        server.published = List.of(key);

        for (JWSAlgorithm algorithm : List.of(JWSAlgorithm.RS256, JWSAlgorithm.PS512)) {
            JWSHeader header = new JWSHeader.Builder(algorithm).keyID("new").build();
            get(provider.check(TestProvider.sign(header, new RSASSASigner(key), server.claims(Map.of()))));
        }
        assertEquals(2, server.count("/keys"));
        assertRefused("signature", provider.check(old));
    }

    @Test
    void givenAWithdrawnKey_whenNoOtherTokenArrives_thenItIsRefusedAfterFiveMinutes() {
        Provider provider = jobs();
        String old = server.token(Map.of());
        get(provider.check(old));

        server.replaceKey();
        seconds.addAndGet(FetchedDocument.KEPT.toSeconds());

        assertRefused("signature", provider.check(old));
    }

    @Test
    void givenManyTokensWithAnUnknownKey_whenTheyArriveTogether_thenFetchesAreASecondApart() {
        String unknown = server.token(Map.of());
        server.replaceKey();
        Provider provider = new Provider(
                forJobs(server.issuer(), ""),
                http(forJobs(server.issuer(), ""), HANG, Map.of()),
                InstantSource.system(),
                SteadyClock.CLOCK);
        long begun = System.nanoTime();

        Stream.generate(() -> provider.check(unknown))
                .limit(40)
                .toList()
                .forEach(check -> assertRefused("signature", check));

        assertTrue(server.count("/keys")
                <= 1 + Duration.ofNanos(System.nanoTime() - begun).toSeconds());
    }

    @Test
    void givenAProviderThatFails_whenItReturns_thenSignInsWorkAgain() {
        Provider provider = jobs();
        String token = server.token(Map.of());

        server.failures.put("/.well-known/openid-configuration", 502);
        assertUnavailable("OpenID configuration got status 502", provider.check(token));
        server.failures.clear();
        server.failures.put("/keys", 302);
        assertUnavailable("signing keys got status 302", provider.check(token));
        server.failures.put("/keys", 200);
        assertUnavailable("not a JSON Web Key Set", provider.check(token));
        server.failures.clear();

        get(provider.check(token));
        assertEquals(0, server.count("/elsewhere"));
        server.close();
        assertUnavailable("cannot connect", jobs().check(token));
    }

    @Test
    void givenAShortOutageAtEachEndpoint_whenAPersonSignsIn_thenTheRequestsAreRepeated() {
        for (String path : List.of("/.well-known/openid-configuration", "/token", "/keys", "/me")) {
            server.outages.put(path, new ConcurrentLinkedQueue<>(List.of(503, 0, 429, 502)));
        }

        Provider.Identity person =
                get(signIn(people(""), Map.of(), Map.of("sub", "subject", "preferred_username", "developer")));

        assertEquals("test:developer", person.person().name());
        assertTrue(server.outages.values().stream().allMatch(Queue::isEmpty));
    }

    @Test
    void givenKeysOnlyInTheTypeThatKubernetesHas_whenAPodSignsIn_thenItsTokenCounts() {
        server.typeOfKeys = "application/jwk-set+json";
        String account = "system:serviceaccount:shop:migrate";

        Provider.Identity pod = get(jobs().check(server.token(Map.of("sub", account, "aud", List.of(AUDIENCE)))));

        assertEquals(account, pod.person().subject());
    }

    /** An application of Entra ID can have a signing key that the tenant does not publish. */
    @Test
    void givenAFileOfKeysForPeople_whenAPersonSignsIn_thenItsKeyCountsInsteadOfThePublishedOnes() throws Exception {
        Path file = Files.writeString(directory.resolve("keys.json"), server.keys());
        server.published = List.of(TestProvider.newKey());

        assertRefused("keys-file", signIn(people(""), Map.of(), Map.of()));
        get(signIn(people("keys-file = \"" + file + "\""), Map.of(), Map.of()));
    }

    @Test
    void givenAConfigurationThatIsWrongOrHuge_whenItIsRead_thenNoEndpointOfItIsUsed() {
        String token = server.token(Map.of());

        server.configuration.put("issuer", server.issuer() + "/");
        assertUnavailable("calls itself: " + server.issuer() + "/", jobs().check(token));
        server.configuration.put("issuer", server.issuer());
        server.configuration.put("padding", "x".repeat(ProviderHttp.MAX_BYTES));
        assertUnavailable("more than 1048576 bytes", jobs().check(token));
        server.configuration.remove("padding");
        server.configuration.put("authorization_endpoint", "javascript:alert(1)");
        assertUnavailable("no https URL in authorization_endpoint", people("").begin(ATTEMPT));

        assertEquals(0, server.count("/keys"));
    }

    @Test
    void givenAProviderThatStopsInItsAnswer_whenTheTimeIsUp_thenTheSignInFails() {
        HttpServer stalling = TestProvider.plainServer();
        stalling.createContext("/", exchange -> exchange.sendResponseHeaders(200, 100));
        stalling.start();
        try {
            String issuer = "http://127.0.0.1:" + stalling.getAddress().getPort();
            Provider provider = new Provider(
                    forJobs(issuer, ""),
                    http(forJobs(issuer, ""), Duration.ofMillis(300), Map.of()),
                    InstantSource.system(),
                    steady);

            assertUnavailable("the provider test cannot be used", provider.check(server.token(Map.of("iss", issuer))));
        } finally {
            stalling.stop(0);
        }
    }

    @Test
    void givenASilentProvider_whenTooManySignInsWait_thenTheNextIsRefusedAtOnce() throws Exception {
        List<CompletionStage<Provider.Identity>> waiting;
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String issuer = "http://127.0.0.1:" + silent.getLocalPort();
            Provider provider = provider(forJobs(issuer, ""));
            String token = server.token(Map.of("iss", issuer));
            waiting = Stream.generate(() -> provider.check(token))
                    .limit(Provider.MOST_AT_ONCE)
                    .toList();

            assertEquals(
                    Refused.Kind.TOO_MANY,
                    assertInstanceOf(Refused.class, failure(provider.check(token)))
                            .kind());
        }
        waiting.forEach(check -> assertUnavailable("cannot be used", check));
    }

    @Test
    void givenAProviderWithItsOwnCa_whenItsFileIsNamed_thenOnlyThenItIsTrusted() throws Exception {
        TlsIdentity identity = new TestCa(directory).issueForLocalhost(TestCa.KeyType.EC);
        HttpsServer https = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        https.setHttpsConfigurator(
                new HttpsConfigurator(LoadedIdentity.current(identity).context()));
        try (TestProvider secure = new TestProvider(https, "https://127.0.0.1")) {
            ProviderSettings trusting = forJobs(secure.issuer(), "ca-file = \"" + identity.ca() + "\"");
            String token = secure.token(Map.of());

            assertUnavailable(
                    "set ca-file", provider(forJobs(secure.issuer(), "")).check(token));
            get(provider(trusting).check(token));

            secure.configuration.put("jwks_uri", server.issuer() + "/keys");
            assertUnavailable("no https URL in jwks_uri", provider(trusting).check(token));
            assertEquals(List.of(), server.requests);
        }
    }

    /** Only the proxy knows the provider's name. */
    @Test
    void givenAProviderBehindAProxy_whenAPersonSignsIn_thenEachRequestGoesThroughItsTunnel() throws Exception {
        TlsIdentity identity = new TestCa(directory).issue("provider");
        HttpsServer https = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        https.setHttpsConfigurator(
                new HttpsConfigurator(LoadedIdentity.current(identity).context()));
        try (TestProvider hidden = new TestProvider(https, "https://" + TlsIdentity.SERVER_NAME);
                TestProxy proxy =
                        new TestProxy(OptionalInt.of(https.getAddress().getPort()), "");
                TestProxy refusing = new TestProxy(OptionalInt.empty(), "");
                TestProxy guarded = new TestProxy(OptionalInt.empty(), "node:password")) {
            ProviderSettings settings =
                    settings(hidden.issuer(), "client-id = " + CLIENT + ", ca-file = \"" + identity.ca() + "\"");
            Function<TestProxy, Provider> behind = chosen -> new Provider(
                    settings,
                    http(settings, HANG, Map.of("HTTPS_PROXY", chosen.url(), "NO_PROXY", "example.com")),
                    InstantSource.system(),
                    steady);
            Provider provider = behind.apply(proxy);

            String code = hidden.authorize(get(provider.begin(ATTEMPT)), Map.of(), Map.of());
            get(provider.complete(ATTEMPT, code, Optional.empty()));

            assertEquals(Collections.nCopies(4, URI.create(hidden.issuer()).getAuthority()), proxy.targets());
            assertUnavailable("add it to NO_PROXY", behind.apply(refusing).begin(ATTEMPT));
            assertUnavailable(
                    "wants a user and a password", behind.apply(guarded).begin(ATTEMPT));
        }
    }

    @Test
    void givenAFileOfKeys_whenItIsReplaced_thenItsNewKeyCountsAndTheProviderIsNeverAsked() throws Exception {
        Path file = Files.writeString(directory.resolve("keys.json"), new JWKSet(server.published).toString());
        Provider provider = provider(forJobs(server.issuer(), "keys-file = \"" + file + "\""));
        get(provider.check(server.token(Map.of())));

        server.replaceKey();
        assertRefused("signature", provider.check(server.token(Map.of())));
        Files.writeString(file, new JWKSet(server.published).toString());

        get(provider.check(server.token(Map.of())));
        assertEquals(List.of(), server.requests);
    }

    @Test
    void givenACode_whenItIsExchanged_thenItWorksOnceAndOnlyForItsOwnAttempt() {
        Provider provider = people("");
        String url = get(provider.begin(ATTEMPT));
        Map<String, String> query = TestProvider.query(url);
        assertEquals("openid email profile", query.get("scope"));
        assertEquals("S256", query.get("code_challenge_method"));
        assertFalse(url.contains(ATTEMPT.verifier()), url);
        String code = server.authorize(url, Map.of(), Map.of());

        get(provider.complete(ATTEMPT, code, Optional.of(server.issuer())));

        assertRefused("refused the code", provider.complete(ATTEMPT, code, Optional.empty()));
        Provider.Attempt other = new Provider.Attempt(ATTEMPT.redirect(), "state", "nonce", "w".repeat(64));
        assertRefused(
                "refused the code",
                provider.complete(other, server.authorize(url, Map.of(), Map.of()), Optional.empty()));
    }

    @Test
    void givenATokenOfAnotherSignInOrClient_whenTheProviderSendsIt_thenItIsRefused() {
        Provider provider = people("");

        assertRefused("nonce", signIn(provider, Map.of("nonce", "other"), Map.of()));
        assertRefused("nonce", signIn(provider, Map.of("nonce", ABSENT), Map.of()));
        assertRefused("audience", signIn(provider, Map.of("aud", AUDIENCE), Map.of()));
        assertRefused("audience", signIn(provider, Map.of("aud", List.of(CLIENT, "other")), Map.of()));
        assertRefused("audience", signIn(provider, Map.of("azp", "other"), Map.of()));
        get(signIn(provider, Map.of("aud", List.of(CLIENT, "other"), "azp", CLIENT), Map.of()));
    }

    @Test
    void givenARedirectOfAnotherIssuer_whenItReturns_thenItsCodeIsNotSentToTheProvider() {
        server.configuration.put("authorization_response_iss_parameter_supported", true);
        Provider provider = people("");

        assertRefused("issuer", provider.complete(ATTEMPT, "code-1", Optional.of("https://other.example.com")));
        assertRefused("issuer", provider.complete(ATTEMPT, "code-1", Optional.empty()));

        assertEquals(0, server.count("/token"));
    }

    @Test
    void givenGroupsOnlyInUserInfo_whenItIsAboutTheSameSubject_thenOnlyThenTheyCount() {
        Provider provider = people("");
        Map<String, String> wanted = Map.of("groups", "shop");
        List<String> groups = List.of("shop");

        assertEquals(
                Optional.empty(),
                get(signIn(provider, Map.of(), Map.of("sub", "subject", "groups", groups)))
                        .mismatch(wanted));
        assertEquals(
                Optional.of("groups"),
                get(signIn(provider, Map.of(), Map.of("sub", "other", "groups", groups)))
                        .mismatch(wanted)
                        .map(Claims.Mismatch::claim));

        server.failures.put("/me", 403);
        assertEquals(
                Optional.empty(),
                get(signIn(provider, Map.of("groups", groups), Map.of())).mismatch(wanted));
        server.failures.put("/me", 503);
        assertUnavailable("UserInfo got status 503", signIn(provider, Map.of(), Map.of()));
    }

    @Test
    void givenAClientSecret_whenItsFileChanges_thenTheNewOneIsSentAsTheProviderWantsIt() throws Exception {
        Path file = Files.writeString(directory.resolve("secret"), "first\n");
        String setting = "client-secret-file = \"" + file + "\"";
        Provider provider = people(setting);
        get(signIn(provider, Map.of(), Map.of()));
        Files.writeString(file, "new+one:2\r\n");
        get(signIn(provider, Map.of(), Map.of()));
        server.configuration.put("token_endpoint_auth_methods_supported", List.of("client_secret_post"));
        get(signIn(people(setting), Map.of(), Map.of()));

        assertEquals(
                List.of(basic("first"), basic("new%2Bone%3A2"), "new+one:2"),
                server.requests.stream()
                        .filter(request -> request.path().equals("/token"))
                        .map(request -> request.authorization() + request.form().getOrDefault("client_secret", ""))
                        .toList());
        server.failures.put("/token", 401);
        assertUnavailable("refused the client-id or the client's secret", signIn(provider, Map.of(), Map.of()));
    }

    private static String basic(String secret) {
        return "Basic " + Base64.getEncoder().encodeToString((CLIENT + ":" + secret).getBytes(StandardCharsets.UTF_8));
    }
}
