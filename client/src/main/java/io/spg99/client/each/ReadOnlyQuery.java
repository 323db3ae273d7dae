package io.spg99.client.each;

import io.spg99.client.transfer.Endpoint;
import io.spg99.client.transfer.Sql;
import io.spg99.client.transfer.TransferFailure;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.postgresql.PGConnection;
import org.postgresql.core.Oid;
import org.postgresql.jdbc.PgResultSet;

/** One query in a session that no statement can make writable. Its rows are fetched in batches. */
public final class ReadOnlyQuery implements AutoCloseable {

    private static final int BATCH_ROWS = 200;

    private static final String READ_ONLY = "spg99.read_only";

    public enum Kind {
        NUMBER,
        BOOLEAN,
        JSON,
        TEXT
    }

    public record Column(String name, Kind kind) {}

    private final Connection connection;
    private final ResultSet rows;
    private final List<Column> columns = new ArrayList<>();
    private boolean ended;

    private ReadOnlyQuery(Connection connection, String sql) throws SQLException {
        this.connection = connection;
        if (!"on".equals(connection.unwrap(PGConnection.class).getParameterStatus(READ_ONLY))) {
            throw new SQLException("the database cannot enforce a read-only session, so the query was not run");
        }
        Sql.execute(connection, "SET TimeZone = 'UTC'");
        // The driver fetches in batches only inside a transaction.
        connection.setAutoCommit(false);
        Statement statement = connection.createStatement();
        statement.setEscapeProcessing(false);
        statement.setFetchSize(BATCH_ROWS);
        if (!statement.execute(sql)) {
            throw notOneQuery();
        }
        this.rows = statement.getResultSet();
        // A comment after the last semicolon is a further statement, without rows.
        do {
            if (statement.getMoreResults(Statement.KEEP_CURRENT_RESULT)) {
                throw notOneQuery();
            }
        } while (statement.getUpdateCount() >= 0);
        PgResultSet typed = rows.unwrap(PgResultSet.class);
        ResultSetMetaData described = rows.getMetaData();
        for (int i = 1; i <= described.getColumnCount(); i++) {
            columns.add(new Column(described.getColumnLabel(i), kind(typed.getColumnOID(i))));
        }
    }

    /** @throws TransferFailure with the server's message */
    public static ReadOnlyQuery run(Endpoint database, String sql) {
        Connection connection = database.with("application_name", "spg99 each")
                .with("options", "-c " + READ_ONLY + "=on")
                .connect(Map.of());
        try {
            return new ReadOnlyQuery(connection, sql);
        } catch (SQLException e) {
            close(connection);
            throw new TransferFailure(TransferFailure.reason(e));
        }
    }

    private static SQLException notOneQuery() {
        return new SQLException("--sql takes one statement that returns rows");
    }

    /** The driver would query the catalogs for the name of a type. */
    private static Kind kind(int type) {
        return switch (type) {
            case Oid.INT2, Oid.INT4, Oid.INT8, Oid.OID, Oid.FLOAT4, Oid.FLOAT8, Oid.NUMERIC -> Kind.NUMBER;
            case Oid.BOOL -> Kind.BOOLEAN;
            case Oid.JSON, Oid.JSONB -> Kind.JSON;
            default -> Kind.TEXT;
        };
    }

    public List<Column> columns() {
        return columns;
    }

    /** Returns the next rows in PostgreSQL's text form, or none at the end. The session ends with the last row. */
    public List<List<Optional<String>>> next() {
        List<List<Optional<String>>> batch = new ArrayList<>();
        try {
            while (!ended && batch.size() < BATCH_ROWS) {
                if (rows.next()) {
                    batch.add(row());
                } else {
                    close();
                }
            }
            return batch;
        } catch (SQLException e) {
            throw new TransferFailure(TransferFailure.reason(e));
        }
    }

    private List<Optional<String>> row() throws SQLException {
        List<Optional<String>> values = new ArrayList<>();
        for (int i = 1; i <= columns.size(); i++) {
            values.add(Optional.ofNullable(rows.getString(i)));
        }
        return values;
    }

    @Override
    public void close() {
        ended = true;
        close(connection);
    }

    private static void close(Connection connection) {
        try {
            connection.close();
        } catch (SQLException e) {
            // The session has changed nothing.
        }
    }
}
