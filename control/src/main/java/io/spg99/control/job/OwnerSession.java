package io.spg99.control.job;

import io.spg99.catalog.sql.Queries;
import io.spg99.settings.OwnerRights;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;
import org.postgresql.ds.PGSimpleDataSource;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** A job's connection to one database. */
public final class OwnerSession implements AutoCloseable {

    public interface Row<T> {
        T read(ResultSet row) throws SQLException;
    }

    /** A role that owns the database can store other values, which would change what a statement means. */
    private static final String OWN_SETTINGS = "SET search_path = pg_catalog, pg_temp;"
            + " SET standard_conforming_strings = on; SET session_replication_role = replica";

    private final Connection connection;

    private OwnerSession(Connection connection) {
        this.connection = connection;
    }

    /** The session finds only built-in objects without their schema, and fires no ordinary event triggers. */
    public static OwnerSession open(GatewayTunnel tunnel, String database) throws SQLException {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setServerNames(new String[] {GatewayTunnel.HOST});
        source.setPortNumbers(new int[] {tunnel.port()});
        source.setDatabaseName(database);
        source.setSslMode("disable");
        // Otherwise the driver would replace the tunnel's application_name after the login.
        source.setAssumeMinServerVersion("17");
        source.setMaxResultBuffer("16M");
        OwnerSession session = new OwnerSession(source.getConnection(tunnel.user(), tunnel.password()));
        try {
            session.execute(OWN_SETTINGS);
            return session;
        } catch (SQLException e) {
            session.close();
            throw e;
        }
    }

    /** Lets the owner read every table. This changes role memberships, so it is only for a temporary branch. */
    public void takeAllRights() throws SQLException {
        OwnerRights.takeAll(connection, true);
    }

    public void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            statement.execute(sql);
        }
    }

    public <T> List<T> list(String sql, Row<T> reader, Object... parameters) throws SQLException {
        return Queries.query(connection, sql, reader::read, parameters);
    }

    /** Returns the first column of every row. */
    public List<String> texts(String sql, Object... parameters) throws SQLException {
        return list(sql, row -> row.getString(1), parameters);
    }

    public boolean hasRows(String sql, Object... parameters) throws SQLException {
        return Queries.exists(connection, sql, parameters);
    }

    public CopyIn copyIn(String sql) throws SQLException {
        return connection.unwrap(PGConnection.class).getCopyAPI().copyIn(sql);
    }

    /** Returns the server's message without its detail and context, which can show rows. */
    public static String reason(SQLException failure) {
        ServerErrorMessage sent = failure instanceof PSQLException known ? known.getServerErrorMessage() : null;
        return String.valueOf(sent == null ? failure.getMessage() : sent.getMessage());
    }

    /** Rolls back an open transaction. */
    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
