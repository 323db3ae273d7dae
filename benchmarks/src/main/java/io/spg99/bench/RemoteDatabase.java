package io.spg99.bench;

import io.spg99.storage.file.FileTree;
import io.spg99.tests.process.BucketRequest;
import io.spg99.tests.process.DevProcess;
import io.spg99.tests.process.FarBucket;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyIn;

/** The demo database of one platform of {@link RemoteBench}, with pgbench's tables. */
final class RemoteDatabase implements AutoCloseable {

    static final int ROWS_PER_SCALE = 100_000;

    /** The size of pgbench_accounts and its index. */
    static final int MEGABYTES_PER_SCALE = 15;

    /** The width of pgbench_accounts.filler. */
    private static final int FILLER = 84;

    private static final int COPY_BYTES = 1 << 16;
    private static final Duration SNAPSHOT_LIMIT = Duration.ofMinutes(20);

    /** Longer than any pause between two requests of a snapshot or of a background pull. */
    private static final Duration QUIET = Duration.ofMillis(400);

    private final DevProcess dev;
    private final FarBucket bucket;
    private final String timeline;
    private final int scale;

    private RemoteDatabase(DevProcess dev, FarBucket bucket, int scale) {
        this.dev = dev;
        this.bucket = bucket;
        this.timeline = DemoStatus.of(dev).json().path("timeline_id").asText();
        this.scale = scale;
    }

    /** @param settings each as {@code -Dname=value} */
    static RemoteDatabase start(Path directory, RemoteState state, FarBucket bucket, int scale, List<String> settings) {
        Map<String, String> environment = new HashMap<>(
                state == RemoteState.DIRECTORY
                        ? Map.of("SPG99_OBJECT_STORAGE", "local")
                        : bucket.environment(state.platform()));
        environment.put("SPG99_COMPUTE_PAGE_SERVICE", String.valueOf(state != RemoteState.DOWN));
        String[] options = Stream.concat(Stream.of("--idle-timeout", "never"), settings.stream())
                .toArray(String[]::new);
        return new RemoteDatabase(
                DevProcess.start(directory.resolve(state.platform()), environment, options), bucket, scale);
    }

    DevProcess dev() {
        return dev;
    }

    int rows() {
        return scale * ROWS_PER_SCALE;
    }

    PgBench pgbench() {
        return new PgBench(dev.data().getFileName().toString(), CommitBench.gateway(dev));
    }

    Connection connect() throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(), dev.user(), dev.password());
    }

    void execute(String... statements) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    /** As {@code pgbench --initialize} does, but pgbench's filler is blank and would compress to almost nothing. */
    void fill() throws IOException, SQLException {
        pgbench().initialize("dt");
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            statement.execute("INSERT INTO pgbench_branches SELECT g, 0 FROM generate_series(1, " + scale + ") g");
            statement.execute("INSERT INTO pgbench_tellers SELECT g, (g - 1) / 10 + 1, 0 FROM generate_series(1, "
                    + scale * 10 + ") g");
            // COPY can freeze rows only in a table that its own transaction has emptied.
            statement.execute("TRUNCATE pgbench_accounts");
            copyAccounts(connection
                    .unwrap(PGConnection.class)
                    .getCopyAPI()
                    .copyIn("COPY pgbench_accounts FROM STDIN (FREEZE)"));
            connection.commit();
        }
        pgbench().initialize("vp");
    }

    private void copyAccounts(CopyIn copy) throws SQLException {
        SplittableRandom random = new SplittableRandom(99);
        StringBuilder lines = new StringBuilder();
        for (int row = 1; row <= rows(); row++) {
            lines.append(row)
                    .append('\t')
                    .append((row - 1) / ROWS_PER_SCALE + 1)
                    .append("\t0\t");
            for (int i = 0; i < FILLER; i++) {
                char printable = (char) random.nextInt('!', '~');
                lines.append(printable == '\\' ? '~' : printable);
            }
            lines.append('\n');
            if (lines.length() >= COPY_BYTES || row == rows()) {
                byte[] bytes = lines.toString().getBytes(StandardCharsets.US_ASCII);
                copy.writeToCopy(bytes, 0, bytes.length);
                lines.setLength(0);
            }
        }
        copy.endCopy();
    }

    /** Afterwards the compute's disk and the Pageserver's cache have the table and its index. */
    void readEverything() throws SQLException {
        execute(
                "SELECT sum(abalance) FROM pgbench_accounts",
                "BEGIN; SET LOCAL enable_seqscan = off; SELECT count(aid) FROM pgbench_accounts; COMMIT");
        bucket.awaitQuiet(timeline, QUIET);
    }

    void stop() {
        dev.api().stop(dev.get("tenant"), dev.get("database"));
    }

    /** Stops the database, and waits until the Pageserver has stored everything that the next wake reads. */
    void sleep() {
        stop();
        dev.api().awaitSnapshot(dev.get("tenant"), dev.get("database"), SNAPSHOT_LIMIT);
        bucket.awaitQuiet(timeline, QUIET);
    }

    void emptyPageCache() throws IOException {
        FileTree.delete(dev.data().resolve("page-cache"));
    }

    /** The requests for this database's objects that began between two values of {@link System#nanoTime}. */
    List<BucketRequest> requests(long from, long to) {
        return bucket.requests(timeline).stream()
                .filter(request -> request.began() >= from && request.began() <= to)
                .toList();
    }

    @Override
    public void close() {
        dev.close();
    }
}
