package io.spg99.benchmarks.workload;

import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Properties;
import org.postgresql.PGConnection;
import org.postgresql.replication.PGReplicationConnection;
import org.postgresql.replication.PGReplicationStream;

/** Measures how long a consumer of pgoutput takes to catch up with a backlog of inserts. */
public final class DecodingRate {

    private static final int ROWS_PER_TRANSACTION = 500;
    private static final byte INSERT = 'I';

    private final String url;
    private final int inserts;
    private final Properties login = new Properties();

    public DecodingRate(String url, String user, String password, int inserts) {
        this.inserts = inserts;
        this.url = url;
        login.setProperty("user", user);
        login.setProperty("password", password);
        login.setProperty("socketTimeout", String.valueOf(MeasuredDatabase.LIMIT.toSeconds()));
    }

    /** Creates a table with a publication and a slot of the same name, and fills the table. */
    public void writeBacklog(String name) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url, login);
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE %s (id bigint, body text)".formatted(name));
            statement.execute("CREATE PUBLICATION %1$s FOR TABLE %1$s".formatted(name));
            statement.execute("SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(name));
            for (int row = 0; row < inserts; row += ROWS_PER_TRANSACTION) {
                statement.execute("INSERT INTO %s SELECT g, repeat(md5(g::text), 3) FROM generate_series(%d, %d) g"
                        .formatted(name, row + 1, Math.min(inserts, row + ROWS_PER_TRANSACTION)));
            }
        }
    }

    /** Reads the whole backlog, and drops the slot. */
    public Duration consume(String name) throws SQLException {
        Properties consumer = new Properties(login);
        consumer.setProperty("replication", "database");
        consumer.setProperty("assumeMinServerVersion", "17");
        consumer.setProperty("preferQueryMode", "simple");
        try (Connection connection = DriverManager.getConnection(url, consumer)) {
            PGReplicationConnection replication =
                    connection.unwrap(PGConnection.class).getReplicationAPI();
            long begin = System.nanoTime();
            Duration taken;
            try (PGReplicationStream stream = replication
                    .replicationStream()
                    .logical()
                    .withSlotName(name)
                    .withSlotOption("proto_version", 1)
                    .withSlotOption("publication_names", name)
                    .start()) {
                awaitRows(stream);
                taken = Duration.ofNanos(System.nanoTime() - begin);
            }
            replication.dropReplicationSlot(name);
            return taken;
        }
    }

    private void awaitRows(PGReplicationStream stream) throws SQLException {
        int rows = 0;
        while (rows < inserts) {
            ByteBuffer message = stream.read();
            if (message == null) {
                throw new IllegalStateException("the stream ended early: rows=" + rows + " expected=" + inserts);
            }
            if (message.get() == INSERT) {
                rows++;
            }
        }
    }
}
