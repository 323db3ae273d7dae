package io.spg99.compute.testing;

import static io.spg99.testrules.WaitLimits.HANG_MILLIS;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.storage.safekeeper.WriterAddress;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.Properties;
import org.postgresql.Driver;

/** SQL clients. */
public final class TestClients {

    private TestClients() {}

    static Properties tls(TlsIdentity identity) {
        Properties properties = new Properties();
        properties.setProperty("sslmode", "verify-ca");
        properties.setProperty("sslrootcert", identity.ca().toString());
        properties.setProperty("sslcert", identity.certificate().toString());
        properties.setProperty("sslkey", identity.keyDer().toString());
        properties.setProperty("loginTimeout", String.valueOf(HANG_SECONDS));
        properties.setProperty("sslResponseTimeout", String.valueOf(HANG_MILLIS));
        return properties;
    }

    /** Connects as the Gateway does: with its certificate, as the tenant's role. */
    public static Connection connect(WriterAddress writer, TlsIdentity identity, String database, String role)
            throws SQLException {
        return connect(writer, identity, database, role, "");
    }

    /** @param options the startup parameter of that name */
    public static Connection connect(
            WriterAddress writer, TlsIdentity identity, String database, String role, String options)
            throws SQLException {
        Properties properties = tls(identity);
        properties.setProperty("options", options);
        return connect(writer, properties, database, role);
    }

    /** The same, for logical replication. */
    public static Connection connectConsumer(WriterAddress writer, TlsIdentity identity, String database, String role)
            throws SQLException {
        Properties properties = tls(identity);
        properties.setProperty("replication", "database");
        properties.setProperty("preferQueryMode", "simple");
        properties.setProperty("assumeMinServerVersion", "17");
        return connect(writer, properties, database, role);
    }

    private static Connection connect(WriterAddress writer, Properties properties, String database, String role)
            throws SQLException {
        properties.setProperty("user", role);
        String name = java.net.URLEncoder.encode(database, java.nio.charset.StandardCharsets.UTF_8);
        return Objects.requireNonNull(new Driver()
                .connect("jdbc:postgresql://" + writer.host() + ":" + writer.port() + "/" + name, properties));
    }

    /** Runs one statement. */
    public static void run(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** First column of the first row, as text. */
    public static String ask(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            rows.next();
            return String.valueOf(rows.getString(1));
        }
    }
}
