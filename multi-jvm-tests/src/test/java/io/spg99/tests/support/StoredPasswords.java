package io.spg99.tests.support;

import static io.spg99.tests.support.UpgradeSteps.awaitSealed;
import static io.spg99.tests.support.UpgradeSteps.execute;
import static io.spg99.tests.support.UpgradeSteps.send;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.harness.DevProcess;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;

/**
 * The passwords of an earlier release still work: a branch's own, those of unshared roles, and those for other servers.
 * Only a branch that expires loses the last kind.
 */
public record StoredPasswords(ObjectNode notes) implements UpgradeSteps {

    private static final String MAPPING = "SELECT coalesce(umoptions::text, 'none') FROM pg_user_mappings";

    @Override
    public void beforeUpgrade(DevProcess old) throws SQLException {
        send(old, "PUT", DATABASES + "linked", "{}");
        execute(old, "linked", """
                CREATE USER teller PASSWORD 'teller'; CREATE EXTENSION postgres_fdw;
                CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw;
                CREATE USER MAPPING FOR CURRENT_USER SERVER far OPTIONS (password 'far')""");
        send(old, "PUT", DATABASES + "lasting", "{'from':{'database':'linked','keep_passwords':true}}");
        send(old, "PUT", DATABASES + "expiring", "{'from':{'database':'linked'},'expires_at':'36500d'}");
        awaitSealed(old, "lasting");
        awaitSealed(old, "expiring");
        notes.set(
                "branch_password",
                send(old, "GET", DATABASES + "expiring/credentials", "").required("pg_password"));
    }

    @Override
    public void afterUpgrade(DevProcess dev) throws SQLException {
        assertLogins(dev);
        assertEquals("{password=far}", execute(dev, "linked", MAPPING));
        assertEquals("{password=far}", execute(dev, "lasting", MAPPING));
        assertEquals("none", execute(dev, "expiring", MAPPING));
    }

    @Override
    public void afterGoingBack(DevProcess old) throws SQLException {
        assertLogins(old);
    }

    private void assertLogins(DevProcess dev) throws SQLException {
        assertEquals("teller", whoLogsIn(dev, "linked", "teller." + dev.user(), "teller"));
        assertEquals("teller", whoLogsIn(dev, "lasting", "teller." + dev.user(), "teller"));
        String ofBranch = notes.required("branch_password").asText();
        assertEquals(dev.user(), whoLogsIn(dev, "expiring", dev.user(), ofBranch));
    }

    private static String whoLogsIn(DevProcess dev, String database, String user, String password) throws SQLException {
        try (Connection session = DriverManager.getConnection(dev.jdbcUrl(database), user, password)) {
            return FirstColumn.text(session, "SELECT current_user");
        }
    }
}
