package io.spg99.compute.sql;

import io.spg99.compute.job.CronExtension;
import io.spg99.compute.role.ServerRoles;
import io.spg99.compute.slot.SlotSetup;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.statement.InterruptedSession;
import io.spg99.compute.statement.StatementFigures;
import io.spg99.compute.statement.StatementInterrupts;
import io.spg99.compute.statement.StatementWatch;
import io.spg99.snapshot.retention.WalHold;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.ForeignPasswords;
import io.spg99.storage.agent.QuietSession;
import io.spg99.storage.safekeeper.WriterAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The SQL that the agent runs in a generation's server, over its Unix socket. Every method blocks.
 *
 * @param pgdata gives the data directory of a generation
 * @param countsStatements whether servers collect statistics of executed statements
 */
public record AgentQueries(Function<GenerationSpec, Path> pgdata, boolean countsStatements) {

    private static final Logger LOG = LoggerFactory.getLogger(AgentQueries.class);

    /** The timeout of each query about statements. It is short because a stop waits for the last poll. */
    private static final Duration STATEMENTS_TIMEOUT = Duration.ofSeconds(2);

    /**
     * The result of one poll of the tenant's statements.
     *
     * @param executed  statistics since the previous poll
     * @param outcomes  for each order, the session that it has hit
     */
    public record Statements(
            List<StatementFigures> executed,
            StatementWatch.Running running,
            Map<String, Optional<InterruptedSession>> outcomes) {}

    /**
     * @param subscribed whether a subscription is enabled
     * @param version that of all logins from before the batch was read, if it is their first page
     */
    public record Logins(
            LoginReader.Batch batch, boolean subscribed, List<String> subscriptions, Optional<String> version) {}

    /**
     * Applies the managed configuration, and restores or removes the logical slots.
     *
     * @return false if a part has failed that the next start must try again
     */
    public boolean configure(GenerationSpec spec, WriterAddress writer, Optional<WalHold> hold)
            throws IOException, SQLException {
        Optional<String> failure = Optional.empty();
        boolean converted = true;
        try (Connection connection = AgentSession.open(socket(writer), AgentSession.WORK_LIMIT)) {
            // A role that was just renamed has its old attributes and settings, which only a second pass finds.
            if (ManagedConfiguration.apply(connection, spec)) {
                ManagedConfiguration.apply(connection, spec);
            }
            LibraryParameters.grant(connection, spec.libraries());
            if (spec.configured() != spec.wantedVersion()) {
                if (DatabaseCtype.isOld(connection, spec)) {
                    DatabaseCtype.renew(spec, socket(writer));
                }
                converted = UnloggedTables.convertIfDue(connection, spec, socket(writer));
                failure = configureTenantDatabase(spec, socket(writer));
                failure.ifPresent(sqlState -> LOG.warn(
                        "pg_cron cannot be updated, and the next start tries again: database={} sqlstate={}",
                        spec.databaseId(),
                        sqlState));
            }
            if (spec.logical()) {
                SlotSetup.restore(connection, spec.databaseName(), spec.roleName());
            } else {
                SlotSetup.remove(connection, spec.roleName(), hold);
            }
        }
        return converted && failure.isEmpty();
    }

    /** Returns what {@link CronExtension#update} does. */
    private static Optional<String> configureTenantDatabase(GenerationSpec spec, Path socket) throws IOException {
        // Only a prepared transaction can hold a lock before the first client.
        try (QuietSession session =
                QuietSession.open(socket, spec.databaseName(), "-c lock_timeout=2s", AgentSession.WORK_LIMIT)) {
            if (spec.isolated()) {
                ForeignPasswords.remove(session);
            }
            return CronExtension.update(session);
        }
    }

    /** Sets the distance between PostgreSQL's own checkpoints. It writes no WAL. */
    public void setMaxWalSize(WriterAddress writer, int megabytes) throws SQLException {
        try (Connection connection = AgentSession.open(socket(writer), AgentSession.ANSWER_LIMIT);
                Statement statement = connection.createStatement()) {
            statement.execute("ALTER SYSTEM SET max_wal_size = " + megabytes);
            statement.execute("SELECT pg_reload_conf()");
        }
    }

