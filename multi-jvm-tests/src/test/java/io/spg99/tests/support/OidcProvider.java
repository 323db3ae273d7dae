package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.harness.client.Browser;
import io.spg99.harness.process.ProcessOutput;
import io.spg99.harness.process.Program;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * npm's {@code oidc-provider} on loopback. Its issuer is known before it starts, so a platform can start first and then
 * give it the Console's address.
 */
public final class OidcProvider implements AutoCloseable {

    public static final String CLIENT_ID = "spg99";
    public static final String CLIENT_SECRET = "secret-of-the-test-client";

    private static final Path SCRIPT = Path.of("src/test/resources/clients/oidc-provider/provider.mjs");
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path modules = InstalledTools.directory("clients/oidc-provider/node_modules");
    private final Map<String, Map<String, ?>> people = new HashMap<>();
    private final Path peopleFile;
    private final Path secretFile;
    private final int port;
    private Optional<TlsIdentity> identity = Optional.empty();
    private Optional<Process> process = Optional.empty();

    /** Skips the test if the provider is not installed. */
    public OidcProvider(Path directory) throws IOException {
        assumeTrue(Files.isDirectory(modules), "oidc-provider is not installed: run .ci/install");
        port = ReservedPorts.next();
        peopleFile = Files.writeString(directory.resolve("people-" + port + ".json"), "{}");
        secretFile = Files.writeString(directory.resolve("client-secret-" + port), CLIENT_SECRET + "\n");
    }

    /** Returns a provider whose certificate comes from a CA of its own. */
    public static OidcProvider overHttps(Path directory) throws IOException {
        OidcProvider provider = new OidcProvider(directory);
        PlatformPki authority = PlatformPki.open(directory.resolve("pki-" + provider.port), Clock.systemUTC());
        provider.identity = Optional.of(authority.gatewayServer(List.of("127.0.0.1")));
        return provider;
    }

    public String issuer() {
        return (identity.isPresent() ? "https" : "http") + "://127.0.0.1:" + port;
    }

    /** Returns the HOCON that makes this a node's provider for people. */
    public String configuration(String name, boolean trustsItsAuthority) {
        String authority = identity.filter(any -> trustsItsAuthority)
                .map(own -> "ca-file = \"%s\"".formatted(own.ca()))
                .orElse("");
        return """
                spg99.sign-in.providers.%s {
                  issuer = "%s", client-id = %s, client-secret-file = "%s"
                  %s
                }
                """.formatted(name, issuer(), CLIENT_ID, secretFile, authority);
    }

    /** Returns the options of {@code dev} that make this its provider for people. */
    public List<String> settings(String name) {
        String prefix = "-Dspg99.sign-in.providers." + name;
        return List.of(
                prefix + ".issuer=" + issuer(),
                prefix + ".client-id=" + CLIENT_ID,
                prefix + ".client-secret-file=" + secretFile);
    }

    /** Adds or changes a person, whose subject is {@code name} and whose verified address is {@code name@example.com}. */
    public void person(String name, String... groups) throws IOException {
        person(name, Map.of("email", name + "@example.com", "email_verified", true, "groups", List.of(groups)));
    }

    public void person(String name, Map<String, ?> claims) throws IOException {
        people.put(name, claims);
        JSON.writeValue(peopleFile.toFile(), people);
    }

    /** Starts the provider with a new signing key, also after {@link #close}. */
    public void start(String consoleUrl) throws IOException {
        ProcessBuilder node = new ProcessBuilder(
                        "node",
                        SCRIPT.toString(),
                        modules.toString(),
                        String.valueOf(port),
                        consoleUrl,
                        peopleFile.toString(),
                        CLIENT_ID,
                        CLIENT_SECRET)
                .redirectErrorStream(true);
        identity.ifPresent(own -> node.command()
                .addAll(List.of(own.certificate().toString(), own.key().toString())));
        Process started = node.start();
        process = Optional.of(started);
        ProcessOutput.of(started).await("The provider is ready", WaitLimits.HANG);
    }

    /** Fills in the provider's page, at which the browser is arriving. */
    public void signIn(Browser browser, String name) {
        browser.write("input[name=login]", name);
        browser.click("button", "Continue");
    }

    /** Returns a token as a CI system gives it to a job. The claims may replace {@code iss}, {@code iat} and {@code exp}. */
    public String jobToken(Map<String, ?> claims) throws IOException, InterruptedException {
        try (HttpClient http = client()) {
            HttpResponse<String> response = http.send(
                    HttpRequest.newBuilder(URI.create(issuer() + "/job-token"))
                            .timeout(WaitLimits.HANG)
                            .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(claims)))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            assertEquals(200, response.statusCode(), response.body());
            return response.body();
        }
    }

    private static HttpClient client() {
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .cookieHandler(new CookieManager())
                .build();
    }

    @Override
    public void close() {
        process.ifPresent(running -> Program.end(running, WaitLimits.HANG));
        process = Optional.empty();
    }
}
