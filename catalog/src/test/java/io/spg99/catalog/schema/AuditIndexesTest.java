package io.spg99.catalog.schema;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.testrules.Jdbc.execute;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.catalog.CatalogTestBase;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;

class AuditIndexesTest extends CatalogTestBase {

    private static final String WRITE = "INSERT INTO catalog.audit (write_id, at, count, readers, anonymous, body)"
            + " VALUES (gen_random_uuid(), now(), 1, 'global', false, '{}')";

    private static final String INDEXES = "SELECT pg_get_indexdef(indexrelid) FROM pg_index"
            + " WHERE indrelid = 'catalog.audit'::regclass AND indisvalid ORDER BY 1";

    private static final String BUILDERS =
            "SELECT pid::text FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'";

    private Connection connect() throws SQLException {
        return DriverManager.getConnection(url, "postgres", "");
    }

    @Test
    void givenEntries_whenTheIndexesAreBuilt_thenOtherNodesWriteAndStart_andAnInterruptedBuildIsFinished()
            throws SQLException {
        try (Connection other = connect();
                Connection slow = connect()) {
            List<String> complete = query(other, INDEXES, TEXT);
            execute(other, "DROP SCHEMA catalog CASCADE; SET lock_timeout = '1min'");
            Migrations.run(other, Migrations.SCRIPTS.indexOf("grants.sql") + 1);
            execute(other, WRITE);
            Migrations.run(other);
            assertNotEquals(complete, query(other, INDEXES, TEXT), "the start has waited for the indexes");

            // The build waits for this transaction, as it would for a large table.
            slow.setAutoCommit(false);
            execute(slow, WRITE);
            catalog.buildMissingIndexes();
            Callable<List<String>> builders = () -> query(other, BUILDERS, TEXT);
            String builder = await().until(builders, found -> !found.isEmpty()).getFirst();
            execute(other, WRITE);
            Migrations.run(other);
            assertThrows(SQLException.class, () -> AuditIndexes.build(other), "two nodes build");

            execute(other, "SELECT pg_terminate_backend(%s, 60000)".formatted(builder));
            slow.commit();
            catalog.buildMissingIndexes();
            await().untilAsserted(() -> assertEquals(
                    Migrations.SCRIPTS.size(),
                    query(other, "SELECT name FROM catalog.script", TEXT).size()));
            assertEquals(complete, query(other, INDEXES, TEXT));
        }
    }
}
