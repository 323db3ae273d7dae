package io.spg99.tests.faults.combined;

import static io.spg99.tests.faults.combined.ScenarioTenant.assertFails;
import static io.spg99.tests.faults.combined.SqlSteps.WRONG_PASSWORD;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.tests.support.FirstColumn;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** The steps with a role that the first database shares. {@link Rules} checks its password after every later step. */
final class RoleSteps {

    static final String SHARED = "service";

    private static final String OWNS =
            "SELECT datdba = current_user::regrole FROM pg_database WHERE datname = current_database()";

    private RoleSteps() {}

    /** The role creates a database, changes its password there, and drops that database. */
    static String share(Scenario scenario, Model database) throws SQLException {
        ScenarioTenant tenant = scenario.tenant;
        Model root = scenario.root;
        String old = root.sharedPassword.orElse("first");
        String password = scenario.unique("shared");
        String owned = scenario.unique("owned");
        if (root.sharedPassword.isEmpty()) {
            tenant.execute(root, "CREATE USER " + SHARED + " CREATEDB PASSWORD 'first'");
        }
        try (Connection inRoot = tenant.logIn(SHARED, root.name, old)) {
            ScenarioTenant.execute(inRoot, "CREATE DATABASE " + owned);
            try (Connection inOwned = tenant.logIn(SHARED, owned, old)) {
                assertEquals("t", FirstColumn.text(inOwned, OWNS));
                ScenarioTenant.execute(inOwned, "ALTER ROLE " + SHARED + " PASSWORD '" + password + "'");
            }
            root.sharedPassword = Optional.of(password);
            if (database.parent.isPresent()) {
                imitateInBranch(tenant, database, owned);
            }
            for (String name : List.of(root.name, owned)) {
                assertFails(() -> tenant.logIn(SHARED, name, old).close(), WRONG_PASSWORD);
                assertFails(() -> tenant.logIn(SHARED, name, "branch").close(), WRONG_PASSWORD);
                tenant.logIn(SHARED, name, password).close();
            }
            assertFails(() -> tenant.execute(root, "DROP ROLE " + SHARED), "2BP01");
            ScenarioTenant.execute(inRoot, "DROP DATABASE " + owned + " WITH (FORCE)");
        }
        return owned;
    }

    /** A branch has a role of that name only if it is younger than the role. */
    private static void imitateInBranch(ScenarioTenant tenant, Model branch, String owned) throws SQLException {
        boolean exists = FirstColumn.text(tenant.session(branch), "SELECT to_regrole('" + SHARED + "') IS NOT NULL")
                .equals("t");
        tenant.execute(branch, (exists ? "ALTER" : "CREATE") + " USER " + SHARED + " CREATEDB PASSWORD 'branch'");
        try (Connection imitator = tenant.logIn(SHARED, branch.name, "branch")) {
            assertFails(() -> ScenarioTenant.execute(imitator, "DROP DATABASE " + owned + " WITH (FORCE)"), "42501");
        }
    }
}
