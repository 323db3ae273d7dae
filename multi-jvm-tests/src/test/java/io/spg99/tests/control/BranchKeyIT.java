package io.spg99.tests.control;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.SharedDev;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A branch key manages its own branches, and reaches neither its parent nor anybody else's branch. */
@Slow.Control
@Ci
@ExtendWith(SharedDev.class)
class BranchKeyIT {

    /** The operations that admit a branch key. Every other one in openapi.json must refuse it. */
    private static final Set<String> ALLOWED = Set.of(
            "getOperation",
            "cancelOperation",
            "listLosses",
            "listTenants",
            "getKey",
            "listDatabases",
            "listDatabaseSettings",
            "createDatabase",
            "ensureDatabase",
            "getDatabase",
            "changeDatabase",
            "deleteDatabase",
            "restoreDatabase",
            "diffSchemas",
            "createLogin",
            "listLogins",
            "revokeLogin",
            "getDatabaseCredentials",
            "rotateDatabaseCredentials");

    /** These need no key, so a key adds nothing to them. A new one has to be checked by hand. */
    private static final Set<String> OPEN = Set.of(
            "getHealth",
            "getDescription",
            "getMetrics",
            "getCaCertificate",
            "recoverKey",
            "joinNode",
            "runSqlAsUser",
            "listSignInProviders",
            "signIn");

    private static final String FROM_MAIN = "{'from':{'database':'main'}}";
    private static final String RESET = "{'from':{}}";
    private static final String EMAIL = "SELECT email FROM customer";
    private static final AtomicInteger TENANTS = new AtomicInteger();

    private final String tenant = "ci-" + TENANTS.incrementAndGet();
    private final String dbs = "/v2/tenants/" + tenant + "/dbs";
    private final DevProcess dev;
    private final ApiClient admin;
    private String user = "";
    private String tenantPassword = "";

    BranchKeyIT(DevProcess dev) {
        this.dev = dev;
        this.admin = dev.api();
    }

    @BeforeEach
    void createTheParent() throws SQLException {
        JsonNode made = expect(201, admin, "POST", "/v2/tenants", "{'name':'" + tenant + "'}");
        user = made.path("pg_user").asText();
        tenantPassword = made.path("pg_password").asText();
        expect(201, admin, "PUT", dbs + "/main", "{}");
        asOwner("main", "CREATE TABLE customer AS SELECT 'planted' AS email; CREATE USER app PASSWORD 'parent'");
    }

    @AfterEach
    void deleteTheTenant() {
        expect(202, admin, "DELETE", "/v2/tenants/" + tenant + "?cascade=true&purge=true", "");
        await().atMost(WaitLimits.HANG)
                .until(() -> admin.get("/v2/tenants/" + tenant).status() == 404);
    }

