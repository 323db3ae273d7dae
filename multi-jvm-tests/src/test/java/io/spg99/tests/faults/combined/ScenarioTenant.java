package io.spg99.tests.faults.combined;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.BuildDirectories;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.function.Executable;

/** The real side of a scenario: one tenant, which is used through the HTTP API and PgJDBC. */
final class ScenarioTenant implements AutoCloseable {

    static final String READER = "reader";

    private static final ObjectMapper JSON = new ObjectMapper();

    final String name;
    final String password;
    private DevProcess dev;
    private final String owner;
    private final Map<String, Connection> sessions = new HashMap<>();

    ScenarioTenant(DevProcess dev, String name) {
        this.dev = dev;
        this.name = name;
        JsonNode made = accepted(api().post("/v2/tenants", json(Map.of("name", name))));
        this.owner = made.path("pg_user").asText();
        this.password = made.path("pg_password").asText();
    }

    static String json(Map<String, ?> fields) {
        return JSON.valueToTree(fields).toString();
    }

    static JsonNode accepted(ApiClient.Answer answer) {
        assertEquals(2, answer.status() / 100, answer::toString);
        return answer.body();
    }

    static ConditionFactory await(String what) {
        return Awaitility.await(what)
                .atMost(WaitLimits.HANG)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(50));
    }

    static void execute(Connection session, String sql) throws SQLException {
        try (Statement statement = session.createStatement()) {
            statement.execute(sql);
        }
    }

    static void assertFails(Executable action, String... sqlStates) {
        SQLException error = assertThrows(SQLException.class, action);
        assertTrue(List.of(sqlStates).contains(error.getSQLState()), () -> error.getSQLState() + " " + error);
    }

    ApiClient api() {
        return dev.api();
    }

    void continueOn(DevProcess recovered) {
        dev = recovered;
    }

    /** Runs {@code ./spg99} with the client programs of the platform's builds, and returns its output. */
    String command(String... arguments) {
        Map<String, String> builds = Map.of(
                BuildDirectories.VARIABLE,
                dev.data().resolveSibling(TwoGroups.BUILDS).toString());
        return assertDoesNotThrow(() -> new Cli(dev).run(builds, arguments))
                .good()
                .out();
    }

    /** Returns a client with a new branch key of that database. */
    ApiClient branchKey(Model parent) {
        JsonNode key =
                accepted(api().post("/v2/keys", json(Map.of("name", "ci", "tenant", name, "database", parent.name))));
        return new ApiClient(dev.get("api_url"), key.path("secret").asText());
    }

    String path(String database) {
        return "/v2/tenants/" + name + "/dbs/" + database;
    }

    ApiClient.Answer post(Model database, String action, Map<String, ?> body) {
        return api().post(path(database.name) + "/" + action, json(body));
    }

    JsonNode set(Model database, String setting, Object value) {
        return accepted(api().call("PATCH", path(database.name), json(Map.of(setting, value))));
    }

    /** Creates a database, and returns it when it is no longer {@code creating}. */
    JsonNode create(Map<String, ?> body, ApiClient caller) {
        String database = accepted(caller.post("/v2/tenants/" + name + "/dbs", json(body)))
                .path("name")
                .asText();
        await("the creation of " + database)
                .until(() -> !view(database).path("state").asText().equals("creating"));
        return view(database);
    }

    JsonNode view(String database) {
        return accepted(api().get(path(database)));
    }

    void awaitView(Model database, Predicate<JsonNode> wanted) {
        api().awaitDatabase(name, database.name, WaitLimits.HANG, wanted);
    }

    Connection logInAsOwner(String database, String withPassword) throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(database), owner, withPassword);
    }

    Connection logInAsReader(String database, String withPassword) throws SQLException {
        return logIn(READER, database, withPassword);
    }

    Connection logIn(String role, String database, String withPassword) throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(database), role + "." + owner, withPassword);
    }

    /** Returns a pooled session of the owner that stays open, as an application's does. Only a deletion may end it. */
    Connection session(Model database) throws SQLException {
        Connection session = sessions.get(database.name);
        if (session == null) {
            session = logInAsOwner(database.name, password);
            sessions.put(database.name, session);
            execute(session, "SET app.session = " + database.name);
            execute(session, "PREPARE own_state AS SELECT current_setting('app.session')");
        }
        return session;
    }

    void closeSession(Model database) throws SQLException {
        Connection session = sessions.remove(database.name);
        if (session != null) {
            session.close();
        }
    }

    void execute(Model database, String sql) throws SQLException {
        execute(session(database), sql);
    }

    @Override
    public void close() throws SQLException {
        for (Connection session : sessions.values()) {
            session.close();
        }
        accepted(api().delete("/v2/tenants/" + name + "?cascade=true&purge=true"));
    }
}
