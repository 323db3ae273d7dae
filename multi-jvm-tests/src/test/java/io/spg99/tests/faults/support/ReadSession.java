package io.spg99.tests.faults.support;

import static io.spg99.testrules.WaitLimits.HANG;

import io.spg99.storage.agent.AgentSession;
import io.spg99.testrules.WaitLimits;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** A client's connection to the read address of a {@link FaultDatabase}. */
public final class ReadSession implements AutoCloseable {

    /**
     * One run of a replica's server.
     *
     * @param generation the generation for which it was started
     */
    public record Server(Path directory, Path socket, long generation) {

        /** Connects as superuser, without the Gateway. */
        public Connection connect(String database) throws SQLException {
            return AgentSession.open(socket, database, "-c lock_timeout=5s -c search_path=public", HANG);
        }
    }

    private static final String SERVER = """
            SELECT current_setting('data_directory'),
                   trim(current_setting('unix_socket_directories'), '"') || '/.s.PGSQL.' || current_setting('port'),
                   (spg99.agent_status() ->> 'generation')::bigint
             WHERE pg_is_in_recovery()""";

    private final Connection connection;

    public ReadSession(FaultDatabase database) throws SQLException {
        String url = database.platform().dev().jdbcUrl(database.name() + ".read");
        connection = DriverManager.getConnection(url, database.user(), database.password());
    }

    public void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    public long number(String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getLong(1);
        }
    }

    /** Repeats an SQL condition until it holds. */
    public void await(String condition) {
        eventually(condition).until(() -> number("SELECT (" + condition + ")::int") == 1);
    }

    /** Waits until a replica answers. The writer answers first if a start is slow. */
    public Server awaitReplica(Predicate<Server> wanted) {
        return eventually("a replica")
                .until(this::server, found -> found.filter(wanted).isPresent())
                .orElseThrow();
    }

    /** Begins a transaction on a replica. */
    public Server begin(String isolation) {
        return eventually("a transaction on a replica")
                .until(
                        () -> {
                            execute("ROLLBACK");
                            execute("BEGIN ISOLATION LEVEL " + isolation);
                            return server();
                        },
                        Optional::isPresent)
                .orElseThrow();
    }

    private Optional<Server> server() throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(SERVER)) {
            return row.next()
                    ? Optional.of(new Server(Path.of(row.getString(1)), Path.of(row.getString(2)), row.getLong(3)))
                    : Optional.empty();
        }
    }

    public static ConditionFactory eventually(String what) {
        return Awaitility.await(what)
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(50));
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
