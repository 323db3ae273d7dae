package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.harness.client.Browser;
import io.spg99.harness.process.ProcessOutput;
import io.spg99.harness.process.Program;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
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
    private Optional<Process> process = Optional.empty();

    /** Skips the test if the provider is not installed. */
    public OidcProvider(Path directory) throws IOException {
        assumeTrue(Files.isDirectory(modules), "oidc-provider is not installed: run .ci/install");
        port = ReservedPorts.next();
        peopleFile = Files.writeString(directory.resolve("people-" + port + ".json"), "{}");
        secretFile = Files.writeString(directory.resolve("client-secret-" + port), CLIENT_SECRET + "\n");
    }

    public String issuer() {
        return "http://127.0.0.1:" + port;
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
        Process started = new ProcessBuilder(
                        "node",
                        SCRIPT.toString(),
                        modules.toString(),
                        String.valueOf(port),
                        consoleUrl,
                        peopleFile.toString(),
                        CLIENT_ID,
                        CLIENT_SECRET)
                .redirectErrorStream(true)
                .start();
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
