package io.spg99.client.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which server a command talks to, and how one is remembered. */
class ServerTest {

    @TempDir
    Path home;

    private final Map<String, String> environment = new HashMap<>();
    private FakeApiServer platform;

    @BeforeEach
    void start() throws IOException {
        platform = new FakeApiServer();
        platform.add("acme");
        environment.put("HOME", home.toString());
    }

    @AfterEach
    void stop() {
        platform.close();
    }

    private Outcome run(String input, String... words) {
        return FakeApiServer.run(environment, home, input, words);
    }

    private Outcome runIn(Path directory, String... words) {
        return FakeApiServer.run(environment, directory, "", words);
    }

    private void writeDevFile(String url, String key) throws IOException {
        Path file = Files.createDirectories(home.resolve("project/.spg99")).resolve("dev.json");
        Files.writeString(
                file, Json.object().with("api_url", url).with("api_key", key).line());
    }

    @Test
    void theDevPlatformOfADirectoryIsFoundFromBelowIt() throws IOException {
        writeDevFile(platform.url(), FakeApiServer.KEY);
        Path below = Files.createDirectories(home.resolve("project/src/main"));
        assertEquals(0, runIn(below, "tenant", "list").exitCode());
        Outcome outside = runIn(home, "tenant", "list");
        assertEquals(Failure.WRONG_CALL, outside.exitCode());
        assertTrue(outside.err().contains("no server is configured"), outside.toString());
    }

    @Test
    void theControlNodeOfAMachineIsFoundFromEverywhere() throws IOException {
        Path data = Files.createDirectories(home.resolve("node"));
        Files.writeString(
                data.resolve("dev.json"),
                Json.object()
                        .with("api_url", platform.url())
                        .with("api_key", FakeApiServer.KEY)
                        .line());
        environment.put("SPG99_NODE_DATA", data.toString());
        assertEquals(0, runIn(home, "tenant", "list").exitCode());
        environment.put("SPG99_NODE_DATA", home.toString());
        assertEquals(Failure.WRONG_CALL, runIn(home, "tenant", "list").exitCode());
    }

    @Test
    void anAuthorityThatCannotBeReadIsNamed() {
        Outcome outcome = run(FakeApiServer.KEY, "login", "https://127.0.0.1:1", "--ca", "no-such.crt");
        assertEquals(Failure.FAILED, outcome.exitCode(), outcome.toString());
        assertTrue(outcome.err().contains("no-such.crt cannot be used"), outcome.toString());
    }

    @Test
    void aLoginIsRememberedInAFileOfItsOwnerAloneAndServesUntilLogout() throws IOException {
        Outcome login = run(FakeApiServer.KEY + "\n", "login", platform.url(), "--name", "work");
        assertEquals(0, login.exitCode(), login.toString());
        Path file = home.resolve(".config/spg99/profiles/work.json");
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
        assertEquals(0, runIn(home, "tenant", "list").exitCode());
        assertFalse(runIn(home, "profile", "show", "work", "-o", "json").out().contains(FakeApiServer.KEY));

        Files.writeString(home.resolve("key"), FakeApiServer.KEY);
        assertEquals(
                0,
                run("", "login", platform.url(), "--key-file", "key", "--name", "play")
                        .exitCode());
        Outcome which = runIn(home, "tenant", "list");
        assertTrue(which.err().contains("--profile or SPG99_PROFILE: play, work"), which.toString());
        assertEquals(0, runIn(home, "--profile", "play", "tenant", "list").exitCode());
        environment.put("SPG99_PROFILE", "work");
        assertEquals(0, runIn(home, "tenant", "list").exitCode());

        assertEquals(0, runIn(home, "logout", "work").exitCode());
        assertFalse(Files.exists(file));
        assertTrue(runIn(home, "tenant", "list").err().contains("there is no profile 'work': the profiles are play"));
    }

