package io.spg99.compute.sql;

import io.spg99.base.file.ClassPathText;
import io.spg99.compute.image.BaseImages;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.storage.agent.QuietSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the VACUUM and ANALYZE commands that autovacuum would run. Autovacuum first looks at a database about half a
 * minute after the start, so it never reaches one that is only awake for seconds.
 */
public final class OverdueMaintenance {

    private static final Logger LOG = LoggerFactory.getLogger(OverdueMaintenance.class);

    /** A server that does not answer a query of the catalog in this time is stopped without maintenance. */
    private static final Duration QUERY_LIMIT = Duration.ofSeconds(10);

    /** How long maintenance may keep an idle database awake. The rest waits for the next sleep. */
    public static final Duration LIMIT = Duration.ofMinutes(30);

    static final String OPTIONS = String.join(
            " ",
            // The backend ends, and releases its locks, this soon after the agent has closed the connection.
            "-c client_connection_check_interval=10",
            "-c client_min_messages=error",
            "-c jit=off",
            "-c stats_fetch_consistency=none",
            // No client is there, so the work need not be throttled.
            "-c vacuum_cost_delay=0",
            // An autovacuum worker gives way to a session that has waited for this long.
            "-c deadlock_timeout=100",
            "-c lock_timeout=1000");

    /**
     * The ages at which a table is frozen, and whether the two databases have reached them. They stay well below the
     * ages at which PostgreSQL forces a vacuum on the clients. The floor prevents a freeze before every sleep.
     */
    private static final String AGES = """
            SELECT xids, multixacts, bool_or(old AND datname = current_database()),
                bool_or(old AND datname <> current_database())
            FROM least(greatest(current_setting('vacuum_freeze_table_age')::bigint, 10000),
                    current_setting('autovacuum_freeze_max_age')::bigint * 3 / 4) xids,
                least(greatest(current_setting('vacuum_multixact_freeze_table_age')::bigint, 10000),
                    current_setting('autovacuum_multixact_freeze_max_age')::bigint * 3 / 4) multixacts,
                LATERAL (SELECT datname, age(datfrozenxid) > xids OR mxid_age(datminmxid) > multixacts AS old
                    FROM pg_database) databases
            GROUP BY xids, multixacts""";

    private static final String OVERDUE = ClassPathText.read(OverdueMaintenance.class, "overdue.sql");

    /** A worker is throttled, and one that prevents wraparound never gives way. Its table is among the overdue ones. */
    private static final String CANCEL_AUTOVACUUM = """
            SELECT pg_cancel_backend(pid) FROM pg_stat_activity
            WHERE backend_type = 'autovacuum worker' AND datname = current_database()""";

    /** A TOAST table is listed by itself. Updating the database's statistics would scan pg_class for every table. */
    private static final String ONE_TABLE = "PROCESS_TOAST false, SKIP_DATABASE_STATS, PARALLEL 0";

    private record Plan(List<String> commands, boolean agentDatabaseIsOld) {}

    private OverdueMaintenance() {}

    /**
     * Blocks until the work is done, and returns false if there was none. An interrupt ends it within some milliseconds.
     *
     * @param tenant a session in the tenant's database, with {@link #OPTIONS}
     * @param maintained an earlier state that needed no maintenance, if the server has all counts of changed rows since
     */
    static boolean run(GenerationSpec spec, KeptSession tenant, Optional<Settled> maintained)
            throws IOException, SQLException {
        Path socket = tenant.socket();
        Plan plan = tenant.call(QUERY_LIMIT, connection -> plan(connection, maintained));
        if (plan.agentDatabaseIsOld()) {
            // The server's limit of transaction IDs is that of its oldest database.
            execute(spec, socket, BaseImages.AGENT_DATABASE, List.of("VACUUM (FREEZE)"));
        }
        if (!plan.commands().isEmpty()) {
            List<String> commands = new ArrayList<>(plan.commands());
            commands.addFirst(CANCEL_AUTOVACUUM);
            execute(spec, socket, spec.databaseName(), commands);
            LOG.info(
                    "overdue maintenance is done: database={} commands={}",
                    spec.databaseId(),
                    plan.commands().size());
        }
        return plan.agentDatabaseIsOld() || !plan.commands().isEmpty();
    }

    private static Plan plan(Connection connection, Optional<Settled> maintained) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet ages = statement.executeQuery(AGES);
                PreparedStatement overdue = connection.prepareStatement(OVERDUE)) {
            ages.next();
            // The query compares with both ages twice.
            for (int first : List.of(1, 4)) {
                overdue.setLong(first, ages.getLong(1));
                overdue.setLong(first + 1, ages.getLong(2));
            }
            overdue.setString(
                    3, maintained.map(state -> Long.toString(state.nextXid())).orElse(null));
            try (ResultSet tables = overdue.executeQuery()) {
                return new Plan(commands(tables, ages.getBoolean(3)), ages.getBoolean(4));
            }
        }
    }

    private static List<String> commands(ResultSet tables, boolean databaseIsOld) throws SQLException {
        List<String> commands = new ArrayList<>();
        List<String> afterFreezing = new ArrayList<>();
        while (tables.next()) {
            String table = tables.getString(1);
            if (tables.getBoolean(2)) {
                // This form skips the indexes and the pages that are frozen already. So a run that is interrupted
                // leaves less to do for the next one.
                commands.add("VACUUM (FREEZE, INDEX_CLEANUP OFF, " + ONE_TABLE + ") " + table);
            }
            if (tables.getBoolean(3)) {
                afterFreezing.add("VACUUM (" + ONE_TABLE + ") " + table);
            }
            if (tables.getBoolean(4)) {
                afterFreezing.add("ANALYZE " + table);
            }
        }
        if (databaseIsOld) {
            commands.add("VACUUM (ONLY_DATABASE_STATS)");
        }
        commands.addAll(afterFreezing);
        return commands;
    }

    /** A command that fails does not keep the other tables from being processed. */
    private static void execute(GenerationSpec spec, Path socket, String database, List<String> commands)
            throws IOException {
        int failed = 0;
        try (QuietSession session = QuietSession.open(socket, database, OPTIONS, LIMIT)) {
            for (String command : commands) {
                failed += session.execute(command) ? 0 : 1;
            }
        }
        if (failed > 0) {
            LOG.info("maintenance commands have failed: database={} failed={}", spec.databaseId(), failed);
        }
    }
}