    /** A snapshot can end at the checkpoint only when two Safekeepers have it, so this also waits briefly for them. */
    public void checkpoint(WriterAddress writer) throws SQLException {
        try (Connection connection = AgentSession.open(socket(writer), AgentSession.WORK_LIMIT);
                Statement statement = connection.createStatement()) {
            statement.execute("CHECKPOINT");
            statement.execute("""
                    DO $$
                    DECLARE written pg_lsn := pg_current_wal_flush_lsn();
                    BEGIN
                        FOR attempt IN 1..100 LOOP
                            EXIT WHEN (SELECT count(*) FROM pg_stat_get_wal_senders()
                                       WHERE sync_priority > 0 AND flush_lsn >= written) >= 2;
                            PERFORM pg_sleep(0.002);
                        END LOOP;
                    END $$""");
        }
    }

    /** Continues the WAL in the next segment. */
    public void switchWalSegment(WriterAddress writer) throws SQLException {
        try (Connection connection = AgentSession.open(socket(writer), AgentSession.WORK_LIMIT);
                Statement statement = connection.createStatement()) {
            statement.execute("SELECT pg_switch_wal()");
        }
    }

    /** Runs the orders of {@link StatementInterrupts}, then reads which statements run and which were executed. */
    public Statements pollStatements(StatementWatch watch, KeptSession agent, List<String> cancel)
            throws IOException, SQLException {
        return agent.call(STATEMENTS_TIMEOUT, connection -> {
            Map<String, Optional<InterruptedSession>> outcomes = new HashMap<>();
            for (String order : cancel) {
                outcomes.put(order, StatementInterrupts.run(connection, order));
            }
            StatementWatch.Running running = watch.running(connection);
            return new Statements(countsStatements ? watch.executed(connection) : List.of(), running, outcomes);
        });
    }

    /** Reads the statistics since the previous poll before the server stops. If that fails, they are lost. */
    public List<StatementFigures> pollStatementsBeforeStop(StatementWatch watch, KeptSession agent) {
        try {
            return countsStatements ? agent.call(STATEMENTS_TIMEOUT, watch::executed) : List.of();
        } catch (IOException | SQLException e) {
            LOG.info("cannot read the final statement statistics: reason={}", e.toString());
            return List.of();
        }
    }

    /**
     * Reads the next batch of the server's logins, and starts the workers of enabled subscriptions.
     *
     * @param repair whether to first restore the access of an owner role that has locked itself out
     * @param mayRunWorkers whether the workers may start already
     */
    public Logins readLogins(
            GenerationSpec spec,
            KeptSession agent,
            ServerRoles roles,
            LoginReader.Position from,
            boolean repair,
            boolean mayRunWorkers)
            throws IOException, SQLException {
        return agent.call(AgentSession.ANSWER_LIMIT, connection -> {
            if (repair && ManagedConfiguration.apply(connection, spec)) {
                LOG.info("the owner's ability to log in was restored: database={}", spec.databaseId());
            }
            Optional<String> version = from.equals(LoginReader.Position.BEGINNING)
                    ? Optional.of(LoginReader.version(connection))
                    : Optional.empty();
            LoginReader.Batch batch = LoginReader.read(
                    connection, pgdata.apply(spec), from, () -> roles.syncChanges(connection, agent.socket()));
            return new Logins(
                    batch,
                    Subscriptions.runIfEnabled(connection, mayRunWorkers),
                    Subscriptions.attached(connection),
                    version);
        });
    }

    /** Prepares for a handoff that may come soon. */
    public FinalCommit prepareFinalCommit(GenerationSpec spec, WriterAddress writer) throws SQLException {
        return FinalCommit.open(spec, socket(writer), pgdata.apply(spec));
    }

    private static Path socket(WriterAddress writer) {
        return writer.socket().orElseThrow();
    }
}
