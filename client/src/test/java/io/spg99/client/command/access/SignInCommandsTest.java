package io.spg99.client.command.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.apply.DesiredState;
import io.spg99.client.command.Call;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.ShellCaller;
import io.spg99.client.mcp.ApiCalls;
import io.spg99.client.mcp.McpCommand;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the client sends for a sign-in, and what it refuses itself. {@code JobSignInIT} has a real platform. */
class SignInCommandsTest {

    private static final String TOKEN = "eyJhead.eyJclaims.signature";
    private static final String SIGN_INS = "/v2/sign-ins";

    @TempDir
    private Path home;

    private FakeApiServer platform;

    @BeforeEach
    void start() throws IOException {
        platform = new FakeApiServer();
        answer(
                SIGN_INS,
                201,
                "{'api_key': '" + FakeApiServer.KEY + "', 'name': 'dev', 'person': 'developer@example.com'}");
        answer(SIGN_INS + "/providers", 200, "{'providers': [{'name': 'company'}]}");
    }

    @AfterEach
    void stop() {
        platform.close();
    }

    private void answer(String path, int status, String json) {
        platform.answers.put(path, new Api.Answer(status, json.replace('\'', '"')));
    }

    private Outcome run(Map<String, String> variables, String input, String... words) {
        Map<String, String> environment = new HashMap<>(variables);
        environment.put("HOME", home.toString());
        environment.put("SPG99_NODE_DATA", home.toString());
        Outcome outcome = FakeApiServer.run(environment, home, input, words);
        assertFalse(
                outcome.toString().contains(TOKEN) || outcome.toString().contains(FakeApiServer.KEY),
                outcome::toString);
        return outcome;
    }

    private Outcome job(Map<String, String> variables) {
        Map<String, String> environment = new HashMap<>(variables);
        environment.put("SPG99_URL", platform.url());
        environment.put("SPG99_GRANT", "ci");
        return run(environment, "", "tenant", "list");
    }

    private static void assertEnds(int exitCode, String message, Outcome outcome) {
        assertEquals(exitCode, outcome.exitCode(), outcome::toString);
        assertTrue(outcome.err().contains(message), outcome::toString);
    }

    @Test
    void aJobSignsInWithTheTokenOfAFileAVariableOrGitHub() throws IOException {
        Files.writeString(home.resolve("token"), TOKEN + "\r\n");
        answer("/github", 200, "{'value': '" + TOKEN + "'}");
        Map<String, String> gitHub = Map.of(
                "ACTIONS_ID_TOKEN_REQUEST_URL",
                platform.url() + "/github?api-version=2.0",
                "ACTIONS_ID_TOKEN_REQUEST_TOKEN",
                "runner");

        for (Map<String, String> source :
                List.of(Map.of("SPG99_ID_TOKEN_FILE", "token"), Map.of("SPG99_ID_TOKEN", TOKEN), gitHub)) {
            platform.bodies.clear();
            assertEnds(0, "", job(source));
            assertEquals(List.of(Json.object().with("grant", "ci").with("id_token", TOKEN)), platform.bodies);
        }

        assertTrue(
                platform.reads.contains("/github?api-version=2.0&audience=" + platform.url()),
                platform.reads::toString);
        answer("/github", 403, "{}");
        assertEnds(Failure.FAILED, "GitHub has given the job no token", job(gitHub));
    }

    @Test
    void aJobAsksGitHubAgainAfterAnOutage_butNotAfterARefusal() {
        Queue<Integer> statuses = new ConcurrentLinkedQueue<>(List.of(503, 502, 200, 403, 200));
        platform.moreRoutes = (method, uri, body) -> uri.getPath().equals("/github")
                ? Optional.of(
                        FakeApiServer.good(statuses.remove(), Json.object().with("value", TOKEN)))
                : Optional.empty();
        Map<String, String> gitHub = Map.of("ACTIONS_ID_TOKEN_REQUEST_URL", platform.url() + "/github");

        assertEnds(0, "", job(gitHub));
        assertEnds(Failure.FAILED, "status 403", job(gitHub));
    }

    @Test
    void aFileWithAGrantThatNamesNoOwnerChangesNothing() throws IOException {
        answer("/v2/grants", 200, "{'items': [], 'total': 0}");
        answer(
                "/v2/providers",
                200,
                "{'items': [{'name': 'github', 'key_lifetime': '1h', 'identifying_claims': ['repository_id', 'sub=repo:…']}]}");
        Files.writeString(home.resolve("platform.yaml"), """
                tenants: {shop: {databases: [main]}}
                grants:
                  ci: {provider: github, claims: {sub: 'environment:live'}, tenant: shop}
                """);

        assertEnds(Failure.FAILED, "names an owner", withKey("apply", "-f", "platform.yaml"));
        assertEquals(List.of(), platform.changes);
    }

