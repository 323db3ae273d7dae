package io.spg99.client.transfer.follow;

import io.spg99.client.postgres.BackgroundWork;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The moment at which the copy ends and the stream of changes begins: a replication slot with its snapshot. The slot is
 * temporary until the copy has succeeded, so a command that is killed leaves no slot that would fill the source's disk.
 *
 * <p>A source of SPG99 gets the lasting slot at once. It may sleep or change its size during the copy, which would end a
 * temporary slot, and it drops a forgotten slot by itself.
 */
final class StartingPoint implements AutoCloseable {

    /** A firewall may drop a connection that is silent for a few minutes. */
    private static final Duration PING = Duration.ofSeconds(30);

    private final Connection connection;
    private final String name;
    private final boolean temporary;
    private @Nullable BackgroundWork<Boolean> pings;

    StartingPoint(Endpoint source, SourceObjects objects, SourceKind kind) {
        this.temporary = kind == SourceKind.POSTGRESQL;
        this.connection = connect(source);
        this.name = objects.name();
    }

    static Connection connect(Endpoint source) {
        return source.connect(
                Map.of("replication", "database", "preferQueryMode", "simple", "assumeMinServerVersion", "10"));
    }

    /** Waits for the source's running transactions. The snapshot is valid until {@link #releaseSnapshot}. */
    String create() throws SQLException {
        SmallQueries.useBuiltInNames(connection);
        SmallQueries.execute(
                connection,
                "SELECT set_config(name, '0', false) FROM pg_settings WHERE name IN"
                        + " ('idle_in_transaction_session_timeout', 'idle_session_timeout', 'transaction_timeout',"
                        + " 'statement_timeout', 'lock_timeout')");
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("CREATE_REPLICATION_SLOT %s%s LOGICAL pgoutput EXPORT_SNAPSHOT"
                        .formatted(firstName(), temporary ? " TEMPORARY" : ""))) {
            row.next();
            return row.getString("snapshot_name");
        }
    }

    /** The next command on the connection ends the snapshot. */
    void releaseSnapshot() {
        if (!temporary) {
            SmallQueries.abort(connection);
            return;
        }
        pings = new BackgroundWork<>("cannot keep the replication slot", () -> {
            while (!connection.isClosed()) {
                SmallQueries.execute(connection, "SELECT 1");
                Thread.sleep(PING);
            }
            return true;
        });
    }

    /** Creates the lasting slot at the same position. */
    void keep(Connection source) throws SQLException {
        if (SmallQueries.strings(source, "SELECT slot_name FROM pg_replication_slots WHERE slot_name = ?", firstName())
                .isEmpty()) {
            throw new TransferFailure("the source has dropped the import's slot during the copy, as after a restart, so"
                    + " the changes since its beginning are no longer available");
        }
        if (temporary) {
            SmallQueries.strings(
                    source, "SELECT pg_copy_logical_replication_slot(?::name, ?::name, false)", firstName(), name);
        }
    }

    private String firstName() {
        return temporary ? name + "_copy" : name;
    }

    @Override
    public void close() throws SQLException {
        connection.abort(Runnable::run);
        if (pings != null) {
            pings.close();
        }
    }
}
