package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.UUID;

/** A tenant that one test has to itself on a shared {@code dev}. It begins with the database {@code app}. */
public record OwnTenant(DevProcess dev, String name, String user, String password) implements AutoCloseable {

    public static OwnTenant create(DevProcess dev) {
        String name = "t_" + UUID.randomUUID().toString().substring(0, 8);
        JsonNode made =
                dev.api().post("/v2/tenants", "{\"name\":\"" + name + "\"}").body();
        OwnTenant tenant = new OwnTenant(
                dev,
                name,
                made.path("pg_user").asText(),
                made.path("pg_password").asText());
        tenant.put("app", "{}");
        return tenant;
    }

    public String path(String database) {
        return "/v2/tenants/" + name + "/dbs/" + database;
    }

    /** Creates a database through the API, or changes its settings. */
    public JsonNode put(String database, String body) {
        ApiClient.Answer answer = dev.api().call("PUT", path(database), body);
        assertEquals(2, answer.status() / 100, answer::toString);
        return answer.body();
    }

    public ApiClient.Answer get(String database) {
        return dev.api().get(path(database));
    }

    public Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(database), user, password);
    }

    /** Runs each statement in a transaction of its own. */
    public void execute(String database, String... statements) throws SQLException {
        try (Connection connection = connect(database);
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    /** Returns the first column, with commas between the rows. */
    public String query(String database, String sql) throws SQLException {
        try (Connection connection = connect(database)) {
            return String.join(",", FirstColumn.strings(connection, sql));
        }
    }

    /** Asserts that the statement fails with this SQLSTATE, and returns the error's text. */
    public String refused(String sqlState, String database, String sql) {
        SQLException error = assertThrows(SQLException.class, () -> execute(database, sql), sql);
        assertEquals(sqlState, error.getSQLState(), error::toString);
        return error.toString();
    }

    /** Returns the variables with which libpq's programs log in to {@code app}. */
    public Map<String, String> environment() {
        return Map.of(
                "PGHOST",
                dev.get("gateway_host"),
                "PGPORT",
                dev.get("gateway_port"),
                "PGUSER",
                user,
                "PGPASSWORD",
                password,
                "PGDATABASE",
                "app",
                "PGSSLMODE",
                "require");
    }

    @Override
    public void close() {
        dev.api().delete("/v2/tenants/" + name + "?cascade=true&purge=true");
    }
}
