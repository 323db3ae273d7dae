package io.spg99.pageserver.upgrade;

import static io.spg99.storage.agent.AgentStatements.column;
import static io.spg99.storage.agent.AgentStatements.execute;

import io.spg99.base.file.ClassPathText;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.snapshot.build.UpgradeFiles;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.storage.agent.BuildEffects;
import io.spg99.storage.agent.UpgradeObstacles;
import io.spg99.storage.history.SealRefusedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * The SQL of a major upgrade, before and after pg_upgrade. All methods block.
 *
 * @param build the name of the new build
 * @param limit for each statement
 */
public record UpgradeStatements(String build, Duration limit) {

    private static final int MOST_LISTED = 100;
    private static final int MOST_OBSTACLES = 10;

    /** This class of SQLSTATE includes damaged data. */
    private static final String INTERNAL_ERRORS = "XX";

    private static final String DEPENDENT_OBJECTS = "2BP01";

    private static final String FILES = """
            SELECT pg_relation_filepath(oid) FROM pg_class LEFT JOIN pg_index ON indexrelid = oid
            WHERE pg_relation_filepath(oid) IS NOT NULL AND relpersistence <> 't' AND indisvalid IS NOT FALSE
              AND (oid >= 16384 AND relkind <> 'S' OR coalesce(indrelid, oid) = 'pg_largeobject'::regclass) =""";

    private static final String UNDO = """
            DO $$ DECLARE step text; BEGIN FOR step IN TABLE %1$s LOOP EXECUTE step; END LOOP; END $$;
            DROP TABLE %1$s""";

    /** The script grants rights to the role that runs it, so that is the owner wherever PostgreSQL allows it. */
    private static final String UPDATE_EXTENSIONS = """
            SELECT extname, format('SET ROLE %s; ALTER EXTENSION %I UPDATE; RESET ROLE',
                CASE WHEN NOT superuser OR trusted AND has_database_privilege(extowner, current_database(), 'CREATE')
                     THEN extowner::regrole::text ELSE 'NONE' END, extname)
            FROM pg_extension JOIN pg_available_extensions e ON e.name = extname AND extversion <> default_version,
                LATERAL (SELECT * FROM pg_available_extension_versions WHERE name = extname AND version = default_version) v
            ORDER BY oid""";

    /**
     * The script's grant on a wrapper records the tenant's own grants as initial ones. Dumps would then leave them out,
     * and their roles could not be dropped.
     */
    private static final String CORRECT_INITIAL_PRIVILEGES = """
            UPDATE pg_init_privs SET initprivs = ARRAY(
                SELECT item FROM unnest(initprivs) item, aclexplode(ARRAY[item]) WHERE grantor = fdwowner)
            FROM pg_foreign_data_wrapper w WHERE classoid = w.tableoid AND objoid = w.oid;
            DELETE FROM pg_shdepend WHERE deptype = 'i' AND classid = 'pg_foreign_data_wrapper'::regclass AND refobjid NOT IN (
                SELECT grantee FROM pg_init_privs, aclexplode(initprivs) WHERE classoid = classid AND objoid = objid)""";

    /** The library spg99_upgrade has hidden these constraints. */
    private static final String SHOW_DOMAIN_CHECKS = "UPDATE pg_constraint SET contype = 'c' WHERE contype = 'h'";

    /**
     * pg_upgrade keeps all statistics but the extended ones. A parent without rows has statistics only if somebody has
     * analyzed it, and gets a small sample, because clients wait for each block. This server cannot reach a foreign
     * partition.
     */
    private static final String ANALYSES = """
            WITH RECURSIVE remote (relation) AS (
                SELECT ftrelid FROM pg_foreign_table UNION SELECT inhparent FROM remote JOIN pg_inherits ON inhrelid = relation)
            SELECT format('SET LOCAL default_statistics_target = %s; ANALYZE ONLY %s',
                          CASE WHEN extended OR has_rows THEN 100 ELSE 10 END, oid::regclass)
            FROM pg_class c, LATERAL (
                SELECT EXISTS (SELECT FROM pg_statistic_ext WHERE stxrelid = c.oid), pg_relation_size(c.oid) > 0
            ) AS facts (extended, has_rows)
            WHERE oid >= 16384 AND relkind IN ('r', 'm', 'p') AND oid NOT IN (TABLE remote)
              AND (extended OR NOT EXISTS (SELECT FROM pg_statistic WHERE starelid = c.oid) AND (has_rows OR relhassubclass))""";

    /** What {@link #prepare} has found on the old version. */
    public record Prepared(UpgradeFiles.Relations relations, BuildEffects effects) {}

    private record Update(String extension, String sql) {}

