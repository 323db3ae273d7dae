package io.spg99.pageserver.upgrade;

import static io.spg99.base.text.Quoting.literal;
import static io.spg99.storage.agent.AgentStatements.column;
import static io.spg99.storage.agent.AgentStatements.execute;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Rebuilds a tenant's index in a seal. PostgreSQL evaluates its expressions with the rights of the table's owner, but
 * with only {@code pg_catalog} in the search path. An index can therefore accept rows although it cannot be rebuilt. Its
 * functions then get the owner's path for the time of the rebuild.
 */
final class IndexRebuild {

    /** This class of SQLSTATE includes all names that PostgreSQL cannot find. */
    private static final String UNKNOWN_NAME = "42";

    private IndexRebuild() {}

    /** Blocks. After an error the session must be closed, because its transaction may be open. */
    static void run(Connection tenant, String index) throws SQLException {
        String reindex = "REINDEX INDEX " + index;
        try {
            BuildChange.executeOverRows(tenant, reindex);
        } catch (SQLException e) {
            List<String> path = lacksName(e) ? column(tenant, findPath(index)) : List.of();
            if (path.isEmpty()) {
                throw e;
            }
            runWithPath(tenant, reindex, lendPath(path.getFirst(), index));
        }
    }

    private static void runWithPath(Connection tenant, String reindex, String lendPath) throws SQLException {
        execute(tenant, "BEGIN");
        List<String> functions = column(tenant, lendPath);
        try {
            BuildChange.executeOverRows(tenant, reindex);
        } catch (SQLException e) {
            throw lacksName(e)
                    ? new SQLException(
                            e.getMessage() + "; if its function needs a search_path, set that with ALTER FUNCTION",
                            e.getSQLState(),
                            e)
                    : e;
        }
        execute(tenant, removePath(functions));
        execute(tenant, "COMMIT");
    }

    /** The table's schema stands for the path that a client sets itself. A tenant must not choose a superuser's path. */
    private static String findPath(String index) {
        return """
                SELECT format('search_path=%%s, %%s', coalesce((
                    SELECT string_agg(substr(setting, length('search_path=') + 1), ', ' ORDER BY setrole DESC, setdatabase DESC)
                    FROM pg_db_role_setting, unnest(setconfig) setting
                    WHERE starts_with(setting, 'search_path=') AND setrole IN (0, relowner)
                      AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
                ), '"$user", public'), relnamespace::regnamespace)
                FROM pg_class c JOIN pg_roles r ON r.oid = relowner WHERE c.oid = %s::regclass AND NOT rolsuper""".formatted(literal(index));
    }

    /**
     * The index's own functions get the path, and those that they call inherit it as usual. A superuser's function gets
     * none, because another one may call it with a superuser's rights.
     */
    private static String lendPath(String path, String index) {
        return """
                UPDATE pg_proc SET proconfig = array_append(proconfig, %s)
                WHERE oid IN (SELECT call[1]::oid
                              FROM pg_index, regexp_matches(concat(indexprs::text, indpred::text), 'funcid (\\d+)', 'g') AS call
                              WHERE indexrelid = %s::regclass)
                  AND proowner NOT IN (SELECT oid FROM pg_roles WHERE rolsuper)
                  AND NOT EXISTS (SELECT FROM unnest(proconfig) setting WHERE starts_with(setting, 'search_path='))
                RETURNING oid""".formatted(literal(path), literal(index));
    }

    private static String removePath(List<String> functions) {
        return "UPDATE pg_proc SET proconfig = nullif(trim_array(proconfig, 1), '{}') WHERE oid = ANY ('{%s}')"
                .formatted(String.join(",", functions));
    }

    private static boolean lacksName(SQLException error) {
        return String.valueOf(error.getSQLState()).startsWith(UNKNOWN_NAME);
    }
}
