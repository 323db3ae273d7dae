package io.spg99.tests.ledger;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.thread.Blocking;
import io.spg99.harness.process.Program;
import io.spg99.postgres.Programs;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The machine's {@code pgbench} at work on a database. It ends at the first error, and its tables are a ledger: what it was told is there, once,
 * and all sums are the same.
 */
public final class PgbenchLedger {

    private static final Pattern PROCESSED =
            Pattern.compile("(?m)^number of transactions actually processed: ([0-9]+)");
    private static final int CLIENTS = 2;
    private static final int A_SECOND = 50;

    private static final String SUMS = """
            SELECT (SELECT count(*) FROM pgbench_history), (SELECT sum(delta) FROM pgbench_history),
                (SELECT sum(abalance) FROM pgbench_accounts), (SELECT sum(bbalance) FROM pgbench_branches),
                (SELECT sum(tbalance) FROM pgbench_tellers)""";

    private final CompletableFuture<String> output;

    private PgbenchLedger(CompletableFuture<String> output) {
        this.output = output;
    }

    /**
     * Makes its tables and begins; empty where the program is not installed.
     *
     * @param server libpq's environment variables: PGHOST and so on
     */
    public static Optional<PgbenchLedger> start(Map<String, String> server, Duration length) throws IOException {
        if (!Program.succeeds("pgbench", "--version")) {
            return Optional.empty();
        }
        Map<String, String> environment = new HashMap<>(server);
        environment.put("PATH", System.getenv().getOrDefault("PATH", "/usr/bin:/bin"));
        Programs.run(List.of("pgbench", "--initialize", "--quiet"), environment, "", WaitLimits.HANG);
        List<String> command = List.of(
                "pgbench", "--no-vacuum", "--client=" + CLIENTS, "--rate=" + A_SECOND, "--time=" + length.toSeconds());
        return Optional.of(new PgbenchLedger(Blocking.run(
                task -> Thread.ofVirtual().start(task),
                () -> Programs.run(command, environment, "", length.plus(WaitLimits.HANG)))));
    }

    /** Waits for its end. */
    public void verify(String url, String user, String password) throws SQLException {
        String said = output.join();
        Matcher processed = PROCESSED.matcher(said);
        assertTrue(processed.find(), said);
        try (Connection connection = DriverManager.getConnection(url, user, password);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(SUMS)) {
            row.next();
            assertEquals(Long.parseLong(processed.group(1)), row.getLong(1), said);
            for (int sum = 3; sum <= 5; sum++) {
                assertEquals(row.getLong(2), row.getLong(sum), "sum " + sum);
            }
        }
    }
}