    /** Runs on the old version. Afterwards only pg_upgrade can use the data directory. */
    public Prepared prepare(Path socket, PostgresBinaries target, boolean icuChanges) throws SQLException, IOException {
        try (Connection agent = AgentSession.open(socket, limit);
                Connection tenant = BuildChange.openTenant(socket, limit)) {
            refuseObstacles(tenant, target);
            ColumnVersionOption.fitTo(tenant, target, build);
            BuildEffects effects = new BuildChange(tenant, build).findEffects(true, icuChanges);
            execute(tenant, script("before-in-tenant.sql"));
            UpgradeFiles.Relations relations = new UpgradeFiles.Relations(
                    Integer.parseInt(
                            column(agent, "SELECT min(oid) FROM pg_database").getFirst()),
                    Set.copyOf(column(tenant, FILES + " false")),
                    Set.copyOf(column(tenant, FILES + " true")));
            execute(agent, script("before-in-agent.sql"));
            return new Prepared(relations, effects);
        }
    }

    private void refuseObstacles(Connection tenant, PostgresBinaries target) throws SQLException, IOException {
        new BuildChange(tenant, build)
                .refuseExtensions(
                        column(tenant, "SELECT extname FROM pg_extension WHERE extname <> 'spg99' ORDER BY 1").stream()
                                .filter(name ->
                                        !Files.exists(target.extensions().resolve(name + ".control")))
                                .toList());
        List<String> obstacles = column(tenant, UpgradeObstacles.QUERY);
        if (!obstacles.isEmpty()) {
            throw new SealRefusedException(
                    obstacles.stream().limit(MOST_OBSTACLES).collect(Collectors.joining("; ")));
        }
    }

    /** Runs on the new version, and adds to what the old one has found. */
    public BuildEffects finish(Path socket, BuildEffects found, boolean rebuilds) throws SQLException, IOException {
        try (Connection agent = AgentSession.open(socket, "template1", "", limit);
                // This session begins before the tenant's defaults are back.
                Connection tenant = AgentSession.open(socket, AgentSession.UNNAMED_DATABASE, "", limit)) {
            execute(agent, UNDO.formatted("public.upgrade_undo"));
            execute(tenant, UNDO.formatted("spg99.upgrade_undo"));
            List<BuildEffects.Found> notUpdated = updateExtensions(tenant);
            execute(tenant, CORRECT_INITIAL_PRIVILEGES);
            execute(tenant, SHOW_DOMAIN_CHECKS);

            BuildEffects effects = new BuildChange(tenant, build).adapt(found.plus(notUpdated), rebuilds);
            if (rebuilds) {
                for (String analysis : column(tenant, ANALYSES)) {
                    analyze(tenant, analysis);
                }
            }
            return effects;
        }
    }

    /** Returns the indexes that a user may have to rebuild. */
    public static List<String> affectedIndexes(BuildEffects effects) {
        Set<String> rebuilt = Set.copyOf(effects.names(BuildEffects.Kind.REBUILT_INDEX));
        return effects.names(BuildEffects.Kind.AFFECTED_INDEX).stream()
                .filter(index -> !rebuilt.contains(index))
                .limit(MOST_LISTED)
                .toList();
    }

    /** Returns those that keep their version. pg_upgrade updates none, and has found all their functions in this build. */
    private static List<BuildEffects.Found> updateExtensions(Connection tenant) throws SQLException {
        List<BuildEffects.Found> kept = new ArrayList<>();
        for (Update update : AgentStatements.rows(
                tenant, UPDATE_EXTENSIONS, row -> new Update(row.getString(1), row.getString(2)))) {
            try {
                execute(tenant, update.sql());
            } catch (SQLException e) {
                throwIfSerious(e);
                kept.add(new BuildEffects.Found(BuildEffects.Kind.EXTENSION, update.extension(), 0, cause(e)));
            }
        }
        return kept;
    }

    /** Only the detail of one error is known to quote no row. Its first line names a dependent object. */
    private static String cause(SQLException error) {
        ServerErrorMessage sent = error instanceof PSQLException reported ? reported.getServerErrorMessage() : null;
        String detail = sent != null && DEPENDENT_OBJECTS.equals(sent.getSQLState()) ? sent.getDetail() : null;
        return detail == null ? "SQLSTATE " + error.getSQLState() : detail.split("\n", 2)[0];
    }

    /** Like an index build, this evaluates expressions with the rights of the table's owner. */
    private static void analyze(Connection tenant, String analysis) throws SQLException {
        try {
            BuildChange.executeOverRows(tenant, analysis);
        } catch (SQLException e) {
            // A table can lack statistics because such an expression has always failed, for example without its search
            // path.
            throwIfSerious(e);
        }
    }

    private static void throwIfSerious(SQLException error) throws SQLException {
        if (BuildChange.isTransient(error)
                || String.valueOf(error.getSQLState()).startsWith(INTERNAL_ERRORS)) {
            throw error;
        }
    }

    private static String script(String name) {
        return ClassPathText.read(UpgradeStatements.class, name);
    }
}
