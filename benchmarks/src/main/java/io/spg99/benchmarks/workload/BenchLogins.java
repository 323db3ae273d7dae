package io.spg99.benchmarks.workload;

import io.spg99.harness.DevProcess;
import io.spg99.harness.LocalPostgres;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Map;

/** Makes the connections and the variables of libpq with which a benchmark logs in. */
public final class BenchLogins {

    private BenchLogins() {}

    public static Connection session(DevProcess dev) throws SQLException {

        return DriverManager.getConnection(
                dev.jdbcUrl() + "&options=-c%20spg99.pool_mode=session", dev.user(), dev.password());
    }

    public static Map<String, String> gateway(DevProcess dev) {
        return Map.of(
                "PGHOST", dev.get("gateway_host"),
                "PGPORT", dev.get("gateway_port"),
                "PGUSER", dev.user(),
                "PGPASSWORD", dev.password(),
                "PGDATABASE", dev.get("database"),
                "PGSSLMODE", "require");
    }

    public static Map<String, String> local(LocalPostgres server) {
        String socket = server.socketDirectory().toString();
        return Map.of("PGHOST", socket, "PGPORT", "" + server.port(), "PGUSER", "local", "PGDATABASE", "postgres");
    }
}