    @Test
    void aGrantThatIsTooWideIsShownAsSuch() {
        String grant = "{'id': 'a', 'name': 'old', 'claims': {'ref': 'main'}, 'too_wide': true}";
        answer("/v2/grants", 200, "{'items': [" + grant + "], 'total': 1}");
        answer("/v2/grants/old", 200, grant);

        assertEnds(0, "'old' admits nobody", withKey("grant", "list"));
        assertEnds(0, "'old' admits nobody", withKey("grant", "show", "old"));
    }

    @ParameterizedTest
    @CsvSource({"1h, false", "30m, false", "5h, true", "2099-01-01 11:00 UTC, false", "2099-01-02, true"})
    void aLoginThatEndsSoonerThanAskedSaysSoAlsoWithoutATerminal(String asked, boolean sooner) {
        answer("/v2/tenants/acme/dbs/shop/logins", 201, """
                {'id': 'a1', 'sql': 'owner', 'dsn': 'postgres://user:password@127.0.0.1:6432/shop?sslmode=require',
                 'created_at': '2099-01-01T10:00:00.020Z', 'expires_at': '2099-01-01T11:00:00Z'}""");

        Outcome outcome = platform.run("dsn", "acme/shop", "--expires", asked);

        assertEquals(0, outcome.exitCode(), outcome::toString);
        assertEquals(sooner, outcome.err().contains("API key expires at 2099-01-01T11:00:00Z"), outcome::toString);
    }

    @Test
    void theMcpServerOfAJobKeepsItsKeyUntilThatIsRefused() {
        Map<String, String> environment =
                Map.of("SPG99_URL", platform.url(), "SPG99_GRANT", "ci", "SPG99_ID_TOKEN", TOKEN);
        ShellCaller caller = new ShellCaller(
                environment, home, InputStream.nullInputStream(), System.out, System.err, Optional.empty());
        ApiCalls calls = McpCommand.calls(new Call(McpCommand.command(), List.of(), caller));

        calls.send("GET", "/v2/tenants", "");
        calls.send("GET", "/v2/tenants", "");
        assertEquals(List.of("POST " + SIGN_INS), platform.changes);

        answer("/v2/tenants", 401, "{'error': 'Unauthorized'}");
        platform.afterChange = () -> platform.answers.remove("/v2/tenants");
        calls.send("GET", "/v2/tenants", "");
        assertEquals(List.of("POST " + SIGN_INS, "POST " + SIGN_INS), platform.changes);
    }

    @Test
    void aLimitedKeyIsToldThatItSeesOnlyItsOwnLogins() {
        answer("/v2/tenants/shop/dbs/main/logins", 200, "{'items': [], 'total': 0}");
        answer("/v2/keys/current", 200, "{'sql': 'read', 'lasting': false}");

        assertEnds(0, "sees only its own", withKey("logins", "shop/main"));
    }

    @Test
    void aDeletedGrantIsReportedAsDeleted() {
        answer("/v2/grants/dev", 200, "{'name': 'dev', 'claims': {'groups': 'shop'}}");

        assertEnds(0, "The grant is deleted", withKey("grant", "delete", "dev", "--yes"));
    }

    @Test
    void anAddressInPlaceOfAKeysIdLeadsToTheOptionForPeople() {
        assertEnds(Failure.WRONG_CALL, "--person", withKey("key", "revoke", "developer@example.com", "--yes"));
    }

    private Outcome withKey(String... words) {
        return run(Map.of("SPG99_URL", platform.url(), "SPG99_TOKEN", FakeApiServer.KEY), "", words);
    }

    @Test
    void aJobWithoutAUsableTokenIsToldWhatToSet() {
        assertEnds(Failure.WRONG_CALL, "id-token: write", job(Map.of()));
        assertEnds(Failure.WRONG_CALL, "does not name a text file", job(Map.of("SPG99_ID_TOKEN_FILE", TOKEN)));
        assertEnds(Failure.WRONG_CALL, "does not contain an ID token", job(Map.of("SPG99_ID_TOKEN", "null")));
        assertEnds(Failure.WRONG_CALL, "unset one", job(Map.of("SPG99_ID_TOKEN", TOKEN, "SPG99_TOKEN", "other")));
        assertEquals(List.of(), platform.changes);

        answer(SIGN_INS, 401, "{'error': 'Unauthorized', 'message': 'the token has expired'}");
        assertEnds(
                Failure.NOT_ALLOWED,
                "refused the sign-in: the token has expired",
                job(Map.of("SPG99_ID_TOKEN", TOKEN)));
    }