    @Test
    void givenABranchKey_thenNoRouteReachesTheParentOrAnotherBranch() throws Exception {
        String secret = newKey("ci");
        ApiClient ci = client(secret);
        JsonNode own = branch(ci, "pr-42", FROM_MAIN);
        branch(admin, "private", FROM_MAIN);
        branch(client(newKey("other team")), "pr-7", FROM_MAIN);

        Set<String> seen = new TreeSet<>();
        for (var path : admin.get("/v2/openapi.json").body().path("paths").properties()) {
            for (var method : path.getValue().properties()) {
                String operation = method.getValue().path("operationId").asText();
                seen.add(operation);
                if (!OPEN.contains(operation)) {
                    assertRefused(ci, operation, method.getKey().toUpperCase(Locale.ROOT), path.getKey());
                }
            }
        }
        assertTrue(seen.containsAll(ALLOWED) && seen.containsAll(OPEN), seen::toString);

        assertEquals(List.of("pr-42"), ci.get(dbs).body().findValuesAsText("name"));
        assertEquals(List.of("pr-42"), ci.get(dbs + "?parent=main").body().findValuesAsText("name"));
        JsonNode tenants = ci.get("/v2/tenants").body();
        assertEquals(List.of(tenant), tenants.findValuesAsText("name"));
        assertFalse((own + " " + tenants + ci.get(dbs + "/pr-42/credentials")).contains(tenantPassword));
        expect(404, ci, "GET", "/v2/tenants/demo/dbs", "");
        expect(
                404,
                ci,
                "GET",
                "/v2/keys/" + admin.get("/v2/keys/current").body().path("id").asText(),
                "");
        expect(403, ci, "POST", "/v2/admin-keys", "{}");
        expect(404, ci, "GET", dbs + "/pr-42/diff?against=private", "");
        expect(403, ci, "GET", dbs + "/pr-42/diff?against_at=1h+ago", "");
        assertTrue(expect(200, ci, "GET", dbs + "/pr-42/diff", "")
                .path("identical")
                .asBoolean());
        expect(403, ci, "POST", dbs, "{'name':'empty'}");
        expect(409, ci, "PUT", dbs + "/private", FROM_MAIN);
        expect(403, ci, "PATCH", dbs + "/pr-42", "{'allowed_addresses':null}");
        for (String source : List.of("private", "pr-7", "pr-42")) {
            String from = "{'from':{'database':'" + source + "'}}";
            expect(403, ci, "PUT", dbs + "/copy", from);
            expect(403, ci, "POST", dbs + "/pr-42/restore", from);
        }

        String dsn = own.path("dsn").asText();
        assertTrue(sqlOverHttp(dsn, secret).contains("planted"));
        for (String other : List.of("main", "private", "pr-7")) {
            String answer = sqlOverHttp(dsn.replace("/pr-42", "/" + other), secret);
            assertTrue(answer.contains("28P01"), answer);
        }
        assertWrongPassword("spg99", user, secret);
        HttpResponse<String> login = post("/console/session", "{'key':'" + secret + "'}", "Origin", dev.get("api_url"));
        assertEquals(403, login.statusCode());
        assertTrue(login.body().contains("log in to the Console"), login.body());
        assertEquals("planted", asOwner("main", EMAIL));
    }

    /** An operation that admits the key must still refuse it for other databases, by name and by id. */
    private void assertRefused(ApiClient ci, String operation, String method, String pattern) {
        if (ALLOWED.contains(operation) && !pattern.contains("{database}")) {
            return;
        }
        List<String> databases = new ArrayList<>(List.of("main", "private", "pr-7"));
        if (!ALLOWED.contains(operation)) {
            databases.add("pr-42");
        } else if (!operation.equals("ensureDatabase")) {
            databases.addAll(databases.stream()
                    .map(name -> admin.database(tenant, name).path("id").asText())
                    .toList());
        }
        for (String database : databases) {
            String path = pattern.replace("{tenant}", tenant)
                    .replace("{database}", database)
                    .replaceAll("\\{\\w+}", "1");
            int status = ci.call(method, path, json(operation.equals("restoreDatabase") ? RESET : "{}"))
                    .status();
            assertTrue(
                    status == 403 || (status == 404 && ALLOWED.contains(operation)),
                    method + " " + path + " answered " + status);
        }
    }

