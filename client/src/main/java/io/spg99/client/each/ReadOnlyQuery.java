package io.spg99.client.each;

import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import org.postgresql.PGConnection;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.PGStream;
import org.postgresql.core.QueryExecutorBase;

/**
 * One query in a session that no statement can make writable. The driver only logs in: it would keep a whole batch of
 * rows in memory, and nothing limits the width of a row.
 */
public final class ReadOnlyQuery implements AutoCloseable {

    private static final String READ_ONLY = "spg99.read_only";

    public enum Kind {
        NUMBER,
        BOOLEAN,
        JSON,
        TEXT
    }

    public record Column(String name, Kind kind) {}

    private final Connection connection;
    private final ResultSpool spool = new ResultSpool();
    private final QueryRows rows;

    private ReadOnlyQuery(Connection connection, String sql, Duration limit) throws SQLException, IOException {
        this.connection = connection;
        if (!"on".equals(connection.unwrap(PGConnection.class).getParameterStatus(READ_ONLY))) {
            throw new SQLException("the database cannot enforce a read-only session, so the query was not run");
        }
        // The database may have stored a number of digits that rounds floats.
        SmallQueries.execute(connection, "SET TimeZone = 'UTC'; SET extra_float_digits = 3");
        if (!limit.isZero()) {
            SmallQueries.execute(
                    connection, "SET statement_timeout = " + Math.min(limit.toMillis(), Integer.MAX_VALUE));
        }
        // The transaction is never committed.
        SmallQueries.execute(connection, "BEGIN");
        PGStream server = streamOf(connection);
        // Parse, Bind, Describe and Execute for the unnamed statement, without parameters and with text results.
        send(server, 'P', "\0" + sql + "\0\0\0");
        send(server, 'B', "\0".repeat(8));
        send(server, 'D', "P\0");
        send(server, 'E', "\0".repeat(5));
        // The statistics of statements count a query only when its portal is closed.
        send(server, 'C', "P\0");
        send(server, 'S', "");
        server.flush();
        this.rows = new QueryRows(answerOf(server), this::endSession);
    }

    /**
     * @param limit after which the server cancels the query; zero keeps the database's own limit
     * @throws TransferFailure with the server's message
     */
    public static ReadOnlyQuery run(Endpoint database, String sql, Duration limit) {
        Connection connection = database.with("application_name", "spg99 each")
                .with("options", "-c " + READ_ONLY + "=on")
                .connect(Map.of());
        ReadOnlyQuery query = null;
        try {
            query = new ReadOnlyQuery(connection, sql, limit);
            return query;
        } catch (SQLException e) {
            throw new TransferFailure(TransferFailure.reason(e));
        } catch (IOException e) {
            throw QueryRows.lost(e);
        } finally {
            if (query == null) {
                close(connection);
            }
        }
    }

    /** The driver has no public way to its connection after the login. */
    private static PGStream streamOf(Connection connection) throws SQLException {
        try {
            Field field = QueryExecutorBase.class.getDeclaredField("pgStream");
            field.setAccessible(true);
            return (PGStream) field.get(connection.unwrap(BaseConnection.class).getQueryExecutor());
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("this version of PgJDBC has no field pgStream", e);
        }
    }

    private static void send(PGStream server, char type, String body) throws IOException {
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        server.sendChar(type);
        server.sendInteger4(Integer.BYTES + bytes.length);
        server.send(bytes);
    }

    /** A read waits for all the bytes that it asks for. */
    private static InputStream answerOf(PGStream server) {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                return server.receiveChar();
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                server.receive(bytes, offset, length);
                return length;
            }
        };
    }

    public QueryRows rows() {
        return rows;
    }

    /**
     * Reads the whole result now, and ends the session.
     *
     * @param directory gets a file without a name, unless the result is short
     * @param check runs often, and throws if the result is no longer wanted
     */
    public void spool(Path directory, Runnable check) {
        rows.moveTo(spool, directory, check);
    }

    private void endSession() {
        close(connection);
    }

    @Override
    public void close() {
        endSession();
        spool.close();
    }

    private static void close(Connection connection) {
        try {
            connection.close();
        } catch (SQLException e) {
            // The session has changed nothing.
        }
    }
}
