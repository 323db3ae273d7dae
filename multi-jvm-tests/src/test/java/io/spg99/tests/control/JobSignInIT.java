package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.TestProxy;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.Cli.Outcome;
import io.spg99.tests.support.OidcProvider;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** CI jobs sign in with the command line and a provider on loopback, and an operator manages their grants. */
@Slow.Control
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class JobSignInIT {

    private static final String AUDIENCE = "https://db.example.com:8443";
    private static final String SUBJECT = "repo:example/shop:pull_request";

    /** Only the proxy is asked for this host, and refuses it. */
    private static final String DISTANT = "https://provider.test";

    private Path directory;
    private OidcProvider provider;
    private TestProxy proxy;
    private DevProcess dev;
    private Cli cli;

    @BeforeAll
    void start() throws IOException {
        directory = DevProcess.temporaryDirectory();
        provider = new OidcProvider(directory);
        proxy = new TestProxy(OptionalInt.empty(), "runner:p@ss+word");
        startPlatform();
        provider.start(dev.get("api_url"));
    }

    private void startPlatform(String... more) throws IOException {
        Stream<String> settings = Stream.of(
                "-Dspg99.sign-in.providers.github.issuer=" + provider.issuer(),
                "-Dspg99.sign-in.providers.github.audience=" + AUDIENCE,
                "-Dspg99.sign-in.providers.distant.issuer=" + DISTANT,
                "-Dspg99.sign-in.providers.distant.audience=" + AUDIENCE);
        dev = DevProcess.start(
                directory.resolve("data"),
                proxyVariables("p%40ss+word"),
                Stream.concat(settings, Stream.of(more)).toArray(String[]::new));
        cli = new Cli(dev);
    }

    private Map<String, String> proxyVariables(String password) {
        String url = proxy.url().replace("//", "//runner:" + password + "@");
        return Map.of("HTTPS_PROXY", url, "https_proxy", "", "NO_PROXY", "", "no_proxy", "");
    }

    @AfterAll
    void stop() throws IOException {
        if (dev != null) {
            provider.close();
            proxy.close();
            dev.close();
            FileTree.delete(directory);
        }
    }

    private Map<String, String> job(String grant, Map<String, ?> claims) throws Exception {
        return Map.of(
                "SPG99_URL", dev.get("api_url"), "SPG99_GRANT", grant, "SPG99_ID_TOKEN", provider.jobToken(claims));
    }

    private Outcome run(String line) throws Exception {
        return cli.run(line.split(" ", -1));
    }

    private JsonNode show(String grant) throws Exception {
        return new ObjectMapper()
                .readTree(run("grant show " + grant + " --json").good().out());
    }

    private Outcome shell(String script) throws Exception {
        Path home = Files.createTempDirectory(directory, "shell");
        Files.createSymbolicLink(home.resolve(".spg99"), dev.data());
        Files.createSymbolicLink(home.resolve("spg99"), Cli.LAUNCHER);
        Path out = home.resolve("out");
        ProcessBuilder builder = new ProcessBuilder("bash", "-c", "set -eu -o pipefail\n" + script)
                .directory(home.toFile())
                .redirectErrorStream(true)
                .redirectOutput(out.toFile());
        builder.environment()
                .keySet()
                .removeAll(List.of("SPG99_URL", "SPG99_TOKEN", "SPG99_PROFILE", "XDG_CONFIG_HOME"));
        builder.environment().put("HOME", home.toString());
        return new Cli.Running(builder.start(), out, out).await();
    }

    /** Each push is a job of its own, whose key must find the branch that an earlier key has created. */
    @Test
    @Ci
    void theGuideToBranchesInCiWorksWithoutAStoredSecret() throws Exception {
        List<String> blocks = Pattern.compile("(?s)```sh\n(.*?)```")
                .matcher(Files.readString(Path.of("../docs/guide/branches-in-ci.md")))
                .results()
                .map(block -> block.group(1))
                .toList();
        String token =
                provider.jobToken(Map.of("aud", AUDIENCE, "sub", SUBJECT, "repository_id", "4711", "run_id", "9"));
        Path file = Files.writeString(directory.resolve("token"), token);
        String push = blocks.get(3);
        String job = "(export SPG99_URL=%s SPG99_GRANT=ci SPG99_ID_TOKEN_FILE=%s PR=42\n%s)\n"
                .formatted(dev.get("api_url"), file, push + push + blocks.get(4));

        String out = shell(blocks.get(0) + blocks.get(1) + blocks.get(2) + job)
                .good()
                .out();

        assertEquals(
                2,
                out.lines().filter(line -> line.contains("1@example.invalid")).count(),
                out);
        JsonNode entries = new ObjectMapper()
                .readTree(run("audit --person github:" + SUBJECT + " --json")
                        .good()
                        .out());
        assertTrue(
                entries.findValuesAsText("action").containsAll(List.of("signIn", "deleteDatabase")), entries::toString);
        assertEquals(
                List.of("9"),
                entries.findValuesAsText("run").stream().distinct().toList());
        assertFalse(entries.toString().contains("eyJ"));
    }

    @Test
    @Ci
    void givenAJobWithAnOpenSession_whenItIsRevoked_thenTheSessionEndsAndNoTokenIsInALog() throws Exception {
        run("db create demo/nightly").good();
        run("grant create nightly --provider github --claim repository_id=4712 --tenant demo --sql read")
                .good();
        Map<String, ?> claims = Map.of("aud", AUDIENCE, "sub", "repo:example/nightly", "repository_id", "4712");
        String url = cli.run(job("nightly", claims), "dsn", "demo/nightly", "--as", "jdbc")
                .good()
                .out()
                .strip();
        Outcome refused = cli.run(job("nightly", Map.of("aud", "other", "sub", "a")), "db", "list");
        assertEquals(4, refused.exitCode(), refused::toString);
        assertTrue(refused.err().contains("audience is not " + AUDIENCE), refused::toString);

        try (Connection session = DriverManager.getConnection(url)) {
            String people = run("people").good().out().replaceAll(" +", " ");
            assertTrue(people.contains("github:repo:example/nightly nightly 1 1"), people);

            run("key revoke --person github:repo:example/nightly --yes").good();

            Awaitility.await().until(() -> !session.isValid(10));
        }
        assertThrows(SQLException.class, () -> DriverManager.getConnection(url).close());
        assertTrue(run("key revoke --person nobody --yes").err().contains("'spg99 people'"));
        List<Path> logs;
        try (Stream<Path> files = Files.walk(dev.data().resolve("logs"))) {
            logs = files.filter(Files::isRegularFile).toList();
        }
        assertFalse(logs.isEmpty());
        for (Path log : logs) {
            assertFalse(Files.readString(log, StandardCharsets.ISO_8859_1).contains("eyJ"), log::toString);
        }
    }

    /** {@code ProviderTest} signs in through a tunnel. Only real processes show that they read the variables. */
    @Test
    void givenAProxyWithAPassword_whenTheNodeOrTheJobCallsAProvider_thenTheyLogInThere() throws Exception {
        run("grant create distant --provider distant --claim repository_id=1 --tenant demo")
                .good();
        Outcome byNode = cli.run(job("distant", Map.of("iss", DISTANT, "aud", AUDIENCE, "sub", "a")), "db", "list");
        run("grant delete distant --yes").good();

        assertTrue(byNode.err().contains("the provider distant cannot be used"), byNode::toString);
        assertTrue(proxy.targets().contains("provider.test:443"), byNode::toString);

        Outcome refused = cli.run(gitHubJob("wrong"), "db", "list");
        assertTrue(refused.err().contains("HTTPS_PROXY: the request got status 407"), refused::toString);
        assertFalse(proxy.targets().contains("actions.test:443"));

        // The job would go on repeating its request, because the proxy leads nowhere.
        Process job = cli.start(gitHubJob("p%40ss+word"), "db", "list").process();
        try {
            Awaitility.await().until(() -> proxy.targets().contains("actions.test:443"));
        } finally {
            job.destroyForcibly();
        }
    }

    private Map<String, String> gitHubJob(String proxyPassword) {
        Map<String, String> variables = new HashMap<>(proxyVariables(proxyPassword));
        variables.put("SPG99_URL", dev.get("api_url"));
        variables.put("SPG99_GRANT", "distant");
        variables.put("ACTIONS_ID_TOKEN_REQUEST_URL", "https://actions.test/token");
        return variables;
    }

    @Test
    void givenAKeyOfAGrantThatIsTooWide_whenThePlatformStarts_thenTheKeyHasEndedAndHealthNamesTheGrant()
            throws Exception {
        run("grant create wide --provider github --claim groups=payments --tenant demo")
                .good();
        Map<String, String> job = job("wide", Map.of("aud", AUDIENCE, "sub", "stranger", "groups", "payments"));
        cli.run(job, "db", "list", "demo").good();
        assertTrue(run("people").good().out().contains("github:stranger"));

        dev.stop();
        startPlatform("-Dspg99.sign-in.providers.github.identifying-claims=repository_id,project_id,sub");

        assertFalse(run("people").good().out().contains("github:stranger"));
        Awaitility.await()
                .until(() -> dev.api().get("/v2/health").body().toString().contains("grant wide admits nobody"));
        assertTrue(run("grant list").good().err().contains("'wide' admits nobody"));
        run("grant delete wide --yes").good();
        Awaitility.await()
                .until(() -> !dev.api().get("/v2/health").body().toString().contains("grant wide"));
    }

    @Test
    void givenAGrant_whenItIsSet_thenOnlyTheNamedPartsChange() throws Exception {
        run("db create demo/parent").good();
        run("grant create edited --provider github --claim sub=cn=a,ou=b --claim ref=main --branches-of demo/parent")
                .good();

        run("grant set edited --claim env=test --remove-claim ref --sql read").good();
        assertEquals(
                "{\"env\":\"test\",\"sub\":\"cn=a,ou=b\"}",
                show("edited").path("claims").toString());
        run("grant set edited --tenant demo").good();

        JsonNode grant = show("edited");
        assertEquals(
                "\"tenant\" [] \"read\" \"1h\"",
                "%s %s %s %s"
                        .formatted(
                                grant.get("scope"),
                                grant.get("permissions"),
                                grant.get("sql"),
                                grant.get("key_lifetime")));
        assertTrue(run("grant set edited --sql read").good().err().contains("like this already"));
        assertTrue(run("grant list").good().out().contains("env=test sub=cn=a,ou=b"));
        run("grant delete edited --yes").good();
        assertTrue(run("grant show edited").err().contains("there is no grant 'edited'"));
    }

    @Test
    void givenGrantsOfADatabaseAndATenant_whenThoseAreDeleted_thenTheGrantsAreDeletedToo() throws Exception {
        run("tenant create brief").good();
        run("db create brief/main --wait").good();
        run("grant create of-database --provider github --claim sub=b --branches-of brief/main")
                .good();
        run("grant create of-tenant --provider github --claim sub=b --tenant brief")
                .good();

        run("db delete brief/main --yes --wait").good();
        Awaitility.await().until(() -> dev.api().get("/v2/grants/of-database").status() == 404);
        assertEquals(200, dev.api().get("/v2/grants/of-tenant").status());
        run("tenant delete brief --cascade --yes").good();
        Awaitility.await().until(() -> dev.api().get("/v2/grants/of-tenant").status() == 404);
    }

    @Test
    void givenAFileWithGrants_whenItIsApplied_thenTheGrantsMatchItAndARepetitionChangesNothing() throws Exception {
        String grants = """
                grants:
                  team: {provider: github, claims: {repository_id: 1}, tenant: applied, can: [delete, scale], sql: %s}
                  previews: {provider: github, claims: {project_id: 2, ref_protected: true}, branches_of: applied/main, key_lifetime: 90m}
                """;
        String file = "tenants: {applied: {databases: [main]}}\n" + grants;

        assertTrue(apply(grants.formatted("read"), "").err().contains("neither in the file nor on the server"));
        assertTrue(apply(file.formatted("read").replace("github", "other"), "")
                .err()
                .contains("but only distant, github"));
        apply(file.formatted("read"), "").good();
        assertEquals("", apply(file.formatted("read"), "").good().out());
        assertEquals("1h30m", show("previews").path("key_lifetime").asText());
        assertTrue(apply(file.formatted("none"), "").good().out().contains("sql read -> none"));

        run("grant create unlisted --provider github --claim sub=b --scope account")
                .good();
        assertEquals("", apply(grants.formatted("none"), "").good().out());
        assertEquals(2, apply(grants.formatted("none"), " --prune").exitCode());
        String pruned =
                apply(grants.formatted("none"), " --prune --yes").good().out().replaceAll(" +", " ");

        assertTrue(pruned.contains("delete grant unlisted") && !pruned.contains("tenant"), pruned);
        assertEquals(
                List.of("previews", "team"), dev.api().get("/v2/grants").body().findValuesAsText("name"));
    }

    private Outcome apply(String text, String options) throws Exception {
        return run("apply -f " + Files.writeString(directory.resolve("platform.yaml"), text) + options);
    }
}
