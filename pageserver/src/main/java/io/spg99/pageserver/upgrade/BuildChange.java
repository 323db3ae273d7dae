package io.spg99.pageserver.upgrade;

import static io.spg99.storage.agent.AgentStatements.column;
import static io.spg99.storage.agent.AgentStatements.execute;

import io.spg99.pageserver.prepare.StatementError;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.storage.agent.BuildEffects;
import io.spg99.storage.agent.TenantDatabase;
import io.spg99.storage.history.SealRefusedException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * The SQL of a seal that moves a timeline to another PostgreSQL build. The seal's server already runs that build. This
 * checks that it can read the database, and then adapts what depends on ICU.
 */
public record BuildChange(Connection tenant, String build) {

    private static final String PREPARED = "SELECT gid FROM pg_prepared_xacts ORDER BY prepared LIMIT 3";

    /** Every seal detaches subscriptions from their sources. */
    private static final String SUBSCRIPTIONS =
            "SELECT subname FROM pg_subscription WHERE subconninfo <> '' ORDER BY subname LIMIT 3";

    /** The extension spg99 needs no files. An older version of another one works if the build can update it. */
    private static final String MISSING_EXTENSIONS = """
            SELECT extname || coalesce(' in version ' || CASE WHEN name IS NOT NULL THEN extversion END, '')
            FROM pg_extension LEFT JOIN pg_available_extensions ON name = extname
            WHERE extname <> 'spg99' AND CASE
                WHEN name IS NULL THEN true
                WHEN extversion = default_version THEN false
                ELSE NOT EXISTS (SELECT FROM pg_extension_update_paths(extname)
                                 WHERE source = extversion AND target = default_version AND path IS NOT NULL) END
            ORDER BY extname""";

    private static final String LACKS_LZ4 =
            "SELECT name FROM pg_settings WHERE name = 'default_toast_compression' AND 'lz4' <> ALL (enumvals)";

    private static final String LZ4_COLUMNS = """
            SELECT format('%s.%I', attrelid::regclass, attname) FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
            WHERE attcompression = 'l' AND NOT attisdropped AND relkind IN ('r', 'm', 'p') AND relpersistence <> 't'
            ORDER BY attrelid, attnum LIMIT 3""";

    /** With default_toast_compression, any column can have such values. */
    private static final String COMPRESSIBLE_TABLES = """
            SELECT c.oid::regclass::text, relowner::regrole::text, rolsuper, relforcerowsecurity,
                   string_agg(format('pg_column_compression(%I) = ''lz4''', attname), ' OR ')
            FROM pg_class c JOIN pg_roles r ON r.oid = relowner JOIN pg_attribute ON attrelid = c.oid
            WHERE relkind IN ('r', 'm') AND relispopulated AND relpersistence <> 't' AND attlen = -1 AND NOT attisdropped
              AND attgenerated <> 'v'
            GROUP BY 1, 2, 3, 4 ORDER BY 1""";

    /**
     * An index compresses long keys itself, also those that are not compressed in the table. An address, or a number
     * with a precision, is never long enough.
     */
    private static final String COMPRESSIBLE_INDEXES = """
            SELECT 'rebuilt_index', indexrelid::regclass::text, pg_relation_size(indexrelid)
            FROM pg_index JOIN pg_class c ON c.oid = indexrelid
            WHERE indexrelid >= 16384 AND indisvalid AND relkind = 'i' AND relpersistence <> 't' AND EXISTS (
                SELECT FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
                WHERE attrelid = indexrelid AND attlen = -1 AND typcategory <> 'I'
                  AND NOT (typcategory = 'N' AND greatest(atttypmod, typtypmod) > 0))""";

    private static final String OUTDATED_COLLATIONS = """
            SELECT collname FROM pg_collation
            WHERE collprovider = 'i' AND collversion IS DISTINCT FROM pg_collation_actual_version(oid) LIMIT 1""";

    /** ALTER COLLATION would need a statement for each of about 800 collations. */
    private static final String REFRESH_COLLATIONS = """
            UPDATE pg_collation SET collversion = pg_collation_actual_version(oid)
            WHERE collprovider = 'i' AND collversion IS DISTINCT FROM pg_collation_actual_version(oid)""";

    /** The classes of errors that a later attempt may not meet: connection, resources, operator, system. */
    private static final Set<String> TRANSIENT = Set.of("08", "53", "57", "58");

    private record Table(String name, String owner, boolean ofSuperuser, boolean forcesPolicies, String hasLz4) {}

    /** The statements of a move or an upgrade. */
    @FunctionalInterface
    public interface Work<T> {
        T run() throws SQLException, IOException;
    }

    /** Refuses what a move would break. A branch needs no such check, because it gives those things up. Blocks. */
    public static void requireMovable(Path socket, String build, Duration limit) throws IOException {
        refusingErrors(build, () -> {
            try (Connection agent = AgentSession.open(socket, limit)) {
                refuseIfAny(
                        column(agent, PREPARED),
                        "prepared transactions would block the rebuilding of indexes (%s): end them first");
                refuseIfAny(
                        column(agent, SUBSCRIPTIONS),
                        "a move would end the database's subscriptions (%s): drop them first");
                return true;
            }
        });
    }

