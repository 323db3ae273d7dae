package io.spg99.tests.control;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.harness.DevProcess;
import io.spg99.harness.SystemConnection;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A limited key sees no stored password, nothing that it gets outlives it, and a reader changes no row. */
@Slow.Control
@ExtendWith(SharedDev.class)
class LimitedKeyIT {

    private static final String ALL =
            "'scope':'global','permissions':['can_create_tenant','can_create_db','can_scale','can_delete']";

    /** The operations that refuse even the strongest limited key. */
    private static final Set<String> REFUSED =
            Set.of("createGrant", "putGrant", "createKey", "createNodeToken", "getCredentials", "recoverKey");

    /** The operations that show a password to other keys, or that run SQL, with bodies that they must accept. */
    private static final Map<String, String> ACCEPTED = Map.ofEntries(
            Map.entry("createTenant", "{'name':'TENANT_posted'}"),
            Map.entry("ensureTenant", ""),
            Map.entry("rotateCredentials", ""),
            Map.entry("createDatabase", "{'name':'posted','from':{'database':'app'}}"),
            Map.entry("ensureDatabase", "{'from':{'database':'app'}}"),
            Map.entry("getDatabaseCredentials", ""),
            Map.entry("rotateDatabaseCredentials", ""),
            Map.entry("createLogin", "{'expires_in':'30d'}"),
            Map.entry("createLoginLink", ""),
            Map.entry("runSql", "{'query':'TABLE item'}"),
            Map.entry("exportCsv", "{'query':'TABLE item'}"),
            Map.entry("diffSchemas", ""),
            Map.entry("listJobs", ""),
            Map.entry("getRequiredScript", ""),
            Map.entry("readLogs", ""),
            Map.entry("listAuditEntries", ""));

    /** These bodies are refused by the handler, because other tests use the same platform. */
    private static final Map<String, String> HARMLESS =
            Map.of("rotateMasterKey", "{'replaces':'none'}", "setContact", "{'email':'none'}");

    private static final Pattern DSN = Pattern.compile("postgres://([^:\"]+):([^@\"]+)@[^/\"]+/([\\w-]+)");
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String ROWS = "SELECT string_agg(item::text, ' ') FROM item";

    private record Login(String user, String password, String database) {}

    private final DevProcess dev;
    private final ApiClient admin;
    private final Cli cli;
    private final OwnTenant shop;
    private final HttpClient http = HttpClient.newHttpClient();
    private final List<String> keyIds = new ArrayList<>();

    LimitedKeyIT(DevProcess dev) throws IOException {
        this.dev = dev;
        this.admin = dev.api();
        this.cli = new Cli(dev);
        this.shop = OwnTenant.create(dev);
    }

    @BeforeEach
    void createTheTable() throws SQLException {
        shop.execute(
                "app",
                "CREATE TABLE item AS SELECT 1 AS id",
                "CREATE FUNCTION wipe() RETURNS void LANGUAGE sql SECURITY DEFINER AS 'DELETE FROM item'");
    }

    @AfterEach
    void deleteWhatWasCreated() {
        http.shutdownNow();
        keyIds.forEach(id -> admin.delete("/v2/keys/" + id));
        for (String suffix : List.of("_posted", "_put")) {
            admin.delete("/v2/tenants/" + shop.name() + suffix + "?purge=true");
        }
        shop.close();
    }