    @Test
    void aKeyThatDoesNotWorkIsNotRemembered() {
        Outcome outcome = run("spg99_wrong", "login", platform.url());
        assertEquals(Failure.NOT_ALLOWED, outcome.exitCode(), outcome.toString());
        assertEquals("", runIn(home, "profile", "list").out());
        Outcome none = run("", "login", platform.url());
        assertTrue(none.exitCode() == Failure.WRONG_CALL && none.err().contains("--key-file"), none.toString());
    }

    @Test
    void theEnvironmentComesBeforeTheDirectoryAndTwoServersAreNone() throws IOException {
        writeDevFile("http://127.0.0.1:1", "other");
        Path project = home.resolve("project");
        environment.put("SPG99_URL", platform.url());
        Outcome noKey = runIn(project, "tenant", "list");
        assertEquals(Failure.NOT_ALLOWED, noKey.exitCode());
        assertTrue(noKey.err().contains("SPG99_TOKEN"), noKey.toString());
        environment.put("SPG99_TOKEN", FakeApiServer.KEY);
        assertEquals(0, runIn(project, "tenant", "list").exitCode());
        environment.put("SPG99_PROFILE", "work");
        assertEquals(Failure.WRONG_CALL, runIn(project, "tenant", "list").exitCode());
    }

    @Test
    void aRefusedKeyIsNamedByWhereItCameFrom() throws IOException {
        writeDevFile(platform.url(), "spg99_stale");
        Path project = home.resolve("project");
        assertTrue(runIn(project, "tenant", "list").err().contains("key in " + project.resolve(".spg99/dev.json")));
        environment.put("SPG99_TOKEN", "spg99_other");
        for (String call : List.of("tenant list", "api GET /v2/tenants", "events")) {
            String error = runIn(project, call.split(" ")).err();
            assertTrue(error.contains("key in SPG99_TOKEN") && !error.contains("dev.json"), error);
        }
        assertTrue(run("spg99_typo", "login", platform.url()).err().contains("key in standard input"));
        environment.put("SPG99_TOKEN", "first\nsecond");
        assertEquals(
                "spg99: SPG99_TOKEN does not contain an API key: a key is one word\n",
                runIn(project, "tenant", "list").err());
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE"})
    void aKeyIsReadAsWindowsSavesIt(String charset) throws IOException {
        Files.writeString(home.resolve("key"), "\uFEFF\"" + FakeApiServer.KEY + "\"\r\n", Charset.forName(charset));
        Outcome login = run("", "login", platform.url(), "--key-file", "key");
        assertEquals(0, login.exitCode(), login.toString());
    }

    @Test
    void aNodeThatDoesNotAnswerIsNotTakenForDev() throws IOException {
        platform.close();
        writeDevFile(platform.url().replace("http:", "https:"), FakeApiServer.KEY);
        String error = runIn(home.resolve("project"), "tenant", "list").err();
        assertTrue(error.contains("node is still starting, or does not run"), error);
    }

    @Test
    void aPlatformThatHasStoppedIsNamedWithWhatStartsIt() throws IOException {
        platform.close();
        writeDevFile(platform.url(), FakeApiServer.KEY);
        Outcome outcome = runIn(home.resolve("project"), "tenant", "list");
        assertEquals(Failure.FAILED, outcome.exitCode());
        assertTrue(outcome.err().contains("connection refused; './spg99 dev' starts it"), outcome.toString());
    }

    @ParameterizedTest
    @CsvSource({
        "localhost:8080, http://localhost:8080",
        "127.0.0.1:8080/, http://127.0.0.1:8080",
        "spg99.example.com, https://spg99.example.com",
        "https://example.com/db//, https://example.com/db"
    })
    void anAddressIsMadeComplete(String typed, String url) {
        assertEquals(url, Server.checked(typed));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "https://user:secret@example.com",
                "ftp://example.com",
                "http://a b",
                "https://example.com?x=1"
            })
    void whatIsNoAddressIsRefusedWithoutRepeatingASecret(String typed) {
        Failure failure = assertThrows(Failure.class, () -> Server.checked(typed));
        assertFalse(String.valueOf(failure.getMessage()).contains("secret"), failure.getMessage());
    }
}
