package io.spg99.benchmarks.workload;

import io.spg99.storage.agent.AgentStatements;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;
import org.postgresql.copy.CopyManager;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/**
 * pgbench's tables with random text in the accounts. pgbench's own filler is blank and compresses to almost nothing.
 */
public final class PgBenchTables {

    public static final int ROWS_PER_SCALE = 100_000;

    /** The size of pgbench_accounts and its index. */
    public static final int MEGABYTES_PER_SCALE = 15;

    /** The width of pgbench_accounts.filler. */
    private static final int FILLER = 84;

    private static final int COPY_BYTES = 1 << 16;

    private static final Pattern SIZE = Pattern.compile("(?i)([1-9]\\d{0,4}) ?MB|([1-9]\\d?) ?GB");

    private PgBenchTables() {}

    /** Reads the value of an option such as {@code --size}. */
    public static int megabytes(CommandSpec command, String size) {
        Matcher parts = SIZE.matcher(size);
        if (!parts.matches()) {
            throw new ParameterException(
                    command.commandLine(), "A size must be like 500MB or 5GB, and below 100GB: " + size);
        }
        return parts.group(1) == null ? Integer.parseInt(parts.group(2)) * 1000 : Integer.parseInt(parts.group(1));
    }

    public static int accounts(int megabytes) {
        return Math.toIntExact((long) megabytes * ROWS_PER_SCALE / MEGABYTES_PER_SCALE);
    }

    static int scale(int accounts) {
        return Math.ceilDiv(accounts, ROWS_PER_SCALE);
    }

    /** @param connection to the database of {@code pgbench} */
    public static void fill(PgBench pgbench, Connection connection, int accounts) throws IOException, SQLException {
        load(pgbench, connection, accounts);
        pgbench.initialize("vp");
    }

    /** Like {@link #fill}, but makes no indexes. */
    public static void load(PgBench pgbench, Connection connection, int accounts) throws IOException, SQLException {
        int scale = scale(accounts);
        pgbench.initialize("dt");
        try (Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            statement.execute("INSERT INTO pgbench_branches SELECT g, 0 FROM generate_series(1, " + scale + ") g");
            statement.execute("INSERT INTO pgbench_tellers SELECT g, (g - 1) / 10 + 1, 0 FROM generate_series(1, "
                    + scale * 10 + ") g");
            // COPY can freeze rows only in a table that its own transaction has emptied.
            statement.execute("TRUNCATE pgbench_accounts");
            CopyManager copies = connection.unwrap(PGConnection.class).getCopyAPI();
            copyAccounts(copies.copyIn("COPY pgbench_accounts FROM STDIN (FREEZE)"), accounts);
            connection.commit();
        }
    }

    /** Reads one account. Only a complete copy has the last one. */
    public static void readAccount(Connection connection, int account) throws SQLException {
        if (AgentStatements.column(connection, "SELECT abalance FROM pgbench_accounts WHERE aid = " + account)
                .isEmpty()) {
            throw new IllegalStateException("the copy lacks a row: aid=" + account);
        }
    }

    private static void copyAccounts(CopyIn copy, int rows) throws SQLException {
        SplittableRandom random = new SplittableRandom(99);
        StringBuilder lines = new StringBuilder();
        for (int row = 1; row <= rows; row++) {
            lines.append(row)
                    .append('\t')
                    .append((row - 1) / ROWS_PER_SCALE + 1)
                    .append("\t0\t");
            for (int i = 0; i < FILLER; i++) {
                char printable = (char) random.nextInt('!', '~');
                lines.append(printable == '\\' ? '~' : printable);
            }
            lines.append('\n');
            if (lines.length() >= COPY_BYTES || row == rows) {
                byte[] bytes = lines.toString().getBytes(StandardCharsets.US_ASCII);
                copy.writeToCopy(bytes, 0, bytes.length);
                lines.setLength(0);
            }
        }
        copy.endCopy();
    }
}