    @Test
    @Ci
    void noRouteShowsAStoredPassword_andNothingThatTheKeyHasGotOutlivesIt() throws Exception {
        shop.put("pr", "{\"from\":{\"database\":\"app\"}}");
        awaitCreated("pr");
        String key = newKey(ALL + ",'sql':'owner','expires_at':'1h'");
        String cookie = send("", "POST", "/console/session", "{'key':'" + key + "'}", "Origin", dev.get("api_url"))
                .headers()
                .firstValue("Set-Cookie")
                .orElseThrow()
                .split(";", 2)[0];
        CompletableFuture<HttpResponse<String>> events =
                http.sendAsync(request(key, "GET", "/v2/events", "").build(), HttpResponse.BodyHandlers.ofString());
        Set<String> stored = new HashSet<>(Set.of(dev.password(), dev.get("api_key"), shop.password()));

        Map<String, String> answers = walk(key, stored);

        Set<Login> logins = new HashSet<>();
        // The API's document has an example of a DSN.
        answers.entrySet().stream()
                .filter(answer -> !answer.getKey().equals("getDescription"))
                .map(Map.Entry::getValue)
                .forEach(answer -> DSN.matcher(answer)
                        .results()
                        .forEach(dsn -> logins.add(new Login(dsn.group(1), dsn.group(2), dsn.group(3)))));
        assertEquals(
                Set.of("posted", "put", "pr"),
                Set.copyOf(logins.stream().map(Login::database).toList()));
        logins.add(loginIn(JSON.readTree(
                send(key, "GET", shop.path("app") + "/credentials", "").body())));
        List<Connection> sessions = new ArrayList<>();
        for (Login login : logins) {
            awaitCreated(login.database());
            sessions.add(connect(login));
        }
        assertEquals(200, send("", "GET", "/v2/tenants", "", "Cookie", cookie).statusCode());

        letAnHourPassFor(keyIds.getLast());

        answers.put(
                "followEvents",
                events.get(WaitLimits.HANG.toSeconds(), TimeUnit.SECONDS).body());
        assertEquals(401, send(key, "GET", "/v2/tenants", "").statusCode());
        assertEquals(401, send("", "GET", "/v2/tenants", "", "Cookie", cookie).statusCode());
        String link = JSON.readTree(answers.get("createLoginLink"))
                .path("path")
                .asText()
                .replace("/#login=", "");
        assertEquals(
                401,
                send("", "POST", "/console/session", "{'link':'" + link + "'}", "Origin", dev.get("api_url"))
                        .statusCode());
        for (Connection session : sessions) {
            await().atMost(WaitLimits.HANG).until(() -> !session.isValid(0));
        }
        logins.forEach(this::assertRefused);

        assertTrue(stored.size() >= 10, "the passwords of the new tenants and branches, and the rotated ones");
        answers.forEach((operation, answer) -> {
            assertFalse(stored.stream().anyMatch(answer::contains), operation);
            assertFalse(answer.contains("\"secret\":\"") || answer.contains("\"token\":\""), operation);
        });
    }

    /** Returns the answer of each operation in openapi.json, and adds each password that was stored meanwhile. */
    private Map<String, String> walk(String key, Set<String> stored) throws Exception {
        Map<String, String> answers = new TreeMap<>();
        Set<String> refused = new TreeSet<>();
        for (var path : admin.get("/v2/openapi.json").body().path("paths").properties()) {
            for (var method : path.getValue().properties()) {
                String operation = method.getValue().path("operationId").asText();
                if (operation.equals("followEvents")) {
                    continue;
                }
                String body = ACCEPTED.getOrDefault(operation, HARMLESS.getOrDefault(operation, "{}"));
                HttpResponse<String> answer = send(
                        key,
                        method.getKey().toUpperCase(Locale.ROOT),
                        target(operation, path.getKey()),
                        body.replace("TENANT", shop.name()));
                answers.put(operation, answer.body());
                if (answer.statusCode() == 403) {
                    refused.add(operation);
                }
                if (ACCEPTED.containsKey(operation)) {
                    assertEquals(2, answer.statusCode() / 100, () -> operation + ": " + answer.body());
                    addStoredPasswords(stored);
                }
            }
        }
        assertTrue(answers.keySet().containsAll(ACCEPTED.keySet()), answers.keySet()::toString);
        assertEquals(new TreeSet<>(REFUSED), refused);
        return answers;
    }