    /**
     * Returns what it has found. Blocks.
     *
     * @param sameIcu whether both builds are known to have the same version of ICU
     * @param rebuilds false if indexes are only listed
     * @param limit for each statement
     * @throws SealRefusedException if the database cannot run on this build
     */
    public static BuildEffects run(
            Path socket, PostgresBinaries target, String build, boolean sameIcu, boolean rebuilds, Duration limit)
            throws IOException {
        return refusingErrors(build, () -> {
            try (Connection tenant = openTenant(socket, limit)) {
                BuildChange change = new BuildChange(tenant, build);
                change.refuseExtensions(column(tenant, MISSING_EXTENSIONS));
                ColumnVersionOption.fitTo(tenant, target, build);
                // An operator may have replaced the old build since the indexes were built.
                boolean icuChanges =
                        !sameIcu || !column(tenant, OUTDATED_COLLATIONS).isEmpty();
                return change.adapt(change.findEffects(false, icuChanges), rebuilds);
            }
        });
    }

    static Connection openTenant(Path socket, Duration limit) throws SQLException {
        try (Connection agent = AgentSession.open(socket, limit)) {
            return AgentSession.open(socket, column(agent, TenantDatabase.NAME).getFirst(), "", limit);
        }
    }

    /** @throws SealRefusedException for each error of SQL that a later attempt would meet again */
    public static <T> T refusingErrors(String build, Work<T> work) throws IOException {
        try {
            return work.run();
        } catch (SQLException e) {
            if (isTransient(e)) {
                throw new IOException("a statement of the seal failed: " + e.getMessage(), e);
            }
            // The further lines can quote the tenant's data, which must not reach the journal.
            String reason = String.valueOf(e.getMessage()).lines().findFirst().orElse(String.valueOf(e.getSQLState()));
            throw new SealRefusedException("a statement fails on the build %s: %s".formatted(build, reason));
        }
    }

    /** Runs a statement that can call the tenant's functions, whose errors may quote a row that a mask should hide. */
    static void executeOverRows(Connection tenant, String sql) throws SQLException {
        try {
            execute(tenant, sql);
        } catch (SQLException e) {
            if (e.getCause() instanceof SocketTimeoutException late) {
                throw new SQLException(sql + ": " + late.getMessage(), e.getSQLState(), e);
            }
            throw StatementError.withoutValues(e, sql);
        }
    }

    static boolean isTransient(SQLException error) {
        return TRANSIENT.stream().anyMatch(Objects.requireNonNullElse(error.getSQLState(), "08")::startsWith);
    }

    void refuseExtensions(List<String> missing) throws SealRefusedException {
        refuseIfAny(missing, "the build " + build + " lacks extensions that the database uses (%s): drop them first");
    }

    BuildEffects findEffects(boolean isUpgrade, boolean icuChanges) throws SQLException {
        execute(tenant, "SET jit = off");
        return new BuildEffects(
                AgentStatements.rows(tenant, BuildEffects.query(isUpgrade, icuChanges), BuildEffects.Found::read));
    }

    /** Checks the compression, and rebuilds indexes: those that were found, and those that may use a missing method. */
    BuildEffects adapt(BuildEffects found, boolean rebuilds) throws SQLException, SealRefusedException {
        BuildEffects effects = found;
        if (!column(tenant, LACKS_LZ4).isEmpty()) {
            refuseLz4();
            effects = found.plus(AgentStatements.rows(tenant, COMPRESSIBLE_INDEXES, BuildEffects.Found::read));
        }

        execute(tenant, REFRESH_COLLATIONS);
        execute(tenant, TenantDatabase.REFRESH_COLLATION);
        if (rebuilds) {
            for (String index : effects.names(BuildEffects.Kind.REBUILT_INDEX)) {
                IndexRebuild.run(tenant, index);
            }
        }
        return effects;
    }

    private void refuseLz4() throws SQLException, SealRefusedException {
        String lacks = "the build " + build + " lacks lz4, ";
        refuseIfAny(
                column(tenant, LZ4_COLUMNS),
                lacks + "which columns use (%s): give them the compression pglz, and write their values again");
        for (Table table : compressibleTables()) {
            refuseIfAny(
                    findLz4(table).stream().map(found -> table.name()).toList(),
                    lacks + "with which values in %s are compressed: write them again with pglz");
        }
    }

    private List<Table> compressibleTables() throws SQLException {
        return AgentStatements.rows(
                tenant,
                COMPRESSIBLE_TABLES,
                row -> new Table(
                        row.getString(1), row.getString(2), row.getBoolean(3), row.getBoolean(4), row.getString(5)));
    }

    /**
     * Returns a row if the table has such a value. Planning a query can call the functions in the table's indexes, so
     * the query is a materialized view, which PostgreSQL refreshes with the rights of its owner.
     */
    private List<String> findLz4(Table table) throws SQLException {
        String query = "SELECT 1 AS found FROM ONLY %s WHERE %s LIMIT 1".formatted(table.name(), table.hasLz4());
        if (table.ofSuperuser()) {
            return column(tenant, query);
        }
        execute(tenant, "BEGIN");
        if (table.forcesPolicies()) {
            execute(tenant, "ALTER TABLE " + table.name() + " NO FORCE ROW LEVEL SECURITY");
        }
        execute(tenant, "CREATE MATERIALIZED VIEW spg99.lz4_search AS " + query + " WITH NO DATA");
        execute(tenant, "ALTER MATERIALIZED VIEW spg99.lz4_search OWNER TO " + table.owner());
        // The owner may have revoked its own right to read.
        execute(tenant, "GRANT SELECT ON " + table.name() + " TO " + table.owner());
        executeOverRows(tenant, "REFRESH MATERIALIZED VIEW spg99.lz4_search");
        List<String> found = column(tenant, "TABLE spg99.lz4_search");
        execute(tenant, "ROLLBACK");
        return found;
    }

    private static void refuseIfAny(List<String> names, String reason) throws SealRefusedException {
        if (!names.isEmpty()) {
            throw new SealRefusedException(reason.formatted(String.join(", ", names)));
        }
    }
}