    @Test
    void givenARequiredScript_thenTheKeyGetsOnlyMaskedRows() throws Exception {
        ApiClient ci = client(newKey("ci"));
        String early = branch(ci, "early", FROM_MAIN).path("pg_password").asText();
        sql("early", user, early, "ALTER USER app PASSWORD 'own'");
        String lsn = asOwner("main", "SELECT pg_current_wal_lsn()");
        String unmasked =
                admin.get(dbs + "/early/history").body().path("latest_lsn").asText();

        assertEquals("[\"early\"]", require("masked").path("outdated_branches").toString());
        assertWrongPassword("early", user, early);
        assertWrongPassword("early", "app." + user, "own");
        expect(403, ci, "GET", dbs + "/early/credentials", "");
        expect(403, ci, "PUT", dbs + "/early", FROM_MAIN);
        reset(admin, "early", RESET);
        assertEquals("masked", sql("early", user, early, EMAIL));
        assertEquals("app", sql("early", "app." + user, "own", "SELECT current_user"));
        expect(403, ci, "POST", dbs + "/early/restore", "{'at':'" + lsn + "'}");
        expect(409, admin, "POST", dbs + "/early/restore", "{'at':'" + unmasked + "'}");
        assertTrue(expect(
                        409,
                        admin,
                        "POST",
                        dbs + "/early/table-restores",
                        "{'table':'customer','at':'" + unmasked + "'}")
                .path("message")
                .asText()
                .contains("before the branch was masked"));
        for (String more : List.of("'at':'" + lsn + "'", "'keep_passwords':true")) {
            String from = "{'from':{'database':'main'," + more + "}}";
            expect(403, ci, "PUT", dbs + "/other", from);
            expect(403, ci, "POST", dbs + "/early/restore", from);
        }

        String copying = "{'from':{'database':'main','prepare':'CREATE TABLE kept AS TABLE customer'}}";
        String late = branch(ci, "late", copying).path("pg_password").asText();
        assertEquals("masked", sql("late", user, late, "TABLE kept"));
        expect(403, ci, "GET", dbs + "/late/diff", "");
        require("hidden");
        assertWrongPassword("late", user, late);
        reset(ci, "late", RESET);
        assertEquals("hidden", sql("late", user, late, "TABLE kept"));

        expect(202, admin, "DELETE", dbs + "/main?force=true", "");
        awaitGone("main");
        expect(201, admin, "PUT", dbs + "/main", "{}");
        expect(401, ci, "PUT", dbs + "/other", FROM_MAIN);
        expect(404, client(newKey("ci")), "POST", dbs + "/late/restore", FROM_MAIN);
        expect(409, admin, "POST", dbs + "/late/restore", FROM_MAIN);
        assertWrongPassword("early", user, early);
    }

    @Test
    void givenAReplacedKey_whenTheRequestsAreRepeated_thenNoneFails() {
        JsonNode first = branch(client(newKey("ci")), "pr-42", FROM_MAIN);
        ApiClient ci = client(newKey("ci"));
        assertEquals(
                first.path("dsn"),
                expect(200, ci, "PUT", dbs + "/pr-42", FROM_MAIN).path("dsn"));

        expect(202, ci, "DELETE", dbs + "/pr-42?if_exists=true", "");
        awaitGone("pr-42");
        expect(204, ci, "DELETE", dbs + "/pr-42?if_exists=true", "");
        expect(400, ci, "PUT", dbs + "/spg99-agent", FROM_MAIN);
    }

    @Test
    void givenPasswordsSetInABranch_whenItIsReset_thenOnlyThoseStay() throws Exception {
        asOwner("main", "CREATE USER reader PASSWORD 'inherited'; CREATE USER guest");
        String keeping = "{'from':{'database':'main','keep_passwords':true}}";
        branch(admin, "preview", keeping);
        asOwner(
                "preview",
                "ALTER USER app PASSWORD 'own'; ALTER USER reader VALID UNTIL '2999-01-01';"
                        + " ALTER USER guest PASSWORD 'expired' VALID UNTIL '2001-01-01'");
        asOwner("main", "ALTER USER reader PASSWORD 'rotated'");

        for (String request : List.of(RESET, keeping)) {
            reset(admin, "preview", request);
            assertEquals("app", sql("preview", "app." + user, "own", "SELECT current_user"));
            assertWrongPassword("preview", "reader." + user, "inherited");
            assertWrongPassword("preview", "guest." + user, "expired");
        }
        assertEquals("reader", sql("preview", "reader." + user, "rotated", "SELECT current_user"));
        assertWrongPassword("main", "app." + user, "own");
    }

    @Test
    void givenABranchThatIsNamedLikeAnId_thenTheIdStillMeansItsOwnDatabase() {
        // Only an ID that begins with a letter is a valid name.
        String id = "0";
        for (int i = 0; Character.isDigit(id.charAt(0)); i++) {
            id = expect(201, admin, "PUT", dbs + "/other" + i, "{}").path("id").asText();
        }

        expect(201, client(newKey("ci")), "POST", dbs, "{'name':'" + id + "','from':{'database':'main'}}");

        assertEquals(id, admin.database(tenant, id).path("id").asText());
    }