    /** A deletion must not remove a database of the logins, because they would then end for that reason. */
    private String target(String operation, String pattern) {
        String tenant = switch (operation) {
            case "ensureTenant" -> shop.name() + "_put";
            case "deleteTenant" -> shop.name() + "_posted";
            default -> shop.name();
        };
        String database = switch (operation) {
            case "ensureDatabase" -> "put";
            case "deleteDatabase" -> "missing";
            case "stopDatabase", "restartDatabase" -> "posted";
            default -> "pr";
        };
        return pattern.replace("{tenant}", tenant)
                .replace("{database}", database)
                .replaceAll("\\{\\w+}", "99");
    }

    private void addStoredPasswords(Set<String> stored) {
        String tenant = "/v2/tenants/" + shop.name();
        for (String owner : List.of(
                tenant, tenant + "_posted", tenant + "_put", shop.path("pr"), shop.path("posted"), shop.path("put"))) {
            stored.addAll(admin.get(owner + "/credentials").body().findValuesAsText("pg_password"));
        }
    }

    /** A login that ends later than its key is still valid afterwards. */
    private void letAnHourPassFor(String keyId) throws IOException, SQLException {
        try (Connection catalog = SystemConnection.open(dev.data());
                Statement statement = catalog.createStatement()) {
            statement.execute("""
                    UPDATE catalog.api_key SET expires_at = expires_at - interval '1h' WHERE id = '%1$s';
                    UPDATE catalog.sql_login SET expires_at = expires_at - interval '1h' WHERE key_id = '%1$s'
                    """.formatted(keyId));
        }
    }

    @Test
    @Ci
    void aReaderWithAllPermissionsChangesNoRowThroughTheApi() throws Exception {
        String key = newKey(ALL + ",'sql':'read'");
        String app = shop.path("app");

        for (String sql : List.of(
                "DELETE FROM item",
                "SELECT wipe()",
                "WITH gone AS (DELETE FROM item RETURNING id) TABLE gone",
                "CREATE USER kept PASSWORD $$kept$$",
                "CREATE DATABASE kept")) {
            for (String body : List.of(
                    "{'query':'%s','read_only':false}",
                    "{'queries':[{'query':'SET TRANSACTION READ WRITE'},{'query':'%s'}]}",
                    "{'script':'COMMIT; SET default_transaction_read_only = off; %s'}")) {
                String answer = send(key, "POST", app + "/sql?enforce_read_only=false", body.formatted(sql))
                        .body();
                assertTrue(answer.matches("(?s).*\"2500[16]\".*"), answer);
            }
            String export = send(key, "POST", app + "/export", "{'query':'" + sql + "'}")
                    .body();
            assertTrue(export.contains("\"code\""), export);
        }
        assertEquals(
                403, send(key, "POST", app + "/import?table=item", "id\n2\n").statusCode());
        assertEquals(
                403,
                send(key, "POST", app + "/table-restores", "{'table':'item','at':'now'}")
                        .statusCode());
        assertEquals(403, send(key, "POST", app + "/logins", "{'sql':'owner'}").statusCode());
        assertEquals(
                404,
                send(key, "POST", shop.path("postgres") + "/sql", "{'query':'SELECT 1'}")
                        .statusCode());

        assertEquals("(1)", shop.query("app", ROWS));
        assertEquals("0", shop.query("app", "SELECT count(*) FROM pg_roles WHERE rolname = 'kept'"));
        assertEquals(404, shop.get("kept").status());
    }

