package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;

/** The databases that one test creates in the first tenant of a shared {@code dev}. */
public final class ScratchDatabases implements AutoCloseable {

    private final DevProcess dev;
    private final List<String> names = new ArrayList<>();

    public ScratchDatabases(DevProcess dev) {
        this.dev = dev;
    }

    public String path(String database) {
        return list() + "/" + database;
    }

    private String list() {
        return "/v2/tenants/" + dev.get("tenant") + "/dbs";
    }

    /** Returns the LSN after the script. */
    public String create(String name, String script) throws SQLException {
        add(name, "{}");
        return execute(name, script);
    }

    public void branch(String parent, String name) {
        add(name, "{\"from\": {\"database\": \"" + parent + "\"}}");
    }

    /** @param body of the PUT request */
    public void add(String name, String body) {
        names.add(name);
        ApiClient.Answer answer = dev.api().call("PUT", path(name), body);
        assertEquals(201, answer.status(), answer::toString);
        dev.api()
                .awaitDatabase(
                        dev.get("tenant"),
                        name,
                        WaitLimits.HANG,
                        now -> !now.path("state").asText().equals("creating"));
    }

    public Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(database), dev.user(), dev.password());
    }

    /** Returns the LSN after the script. */
    public String execute(String database, String script) throws SQLException {
        try (Connection connection = connect(database);
                Statement statement = connection.createStatement()) {
            statement.execute(script);
            return FirstColumn.text(connection, "SELECT pg_current_wal_lsn()");
        }
    }

    /** Returns the first column, with commas between the rows. */
    public String query(String database, String sql) throws SQLException {
        try (Connection connection = connect(database)) {
            return String.join(",", FirstColumn.strings(connection, sql));
        }
    }

    /** The wait is shorter than the life of a temporary branch. */
    public void awaitNoBranchOf(String parent) {
        Awaitility.await("the temporary branches are deleted")
                .atMost(WaitLimits.HANG)
                .until(() -> dev.api()
                        .get(list() + "?parent=" + parent)
                        .body()
                        .get("items")
                        .isEmpty());
    }

    @Override
    public void close() {
        names.forEach(name -> dev.api().delete(path(name) + "?force=true&purge=true"));
    }
}
