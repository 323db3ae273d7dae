package io.spg99.catalog.database;

import static io.spg99.catalog.CatalogFixtures.addDatabase;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.CatalogTestBase;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.testrules.Jdbc;
import io.spg99.testrules.Slow;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the purges of years mean for an erasure. {@code ErasuresTest} has the other rules. */
@Slow.Control
class ErasureRowsTest extends CatalogTestBase {

    private String customer = "";

    @BeforeEach
    void createACustomerAndACopy() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        DatabaseSpec leaver = spec(tenant, "leaver");
        get(addDatabase(catalog.databases(), leaver));
        get(addDatabase(catalog.databases(), spec(tenant, "staging")));
        customer = leaver.databaseId();
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url, "postgres", "")) {
            Jdbc.execute(connection, sql);
        }
    }

    /** @param rows a query for the ID, the parent's ID, the erasure's ID and the days since the purge */
    private void addPurged(String rows) throws SQLException {
        execute("""
                INSERT INTO catalog.purged_database (id, tenant_id, tenant, name, parent_id, timelines, erasure_id, purged_at)
                SELECT id, 'demo', 'demo', id, parent, '{}', erasure, now() - days * interval '1 day'
                FROM (%s) given (id, parent, erasure, days)""".formatted(rows));
    }

    private void resetStagingFrom(String source) throws SQLException {
        execute("INSERT INTO catalog.reset_source SELECT '%s', id FROM catalog.database WHERE name = 'staging'"
                .formatted(source));
    }

    @Test
    void purgedBranchesDoNotCountTowardTheLimit_andHideNoLink() throws SQLException {
        addPurged("SELECT 'p' || n, '%s', NULL, n FROM generate_series(1, 3000) n".formatted(customer));
        resetStagingFrom("p3000");
        String support = addBranch(get(catalog.tenants().find("demo")).orElseThrow(), "support")
                .databaseId();
        execute("UPDATE catalog.database SET spec = jsonb_set(spec, '{from,source,databaseId}', '\"p2999\"')"
                + " WHERE name = 'support'");
        ErasureRows erasures = catalog.databases().erasures();

        DatabaseFamily plan = get(erasures.find("demo", "leaver")).orElseThrow();
        get(erasures.begin(plan.root(), _ -> {}));
        get(catalog.databases().remove(support));
        get(catalog.databases().remove(customer));

        for (DatabaseFamily family :
                List.of(plan, get(erasures.find("demo", customer)).orElseThrow())) {
            assertEquals(
                    List.of(customer, support),
                    family.counted().stream().map(DatabaseFamily.Member::id).toList());
            assertEquals(
                    List.of("staging"),
                    family.reset().stream().map(row -> row.spec().name()).toList());
            assertEquals(2 * DatabaseFamily.MOST, family.members().size());
        }
    }

    @Test
    void tooManyDatabasesThatAreNotPurgedAreRefused() throws SQLException {
        addPurged("SELECT 'p' || n, '%s', NULL, NULL::int FROM generate_series(1, 1000) n".formatted(customer));

        Throwable refusal = failure(catalog.databases().erasures().find("demo", "leaver"));

        assertTrue(String.valueOf(refusal.getMessage()).contains("too many for one erasure"), refusal::toString);
    }

    @Test
    void theReconcilerForgetsOnlyOldPurgesThatLinkNothingAndAreNoReceipts() throws SQLException {
        addPurged("""
                VALUES ('old', '%1$s', NULL, 400), ('old_leaf', 'old', NULL, 400), ('fresh', '%1$s', NULL, 1),
                       ('link', '%1$s', NULL, 400), ('receipt', 'link', 'receipt', 400), ('source', '%1$s', NULL, 400)""".formatted(customer));
        resetStagingFrom("source");
        Databases busy = (Databases) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Databases.class},
                (_, _, _) -> CompletableFuture.completedStage(new DatabaseReply.Unavailable("busy")));
        Reconciler reconciler = new Reconciler(
                catalog.databases(), catalog.subscribers(), catalog.sqlLogins(), catalog.apiKeys(), busy);

        get(reconciler.run());
        get(reconciler.run());

        assertEquals(
                List.of("fresh", "leaver", "link", "receipt", "source"),
                get(catalog.databases().erasures().find("demo", "leaver")).orElseThrow().members().stream()
                        .map(DatabaseFamily.Member::name)
                        .sorted()
                        .toList());
    }
}