    @Test
    void aReaderWithoutPermissionsReadsWithEveryCommand_andNoneWrites(@TempDir Path files) throws Exception {
        Cli.Outcome made = cli.run("key", "create", "analyst", "--tenant", shop.name(), "--sql", "read", "-o", "json");
        String key = JSON.readTree(made.good().out()).path("secret").asText();
        Map<String, String> reader = Map.of("SPG99_TOKEN", key);
        String app = shop.name() + "/app";

        assertEquals(
                "id\n1\n",
                send(key, "POST", shop.path("app") + "/export", "{'query':'TABLE item'}")
                        .body()
                        .replace("\r", ""));
        assertEquals(
                200,
                send(key, "POST", shop.path("app.read") + "/sql", "{'query':'TABLE item'}")
                        .statusCode());
        assertEquals(
                200,
                send(key, "GET", shop.path("app") + "/diff?against=app", "").statusCode());
        assertTrue(cli.run(reader, "each", app, "--sql", "TABLE item", "-o", "csv")
                .good()
                .out()
                .contains(app + ",1"));
        assertTrue(cli.run(reader, "pg_dump", app).good().out().contains("COPY public.item"));
        JsonNode dsn =
                JSON.readTree(cli.run(reader, "dsn", app, "-o", "json").good().out());
        assertFalse(dsn.toString().contains(shop.password()));
        assertEquals("read", dsn.path("sql").asText());

        String wipe = "BEGIN READ WRITE; SELECT wipe(); COMMIT";
        for (List<String> command : List.of(
                List.of("psql", app, "-c", wipe),
                List.of("each", app, "--sql", wipe),
                List.of("each", app, "--yes", "--", "psql", "-c", wipe))) {
            Cli.Outcome write = cli.run(reader, command.toArray(String[]::new));
            assertTrue(write.exitCode() != 0 && write.toString().contains("read-"), write::toString);
        }
        Cli.Outcome export =
                cli.run(reader, "db", "export", app, files.resolve("app.dump").toString());
        assertTrue(export.exitCode() == 4 && export.err().contains("needs the SQL access owner"), export::toString);
        assertEquals("(1)", shop.query("app", ROWS));
        cli.run(reader, "key", "revoke", "current", "--yes").good();
        assertEquals(4, cli.run(reader, "dsn", app).exitCode());
    }

    @Test
    void aKeyWithARoleHasOnlyTheRightsOfThatRole() throws Exception {
        shop.execute("app", "CREATE USER clerk", "CREATE TABLE note (id int)", "GRANT INSERT ON note TO clerk");
        String key = newKey("'tenant':'" + shop.name() + "','sql':'role:clerk'");
        String app = shop.path("app");

        assertEquals(
                200, send(key, "POST", app + "/import?table=note", "id\n2\n").statusCode());
        for (String script : List.of("TABLE item", "RESET ROLE; TABLE item", "SET ROLE " + shop.user())) {
            String answer = send(key, "POST", app + "/sql", "{'script':'" + script + "'}")
                    .body();
            assertTrue(answer.contains("42501"), answer);
        }
        assertEquals("2", shop.query("app", "TABLE note"));
    }

    @Test
    void theLoginOfALimitedBranchKeyOpensOnlyItsBranch_andNotOneThatLacksTheRequiredScript() throws Exception {
        String key = newKey("'tenant':'" + shop.name() + "','database':'app','sql':'owner'");
        JsonNode made = JSON.readTree(
                cli.run(Map.of("SPG99_TOKEN", key), "db", "branch", shop.name() + "/app", "pr", "-o", "json")
                        .good()
                        .out());
        Login login = loginIn(made);

        assertFalse(made.toString()
                .contains(admin.get(shop.path("pr") + "/credentials")
                        .body()
                        .path("pg_password")
                        .asText()));
        try (Connection session = connect(login)) {
            assertEquals("(1)", FirstColumn.text(session, ROWS));
        }
        Login ofParent = new Login(login.user(), login.password(), "app");
        assertEquals(
                "42501",
                assertThrows(SQLException.class, () -> connect(ofParent).close())
                        .getSQLState());
        assertEquals(
                403, send(key, "GET", shop.path("app") + "/credentials", "").statusCode());
        assertEquals(
                200,
                admin.call("PUT", shop.path("app") + "/required-script", "{\"sql\":\"DELETE FROM item\"}")
                        .status());
        assertRefused(login);
    }

