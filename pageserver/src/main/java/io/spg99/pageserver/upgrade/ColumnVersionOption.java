package io.spg99.pageserver.upgrade;

import static io.spg99.storage.agent.AgentStatements.column;
import static io.spg99.storage.agent.AgentStatements.execute;

import io.spg99.postgres.MinorVersions;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.storage.history.SealRefusedException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Prepares a database for a build that does not know the column option {@code pg_attver}.
 *
 * <p>Each stored composite value has the version of its type's columns, and a build that knows the option reads only
 * values whose version matches. An older build writes values without a version. A database that had both kinds would
 * work until that build is updated, and one kind would then be unreadable.
 */
final class ColumnVersionOption {

    private static final String COLUMNS_WITH_VERSIONED_VALUES = """
            WITH RECURSIVE versioned (type) AS (
                SELECT reltype FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
                WHERE reltype <> 0 AND attoptions::text ~ 'pg_attver='
                UNION
                SELECT container FROM versioned JOIN (
                    SELECT oid, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END FROM pg_type
                    UNION ALL SELECT unnest(ARRAY[rngtypid, rngmultitypid]), rngsubtype FROM pg_range
                    UNION ALL SELECT reltype, atttypid FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
                        WHERE reltype <> 0 AND attnum > 0
                ) AS types (container, part) ON part = type)
            SELECT format('%s.%I', attrelid::regclass, attname) FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
                LEFT JOIN pg_index ON indexrelid = c.oid
            WHERE relkind IN ('r', 'm', 'i') AND relpersistence <> 't' AND atttypid IN (TABLE versioned)
              AND pg_relation_size(coalesce(indrelid, c.oid)) > 0
            ORDER BY attrelid, attnum LIMIT 3""";

    /** The older build would refuse to change the other options of such a column. */
    private static final String REMOVE = """
            UPDATE pg_attribute SET attoptions = (SELECT array_agg(o) FROM unnest(attoptions) o WHERE o !~ '^pg_attver=')
            WHERE attoptions::text ~ 'pg_attver='""";

    private ColumnVersionOption() {}

    /**
     * Removes the versions, unless the target needs them. Blocks.
     *
     * @param build the target's name
     * @throws SealRefusedException if stored values depend on them
     */
    static void fitTo(Connection tenant, PostgresBinaries target, String build)
            throws SQLException, SealRefusedException {
        if (MinorVersions.hasColumnVersions(target)) {
            return;
        }
        execute(tenant, "SET jit = off");
        List<String> columns = column(tenant, COLUMNS_WITH_VERSIONED_VALUES);
        if (!columns.isEmpty()) {
            throw new SealRefusedException(
                    ("the build %s is PostgreSQL %s, whose next update would make the composite values in columns (%s)"
                                    + " unreadable: use a build of %s or newer, or give these columns another type")
                            .formatted(
                                    build,
                                    target.version(),
                                    String.join(", ", columns),
                                    MinorVersions.firstWithColumnVersions(target.major())));
        }
        execute(tenant, REMOVE);
    }
}
