package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Small tables with known contents, each of which is read only once. After a wake, such a read therefore needs blocks
 * that are not on the compute's disk. They are separate files, because read-ahead stays within a file.
 */
final class ColdTables {

    private static final int TABLES = 100;

    /**
     * Each row has a block of its own. Layers are read in groups of eight blocks, so a smaller table could arrive with
     * its neighbour. There are too few rows for an automatic ANALYZE, which would read them.
     */
    private static final int ROWS = 24;

    private static final String TEXT = "repeat(md5(%d || '-' || id), 25)";

    private final String url;
    private final String user;
    private final String password;
    private int next;

    ColdTables(String url, String user, String password) {
        this.url = url;
        this.user = user;
        this.password = password;
    }

    void create() throws SQLException {
        StringBuilder script = new StringBuilder();
        for (int table = 0; table < TABLES; table++) {
            script.append(
                    "CREATE TABLE cold%d WITH (fillfactor = 10) AS SELECT id, %s AS text FROM generate_series(1, %d) id;"
                            .formatted(table, TEXT.formatted(table), ROWS));
        }
        try (Connection connection = DriverManager.getConnection(url, user, password);
                Statement statement = connection.createStatement()) {
            statement.execute(script.toString());
        }
    }

    /** Fails unless all rows of the next table are right. */
    void readNext() throws SQLException {
        assertTrue(next < TABLES, "all tables have been read");
        int table = next++;
        try (Connection connection = DriverManager.getConnection(url, user, password);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT count(DISTINCT id) FROM cold%d WHERE text = %s"
                        .formatted(table, TEXT.formatted(table)))) {
            row.next();
            assertEquals(ROWS, row.getInt(1), "right rows of table " + table);
        }
    }
}