    @Test
    void anOwnersKeyMigratesExportsAndImports(@TempDir Path files) throws Exception {
        Map<String, String> owner = Map.of("SPG99_TOKEN", newKey(ALL + ",'sql':'owner','expires_at':'1h'"));
        String app = shop.name() + "/app";
        String dump = files.resolve("app.dump").toString();

        cli.run(owner, "each", app, "--yes", "--rehearse", "--", "psql", "-c", "INSERT INTO item VALUES (2)")
                .good();
        cli.run(owner, "db", "export", app, dump).good();
        cli.run(owner, "db", "import", shop.name() + "/copy", "--from", dump).good();

        assertEquals("(1) (2)", shop.query("copy", ROWS));
    }

    @Test
    void theKeysExpiryEndsItsImportAndItsRunningStatement_andAnotherKeyRepeatsTheImport(@TempDir Path files)
            throws Exception {
        Path script = files.resolve("dump.sql");
        Files.writeString(script, "CREATE TABLE item AS SELECT 1 AS id FROM pg_sleep(600);\n");
        String key = newKey(ALL + ",'sql':'owner','expires_at':'20s'");
        String[] command = {"db", "import", shop.name() + "/copy", "--from", script.toString()};

        Cli.Running running = cli.start(Map.of("SPG99_TOKEN", key), command);
        HttpResponse<String> statement = send(
                key, "POST", shop.path("app") + "/sql", "{'query':'DELETE FROM item WHERE pg_sleep(600) IS NOT NULL'}");
        Cli.Outcome ended = running.await();

        assertTrue(statement.body().contains("expired"), statement::body);
        assertEquals("(1)", shop.query("app", ROWS));
        assertTrue(ended.exitCode() == 4 && ended.err().contains("which ended the import"), ended::toString);
        Files.writeString(script, "CREATE TABLE item AS SELECT 1 AS id;\n");
        cli.run(command).good();
        assertEquals("(1)", shop.query("copy", ROWS));
    }

    private String newKey(String fields) {
        ApiClient.Answer made = admin.post("/v2/keys", ("{'name':'limited'," + fields + "}").replace('\'', '"'));
        assertEquals(201, made.status(), made::toString);
        keyIds.add(made.body().path("id").asText());
        return made.body().path("secret").asText();
    }

    private void awaitCreated(String database) {
        admin.awaitDatabase(
                shop.name(),
                database,
                WaitLimits.HANG,
                now -> !now.path("state").asText().equals("creating"));
    }

    private static Login loginIn(JsonNode answer) {
        return DSN.matcher(answer.path("dsn").asText())
                .results()
                .map(dsn -> new Login(dsn.group(1), dsn.group(2), dsn.group(3)))
                .findFirst()
                .orElseThrow();
    }

    private Connection connect(Login login) throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(login.database()), login.user(), login.password());
    }

    private void assertRefused(Login login) {
        SQLException refused =
                assertThrows(SQLException.class, () -> connect(login).close(), login::database);
        assertTrue(refused.getSQLState().startsWith("28"), refused::toString);
    }

    /** @param key empty for a request without one */
    private HttpRequest.Builder request(String key, String method, String path, String body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(dev.get("api_url") + path))
                .timeout(WaitLimits.HANG)
                .method(
                        method,
                        HttpRequest.BodyPublishers.ofString(method.equals("GET") ? "" : body.replace('\'', '"')));
        return key.isEmpty() ? request : request.header("Authorization", "Bearer " + key);
    }

    private HttpResponse<String> send(String key, String method, String path, String body, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request = request(key, method, path, body);
        return http.send(
                (headers.length == 0 ? request : request.headers(headers)).build(),
                HttpResponse.BodyHandlers.ofString());
    }
}
