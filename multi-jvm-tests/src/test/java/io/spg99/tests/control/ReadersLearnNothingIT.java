package io.spg99.tests.control;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;

/** Plants marked values and passwords, and searches every route of the API and every catalog for them. */
@Slow.Control
@Ci
@ExtendWith(SharedDev.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReadersLearnNothingIT {

    /** Neither pattern matches itself, because the statements that search are kept too. */
    private static final String VALUE = "marked-valu[e]|8675309[1]";

    private static final String PASSWORD = "marked-secre[t]|SCRAM-SHA-256[$]4096";

    /** These operations are also called with these queries. */
    private static final Map<String, List<String>> QUERIES = Map.of(
            "readLogs", List.of("?limit=1000", "?format=text", "?search=duration"),
            "listQueries", List.of("?platform=true&since=1h"),
            "diffSchemas", List.of("?against=app"));

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<String> keyIds = new ArrayList<>();
    private final Instant begun = Instant.now();
    private DevProcess dev;
    private ApiClient admin;
    private OwnTenant clinic;
    private String importOperation;

    /** Each of them shows its last statement, because its transaction is open. */
    private final List<Connection> running = new ArrayList<>();

    @BeforeAll
    void plantTheMarks(DevProcess shared) throws Exception {
        dev = shared;
        admin = dev.api();
        clinic = OwnTenant.create(dev);
        try (ServerSocket source = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            plantPasswords(source.getLocalPort());
        }
        plantValues();
        failAnImport();
        for (String sql : List.of(
                "SELECT FROM patient WHERE note = 'marked-value'",
                "SELECT FROM patient WHERE id = 86753091",
                "SELECT 'host=ledger password=marked-secret'")) {
            running.add(clinic.connect("app"));
            AgentStatements.execute(running.getLast(), "BEGIN");
            AgentStatements.execute(running.getLast(), sql);
        }
        clinic.refused("42P01", "app", "TABLE last_of_all");
        await().atMost(WaitLimits.HANG).until(() -> adminSees("/logs", "last_of_all"));
        await().atMost(WaitLimits.HANG).until(() -> adminSees("/jobs/1/runs", "marked-value"));
        clinic.execute("app", "SELECT cron.alter_job(1, active := false)");
    }

    /** No connection is ever made with these passwords. */
    private void plantPasswords(int port) throws SQLException {
        clinic.execute(
                "app",
                "SET log_min_duration_statement = 0",
                "CREATE EXTENSION postgres_fdw; CREATE EXTENSION pg_stat_statements",
                "CREATE USER clerk PASSWORD 'marked-secret'",
                "CREATE USER analyst PASSWORD 'marked-secret' IN ROLE pg_read_all_data, pg_monitor",
                "CREATE SERVER ledger FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '127.0.0.1')",
                "CREATE USER MAPPING FOR CURRENT_USER SERVER ledger OPTIONS (user 'owner', password 'marked-secret')",
                "CREATE USER MAPPING FOR PUBLIC SERVER ledger OPTIONS (sslpassword 'marked-secret')",
                "CREATE SUBSCRIPTION feed CONNECTION 'host=127.0.0.1 port=" + port + " password=marked-secret'"
                        + " PUBLICATION feed WITH (connect = false, slot_name = NONE)",
                "ANALYZE pg_user_mapping");
        clinic.refused("22P02", "app", "SELECT umoptions::text::int FROM pg_user_mappings");
    }

    private void plantValues() throws SQLException {
        clinic.execute(
                "app",
                "CREATE TABLE patient (id int PRIMARY KEY, note text); CREATE EXTENSION pg_cron",
                "SET log_min_duration_statement = 0",
                "INSERT INTO patient VALUES (86753091, 'marked-value'), (2, 'marked-value')",
                "DO $$ BEGIN RAISE WARNING 'marked-value'; END $$",
                "DELETE FROM patient WHERE id = 2 /* marked-value */",
                "SELECT cron.schedule('check', '1 seconds', 'SELECT note::int FROM patient')");
        clinic.refused("22P02", "app", "SELECT note::int FROM patient");
        clinic.refused("23505", "app", "INSERT INTO patient VALUES (86753091, 'marked-value')");
        clinic.refused("42601", "app", "SELECT FROM patient WHERE note = 'O'marked-value''");
        admin.post(clinic.path("app") + "/sql", "{\"query\":\"SELECT 'marked-value'::int\"}");
        admin.call(
                "PUT",
                clinic.path("masked"),
                "{\"from\":{\"database\":\"app\",\"prepare\":\"SELECT note::int FROM patient\"}}");
        await().atMost(WaitLimits.HANG).until(() -> clinic.get("masked").status() == 404);
    }

    private void failAnImport() {
        String id = admin.post(
                        "/v2/tenants/" + clinic.name() + "/dbs",
                        "{\"name\":\"imported\",\"import\":{\"source\":\"dump.sql\"}}")
                .body()
                .path("id")
                .asText();
        String report = """
                {"database_id": "%s", "status": "failed", "error": "invalid input syntax for type integer: marked-value"}""".formatted(id);
        assertEquals(
                204,
                admin.call("PUT", clinic.path("imported") + "/import-status", report)
                        .status());
        importOperation = admin.get("/v2/operations?kind=import&database=" + clinic.name() + "/imported")
                .body()
                .at("/items/0/id")
                .asText();
    }

    private boolean adminSees(String path, String text) {
        return admin.get(clinic.path("app") + path).body().toString().contains(text);
    }

    @AfterAll
    void deleteWhatWasCreated() throws SQLException {
        for (Connection session : running) {
            session.close();
        }
        http.shutdownNow();
        keyIds.forEach(id -> admin.delete("/v2/keys/" + id));
        admin.delete("/v2/tenants/" + clinic.name() + "?cascade=true&purge=true&force=true");
    }

    @Test
    void noRouteShowsAValueToAKeyThatMayNotReadAllRows_orAPasswordToAReader() throws Exception {
        for (String limit : List.of("", ",\"sql\":\"none\"", ",\"sql\":\"role:clerk\"")) {
            Map<String, String> answers = walkRoutes(limit);

            assertEquals(Set.of(), matching(answers, VALUE), limit);
            assertEquals(Set.of(), matching(answers, PASSWORD), limit);
            assertTrue(
                    answers.getOrDefault("readLogs", "").contains("22P02"),
                    "the key sees the errors without their texts");
            assertTrue(answers.getOrDefault("followLogs", "").contains("22P02"));
            assertTrue(answers.getOrDefault("listQueries", "").contains("SELECT FROM patient WHERE id = …"));
        }

        Map<String, String> ofReader = walkRoutes(",\"sql\":\"read\"");

        assertEquals(Set.of(), matching(ofReader, PASSWORD));
        Set<String> withValues = matching(ofReader, VALUE);
        assertTrue(
                withValues.containsAll(Set.of(
                        "followLogs",
                        "getDatabase",
                        "getOperation",
                        "listDatabases",
                        "listJobRuns",
                        "listOperations",
                        "listQueries",
                        "readLogs")),
                withValues::toString);
    }

    @Test
    void aSearchOfTheLogFindsNoHiddenValue() throws Exception {
        String key = newKey("");
        String search = clinic.path("app") + "/logs?search=marked-value";

        assertTrue(admin.get(search).body().path("items").size() > 0);
        assertFalse(send(key, "GET", search).contains("severity"));
        assertEquals("", send(key, "GET", search + "&format=text"));
    }

    @Test
    void noCatalogShowsAPasswordToAReader() throws Exception {
        JsonNode login =
                admin.post(clinic.path("app") + "/logins", "{\"sql\":\"read\"}").body();
        String user = login.path("user").asText();
        String password = login.path("password").asText();
        String demanding = "&options=-c%20spg99.pool_mode=session%20-c%20spg99.shows_passwords=on";

        // The owner comes first, so that the pools have connections which show passwords.
        for (String url : List.of(dev.jdbcUrl("app"), dev.jdbcUrl("app.read"))) {
            Set<String> ofOwner = walkCatalogs(url, clinic.user(), clinic.password());

            assertTrue(
                    ofOwner.containsAll(Set.of(
                            "information_schema.user_mapping_options",
                            "pg_authid",
                            "pg_shadow",
                            "pg_stat_activity",
                            "pg_statistic",
                            "pg_stats",
                            "pg_subscription",
                            "pg_user_mapping",
                            "pg_user_mappings")),
                    ofOwner::toString);
        }
        for (String url : List.of(
                dev.jdbcUrl("app"),
                dev.jdbcUrl("app") + demanding,
                dev.jdbcUrl("app.read"),
                dev.jdbcUrl("app.read") + demanding)) {
            assertEquals(Set.of(), walkCatalogs(url, user, password), url);
        }
        assertEquals(Set.of(), walkCatalogs(dev.jdbcUrl("app"), "analyst." + clinic.user(), "marked-secret"));
        assertEquals(
                Set.of(),
                walkCatalogs(
                        dev.jdbcUrl("app") + "&options=-c%20spg99.read_only=on", clinic.user(), clinic.password()));
    }

    @Test
    void theDumpOfAReaderLacksOnlyThePasswords() throws Exception {
        String dump = new Cli(dev)
                .run(Map.of("SPG99_TOKEN", newKey(",\"sql\":\"read\"")), "pg_dump", clinic.name() + "/app")
                .good()
                .out();

        assertTrue(dump.contains("\"user\" 'owner'") && dump.contains("marked-value"), dump);
        assertFalse(Pattern.compile(PASSWORD).matcher(dump).find(), dump);
    }

    /** Returns the relations in which the login finds a password, with its own rights or those of pg_read_all_data. */
    private static Set<String> walkCatalogs(String url, String user, String password) throws SQLException {
        Set<String> found = new TreeSet<>();
        try (Connection session = DriverManager.getConnection(url, user, password)) {
            List<String> relations =
                    FirstColumn.strings(session, "SELECT oid::regclass FROM pg_class WHERE relkind IN ('r', 'v', 't')");
            for (String role : List.of("NONE", "pg_read_all_data")) {
                AgentStatements.execute(session, "SET ROLE " + role);
                relations.stream().filter(name -> showsPassword(session, name)).forEach(found::add);
            }
        }
        return found;
    }

    private static boolean showsPassword(Connection session, String relation) {
        try {
            String search =
                    "SELECT count(*) FROM (TABLE %s) AS found WHERE found::text ~ '%s'".formatted(relation, PASSWORD);
            return FirstColumn.number(session, search) > 0;
        } catch (SQLException refused) {
            // A replica's address refuses some views as writes.
            assertTrue(refused.getSQLState().matches("42501|25006"), () -> relation + ": " + refused);
            return false;
        }
    }

    /** Returns the answers to each operation in openapi.json. The key has no permission, so it changes nothing. */
    private Map<String, String> walkRoutes(String limit) throws Exception {
        String key = newKey(limit);
        Map<String, CompletableFuture<HttpResponse<String>>> streams = Map.of(
                "followEvents", follow(key, "/v2/events?operations=true&since=" + begun),
                "followLogs", follow(key, clinic.path("app") + "/logs?follow=true&since=" + begun));
        Map<String, String> answers = new TreeMap<>();
        for (var path : admin.get("/v2/openapi.json").body().path("paths").properties()) {
            for (var method : path.getValue().properties()) {
                String operation = method.getValue().path("operationId").asText();
                if (method.getValue().has("operationId") && !streams.containsKey(operation)) {
                    for (String target : targets(operation, path.getKey())) {
                        answers.merge(
                                operation, send(key, method.getKey().toUpperCase(Locale.ROOT), target), String::concat);
                    }
                }
            }
        }
        // A stream ends with its key.
        admin.delete("/v2/keys/" + keyIds.removeLast());
        for (var stream : streams.entrySet()) {
            answers.put(
                    stream.getKey(),
                    stream.getValue()
                            .get(WaitLimits.HANG.toSeconds(), TimeUnit.SECONDS)
                            .body());
        }
        return answers;
    }

    private Set<String> targets(String operation, String pattern) {
        Set<String> targets = new TreeSet<>();
        for (String database : List.of("app", "imported", "masked")) {
            String path = pattern.replace("{tenant}", clinic.name())
                    .replace("{database}", database)
                    .replace("{operation}", importOperation)
                    .replaceAll("\\{\\w+}", "1");
            targets.add(path);
            QUERIES.getOrDefault(operation, List.of()).forEach(query -> targets.add(path + query));
        }
        return targets;
    }

    private static Set<String> matching(Map<String, String> answers, String mark) {
        Set<String> operations = new TreeSet<>(answers.keySet());
        operations.removeIf(operation -> !Pattern.compile(mark)
                .matcher(answers.getOrDefault(operation, ""))
                .find());
        return operations;
    }

    private String newKey(String limit) {
        ApiClient.Answer made =
                admin.post("/v2/keys", "{\"name\":\"walker\",\"scope\":\"global\",\"permissions\":[]" + limit + "}");
        assertEquals(201, made.status(), made::toString);
        keyIds.add(made.body().path("id").asText());
        return made.body().path("secret").asText();
    }

    private CompletableFuture<HttpResponse<String>> follow(String key, String path) {
        return http.sendAsync(request(key, "GET", path), HttpResponse.BodyHandlers.ofString());
    }

    private String send(String key, String method, String path) throws IOException, InterruptedException {
        return http.send(request(key, method, path), HttpResponse.BodyHandlers.ofString())
                .body();
    }

    private HttpRequest request(String key, String method, String path) {
        return HttpRequest.newBuilder(URI.create(dev.get("api_url") + path))
                .timeout(WaitLimits.HANG)
                .header("Authorization", "Bearer " + key)
                .method(method, HttpRequest.BodyPublishers.ofString(method.equals("GET") ? "" : "{}"))
                .build();
    }
}