    @Test
    void aPersonGetsALinkWithTheHashOfTheSecret_andLoggingOutRevokesTheKey() throws Exception {
        Outcome login = run(Map.of(), "0123-4567\r\n", "login", platform.url(), "--sso", "--grant", "dev");

        Json sent = platform.bodies.getFirst();
        byte[] hash =
                MessageDigest.getInstance("SHA-256").digest(sent.text("secret").getBytes(StandardCharsets.UTF_8));
        assertEnds(0, platform.url() + "/#/confirm-login/" + HexFormat.of().formatHex(hash) + "\n", login);
        assertFalse(login.toString().contains(sent.text("secret")), login::toString);
        assertEquals("0123-4567 dev", sent.text("code") + " " + sent.text("grant"));
        assertEnds(0, "", run(Map.of(), "", "tenant", "list"));

        answer("/v2/tenants", 401, "{'error': 'Unauthorized'}");
        assertEnds(Failure.NOT_ALLOWED, "to sign in again", run(Map.of(), "", "tenant", "list"));
        assertEnds(0, "have ended", run(Map.of(), "", "logout"));
        assertEquals(List.of("POST " + SIGN_INS, "DELETE /v2/keys/current"), platform.changes);
    }

    @Test
    void aLogoutSaysSoIfItsKeyStaysValid() {
        assertEnds(0, "", run(Map.of("SPG99_ID_TOKEN", TOKEN), "", "login", platform.url(), "--grant", "ci"));
        answer("/v2/keys/current", 503, "{'error': 'Unavailable', 'message': 'the catalog is unavailable'}");

        assertEnds(0, "stays valid until it expires", run(Map.of(), "", "logout"));
        assertEnds(0, "No server is saved", run(Map.of(), "", "profile", "list"));
    }

    @Test
    void aLoginWithoutACodeOrAProviderSavesNothing() {
        assertEnds(Failure.WRONG_CALL, "no code", run(Map.of(), "", "login", platform.url(), "--sso"));
        answer(SIGN_INS + "/providers", 200, "{'providers': []}");
        assertEnds(Failure.FAILED, "has no provider", run(Map.of(), "code\n", "login", platform.url(), "--sso"));

        assertEquals(List.of(), platform.changes);
        assertEnds(0, "No server is saved", run(Map.of(), "", "profile", "list"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            grant create a --provider p                                         | --claim is missing
            grant create a --provider p --claim groups                          | a name and a value
            grant create a --provider p --claim g=a --claim g=b                 | create a grant for each
            grant create a --provider p --claim g=a --tenant t --scope global   | only one of
            grant create a --provider p --claim g=a --branches-of t/d --can all | leave out --can
            grant create a --provider p --claim g=a --sql read                  | needs a scope
            grant set a                                                         | name what to change
            key revoke                                                          | either the ID
            key revoke 1 --person a                                             | either the ID
            key revoke --person a                                               | Confirm with --yes
            """)
    void anInvalidCallChangesNothing(String call, String message) {
        assertEnds(Failure.WRONG_CALL, message, platform.run(call.split(" ", -1)));
        assertEquals(List.of(), platform.changes);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            claims: {g: a}                                            | lacks the field 'provider'
            provider: p                                               | lacks the field 'claims'
            provider: p, claims: {}                                   | at least one claim
            provider: p, claims: {g: a, id: }                         | exactly one value
            provider: p, claims: {g: a, g: b}                         | is given twice
            provider: p, claims: {g: [a, b]}                          | a single value
            provider: p, claims: {g: a}, sql: read                    | needs a scope
            provider: p, claims: {g: a}, tenant: null                 | 'tenant' has no value
            provider: p, claims: {g: a}, tenant: t, scope: global     | only one of
            provider: p, claims: {g: a}, branches_of: main            | TENANT/DB
            provider: p, claims: {g: a}, branches_of: t/d, can: all   | remove can
            provider: p, claims: {g: a}, tenant: t, can: [fly]        | can takes
            provider: p, claims: {g: a}, tenant: t, sql: write        | sql must be
            provider: p, claims: {g: a}, tenant: t, lasting: maybe    | true or false
            provider: p, claims: {g: a}, tenant: t, key_lifetime: 2d  | to 24h
            """)
    void anInvalidGrantInAFileIsRefusedWithItsLine(String fields, String message) {
        byte[] file = ("grants:\n  dev: {" + fields + "}").getBytes(StandardCharsets.UTF_8);
        String refusal = String.valueOf(
                assertThrows(Failure.class, () -> DesiredState.parse(file)).getMessage());
        assertTrue(refusal.startsWith("line 2: ") && refusal.contains(message), refusal);
    }
}
