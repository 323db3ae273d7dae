package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.harness.DevProcess;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * The shared roles of an earlier release keep their passwords and rights, and its left-over roles pass theirs to nobody.
 *
 * @param rollbackUnshares in that release, a rolled-back {@code CREATE ROLE} unshares the role, as it does in 0.3.0
 */
public record StoredSharedRoles(boolean rollbackUnshares) implements UpgradeSteps {

    /** The page about older releases finds an unshared role in this way, and shares it again. */
    private static final String PROBE = "SELECT rolconfig FROM pg_roles WHERE rolname = ";

    @Override
    public void beforeUpgrade(DevProcess old) throws SQLException {
        execute(
                old,
                "postgres",
                "CREATE ROLE readers",
                "CREATE USER reader PASSWORD 'reader' IN ROLE readers",
                "CREATE USER gone PASSWORD 'gone'");
        execute(
                old,
                "app",
                "CREATE USER forge PASSWORD 'forge'",
                "CREATE USER unshared PASSWORD 'unshared'",
                "CREATE DATABASE forge OWNER forge",
                "GRANT CONNECT ON DATABASE forge TO unshared");
        execute(
                old,
                "forge",
                "CREATE TABLE item AS SELECT 7",
                "GRANT SELECT ON item TO readers, forge, gone, unshared");
        if (rollbackUnshares) {
            execute(old, "forge", "BEGIN", "CREATE ROLE unshared", "ROLLBACK");
        }
        execute(old, "postgres", "DROP ROLE gone");
    }

    @Override
    public void afterUpgrade(DevProcess dev) throws SQLException {
        execute(dev, "postgres", "CREATE USER gone PASSWORD 'gone'");
        assertRights(dev);

        execute(dev, "app", "ALTER ROLE forge SET app.probe = 1", "ALTER ROLE unshared SET app.probe = 1");
        assertEquals("{app.probe=1}", UpgradeSteps.execute(dev, "forge", PROBE + "'forge'"));
        if (rollbackUnshares) {
            assertEquals(
                    "none",
                    UpgradeSteps.execute(dev, "forge", "SELECT coalesce((" + PROBE + "'unshared')::text, 'none')"));

            execute(dev, "forge", "ALTER ROLE unshared RENAME TO old_unshared", "ALTER ROLE old_unshared NOLOGIN");
            execute(dev, "app", "GRANT CONNECT ON DATABASE forge TO unshared");
            execute(dev, "forge", "GRANT old_unshared TO unshared");
        }
        assertEquals("{app.probe=1}", UpgradeSteps.execute(dev, "forge", PROBE + "'unshared'"));
        assertRights(dev);
    }

    @Override
    public void afterGoingBack(DevProcess old) throws SQLException {
        assertRights(old);
    }

    private static void assertRights(DevProcess dev) throws SQLException {
        for (String role : new String[] {"reader", "forge", "unshared"}) {
            assertEquals("7", read(dev, role), role);
        }
        assertEquals(
                "42501",
                assertThrows(SQLException.class, () -> read(dev, "gone")).getSQLState());
    }

    private static String read(DevProcess dev, String role) throws SQLException {
        try (Connection session = DriverManager.getConnection(dev.jdbcUrl("forge"), role + "." + dev.user(), role)) {
            return FirstColumn.text(session, "TABLE item");
        }
    }

    private static void execute(DevProcess dev, String database, String... statements) throws SQLException {
        try (Connection connection = dev.connect(database);
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }
}