    @Test
    void givenNewLimitsOfTheParent_whenTheKeyResetsItsBranch_thenTheAddressesApplyAndTheScriptRunsAsTheOwner()
            throws SQLException {
        ApiClient ci = client(newKey("ci"));
        branch(ci, "pr-1", FROM_MAIN);
        asOwner("main", "CREATE ROLE weak; GRANT weak TO CURRENT_USER; ALTER ROLE CURRENT_USER SET role = weak");
        require("masked");
        JsonNode parent = expect(200, admin, "PATCH", dbs + "/main", "{'allowed_addresses':['127.0.0.0/8']}");

        reset(ci, "pr-1", RESET);

        JsonNode branch = admin.database(tenant, "pr-1");
        assertEquals(1, branch.path("allowed_addresses").size());
        assertEquals(parent.path("allowed_addresses"), branch.path("allowed_addresses"));
        assertTrue(branch.hasNonNull("prepared"), branch::toString);
    }

    private String newKey(String name) {
        String body = "{'name':'%s','tenant':'%s','database':'main'}".formatted(name, tenant);
        return expect(201, admin, "POST", "/v2/keys", body).path("secret").asText();
    }

    private ApiClient client(String secret) {
        return new ApiClient(dev.get("api_url"), secret);
    }

    private JsonNode require(String email) {
        return expect(
                200,
                admin,
                "PUT",
                dbs + "/main/required-script",
                "{'sql':'UPDATE customer SET email = $$" + email + "$$'}");
    }

    private JsonNode branch(ApiClient as, String name, String body) {
        JsonNode made = expect(201, as, "PUT", dbs + "/" + name, body);
        as.awaitDatabase(
                tenant,
                name,
                WaitLimits.HANG,
                now -> !now.path("state").asText().equals("creating"));
        return made;
    }

    private void reset(ApiClient as, String name, String body) {
        expect(202, as, "POST", dbs + "/" + name + "/restore", body);
        as.awaitDatabase(
                tenant, name, WaitLimits.HANG, now -> !now.path("restoring").asBoolean());
    }

    private void awaitGone(String name) {
        await().atMost(WaitLimits.HANG)
                .until(() -> !admin.get(dbs).body().findValuesAsText("name").contains(name));
    }

    private static JsonNode expect(int status, ApiClient as, String method, String path, String body) {
        ApiClient.Answer answer = as.call(method, path, json(body));
        assertEquals(status, answer.status(), () -> method + " " + path + " " + body + ": " + answer.body());
        return answer.body();
    }

    private static String json(String withApostrophes) {
        return withApostrophes.replace('\'', '"');
    }

    private String sqlOverHttp(String dsn, String key) throws Exception {
        return post(
                        "/sql",
                        "{'query':'" + EMAIL + "'}",
                        "Neon-Connection-String",
                        dsn,
                        "Authorization",
                        "Bearer " + key)
                .body();
    }

    private HttpResponse<String> post(String path, String body, String... headers) throws Exception {
        try (HttpClient http = HttpClient.newHttpClient()) {
            return http.send(
                    HttpRequest.newBuilder(URI.create(dev.get("api_url") + path))
                            .headers(headers)
                            .POST(HttpRequest.BodyPublishers.ofString(json(body)))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
        }
    }

    private String asOwner(String database, String sql) throws SQLException {
        return sql(database, user, tenantPassword, sql);
    }

    /** Returns the first value of the result, or an empty text if there is none. */
    private String sql(String database, String role, String password, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(database), role, password);
                Statement statement = connection.createStatement()) {
            return statement.execute(sql) && statement.getResultSet().next()
                    ? statement.getResultSet().getString(1)
                    : "";
        }
    }

    private void assertWrongPassword(String database, String role, String password) {
        SQLException refused = assertThrows(SQLException.class, () -> sql(database, role, password, "SELECT 1"));
        assertEquals("28P01", refused.getSQLState(), refused::toString);
    }
}
