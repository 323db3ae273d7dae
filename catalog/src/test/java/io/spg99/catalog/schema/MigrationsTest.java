package io.spg99.catalog.schema;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.testrules.Jdbc.execute;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.catalog.postgres.CatalogPostgres;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MigrationsTest {

    private static final String SCHEMA = """
            SELECT concat_ws(' ', table_name, column_name, data_type, is_nullable, column_default)
            FROM information_schema.columns WHERE table_schema = 'catalog'
            UNION ALL SELECT indexdef FROM pg_indexes WHERE schemaname = 'catalog'
            UNION ALL SELECT definition FROM pg_views WHERE schemaname = 'catalog'
            UNION ALL SELECT pg_get_functiondef(oid) FROM pg_proc WHERE pronamespace = 'catalog'::regnamespace
            UNION ALL SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE NOT tgisinternal
            ORDER BY 1""";

    private static Connection emptyDatabase() throws SQLException {
        return DriverManager.getConnection(CatalogPostgres.freshDatabase(), "postgres", "");
    }

    /** Earlier releases have recorded versions but no names, and any of them may have been killed between two scripts. */
    @ParameterizedTest
    @CsvSource({"002-event.sql, 2", "009-statement.sql, 9", "revoked-keys.sql, 10", "grants.sql, 23"})
    void givenACatalogOfAnEarlierRelease_thenItBecomesLikeANewOne_andHasTheFloorsVersion(String last, int version)
            throws SQLException {
        try (Connection earlier = emptyDatabase();
                Connection fresh = emptyDatabase()) {
            Migrations.run(earlier, Migrations.SCRIPTS.indexOf(last) + 1);
            execute(earlier, "DROP TABLE catalog.script");
            execute(earlier, "INSERT INTO catalog.migration VALUES (%d) ON CONFLICT DO NOTHING".formatted(version));

            Migrations.run(earlier);
            Migrations.run(fresh);

            assertEquals(query(fresh, SCHEMA, TEXT), query(earlier, SCHEMA, TEXT));
            assertEquals(List.of(23, 23), List.of(Migrations.version(earlier), Migrations.version(fresh)));
            assertEquals(
                    Migrations.SCRIPTS, query(earlier, "SELECT name FROM catalog.script ORDER BY applied_at", TEXT));
        }
    }

    @Test
    void givenAScriptThatHasRun_thenNoLaterStartRunsIt() throws SQLException {
        try (Connection connection = emptyDatabase()) {
            Migrations.run(connection);
            execute(connection, "DROP INDEX catalog.tenant_name");
            List<String> before = query(connection, SCHEMA, TEXT);

            Migrations.run(connection);

            assertEquals(before, query(connection, SCHEMA, TEXT));
        }
    }

    @Test
    void whenANodeOfThePreviousReleaseStarts_thenItsScriptsUndoNothing() throws SQLException {
        List<String> all = Migrations.SCRIPTS;
        try (Connection connection = emptyDatabase()) {
            Migrations.run(connection);
            List<String> before = query(connection, SCHEMA, TEXT);

            for (String name : all.subList(all.indexOf("indexes.sql"), all.indexOf("grants.sql") + 1)) {
                execute(connection, Migrations.script(name));
            }

            assertEquals(before, query(connection, SCHEMA, TEXT));
        }
    }
}
