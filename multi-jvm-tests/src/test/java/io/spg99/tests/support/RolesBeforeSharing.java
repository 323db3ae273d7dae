package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.harness.DevProcess;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/** The databases of a release without shared roles keep their own roles, and {@code postgres} passes none on. */
final class RolesBeforeSharing implements UpgradeSteps {

    @Override
    public void beforeUpgrade(DevProcess old) throws SQLException {
        inPostgres(old, "CREATE USER web PASSWORD 'of postgres'");
        inPostgres(old, "CREATE DATABASE older");
        UpgradeSteps.execute(old, "older", "CREATE USER web PASSWORD 'of older'");
    }

    @Override
    public void afterUpgrade(DevProcess dev) throws SQLException {
        for (String database : List.of("postgres", "older")) {
            assertFalse(dev.api()
                    .get(DATABASES + database)
                    .body()
                    .required("shared_roles")
                    .asBoolean());
        }
        inPostgres(dev, "CREATE USER later PASSWORD 'later'");
        inPostgres(dev, "ALTER ROLE web SET work_mem = '9MB'");
        inPostgres(dev, "CREATE DATABASE newer");
        assertSeparate(dev);
    }

    private static void assertSeparate(DevProcess dev) throws SQLException {
        String roles =
                "SELECT string_agg(concat(rolname, rolconfig), ',') FROM pg_roles WHERE oid >= 16384 AND rolname <> current_user";
        assertEquals("web", UpgradeSteps.execute(dev, "older", roles));
        assertNull(UpgradeSteps.execute(dev, "newer", roles));
        logIn(dev, "older", "of older");
        logIn(dev, "postgres", "of postgres");
        assertEquals(
                "28P01",
                assertThrows(SQLException.class, () -> logIn(dev, "older", "of postgres"))
                        .getSQLState());
    }

    private static void logIn(DevProcess dev, String database, String password) throws SQLException {
        DriverManager.getConnection(dev.jdbcUrl(database), "web." + dev.user(), password)
                .close();
    }

    private static void inPostgres(DevProcess dev, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl("postgres"), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
