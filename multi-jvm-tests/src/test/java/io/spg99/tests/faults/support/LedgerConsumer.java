package io.spg99.tests.faults.support;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.StockBuilds;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.postgresql.PGConnection;
import org.postgresql.replication.PGReplicationStream;

/** A consumer of a slot. It collects the rows of the table {@code ledger}, and starts again whenever it fails. */
public final class LedgerConsumer implements AutoCloseable {

    /** Gives a row in the form of {@link #rows}. */
    public static final String ROWS = "SELECT concat_ws(' ', client, sequence, amount) FROM ledger";

    private static final Pattern TEST_DECODING = Pattern.compile(
            "table public.ledger: INSERT: client\\S*:(\\d+) sequence\\S*:(\\d+) .* amount\\S*:(\\d+).*");
    private static final Pattern PLAIN = Pattern.compile("(\\d+) (\\d+) (\\d+)");
    private static final Duration PAUSE = Duration.ofMillis(100);

    @FunctionalInterface
    private interface Attempt {
        void run(LedgerConsumer consumer) throws IOException, SQLException;
    }

    private final String name;
    private final Set<String> rows = ConcurrentHashMap.newKeySet();
    private volatile String lastTrouble = "";
    private volatile boolean closed;
    private volatile Runnable endAttempt = () -> {};

    private LedgerConsumer(String name) {
        this.name = name;
    }

    private static LedgerConsumer start(String name, Attempt attempt) {
        LedgerConsumer consumer = new LedgerConsumer(name);
        Thread.ofPlatform().daemon().name(name).start(() -> {
            while (!consumer.closed) {
                try {
                    attempt.run(consumer);
                } catch (IOException | SQLException e) {
                    consumer.lastTrouble = e.toString();
                }
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        });
        return consumer;
    }

    /** Its slot is named {@code debezium}. */
    public static LedgerConsumer debezium(FaultDatabase database, Path offsets) {
        Path libraries = InstalledTools.directory("clients/debezium/lib");
        assumeTrue(Files.isDirectory(libraries), "Debezium is not installed: run .ci/install");
        ProcessBuilder program = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                libraries + "/*",
                "src/test/resources/clients/debezium/Changes.java",
                offsets.toString());
        program.environment().put("DATABASE_URL", database.dsn());
        return start("debezium", consumer -> consumer.read(program, PLAIN));
    }

    public static LedgerConsumer recvlogical(FaultDatabase database, String slot) throws IOException {
        ProcessBuilder program = new ProcessBuilder(
                StockBuilds.programs(17).resolve("pg_recvlogical").toString(),
                "--dbname=" + database.dsn(),
                "--slot=" + slot,
                "--start",
                "--no-loop",
                "--fsync-interval=1",
                "--status-interval=1",
                "--file=-");
        return start("pg_recvlogical", consumer -> consumer.read(program, TEST_DECODING));
    }

    /** It keeps no position of its own, so only the slot says where it continues. */
    public static LedgerConsumer pgjdbc(FaultDatabase database, String slot) {
        return start("pgjdbc", consumer -> {
            try (Connection connection = connect(database)) {
                PGReplicationStream stream = stream(connection, slot);
                while (!consumer.closed && !stream.isClosed()) {
                    ByteBuffer message = stream.readPending();
                    if (message == null) {
                        LockSupport.parkNanos(PAUSE.toNanos());
                    } else {
                        consumer.note(UTF_8.decode(message).toString(), TEST_DECODING);
                        stream.setFlushedLSN(stream.getLastReceiveLSN());
                    }
                }
            }
        });
    }

    public static Connection connect(FaultDatabase database) throws SQLException {
        Properties login = new Properties();
        login.setProperty("user", database.user());
        login.setProperty("password", database.password());
        login.setProperty("replication", "database");
        login.setProperty("preferQueryMode", "simple");
        login.setProperty("assumeMinServerVersion", "17");
        return DriverManager.getConnection(database.url(), login);
    }

    public static PGReplicationStream stream(Connection connection, String slot) throws SQLException {
        return connection
                .unwrap(PGConnection.class)
                .getReplicationAPI()
                .replicationStream()
                .logical()
                .withSlotName(slot)
                .withStatusInterval((int) PAUSE.toMillis(), TimeUnit.MILLISECONDS)
                .start();
    }

    private void read(ProcessBuilder program, Pattern row) throws IOException {
        Path log = Path.of("target", name + ".log");
        lastTrouble = "see " + log;
        Process process = program.redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        endAttempt = process.toHandle()::destroyForcibly;
        try (BufferedReader output = process.inputReader(UTF_8)) {
            if (!closed) {
                output.lines().forEach(line -> note(line, row));
            }
        } finally {
            process.destroyForcibly();
        }
    }

    private void note(String line, Pattern row) {
        Matcher found = row.matcher(line);
        if (found.matches()) {
            rows.add(found.group(1) + " " + found.group(2) + " " + found.group(3));
        }
    }

    public Set<String> rows() {
        return Set.copyOf(rows);
    }

    @Override
    public void close() {
        closed = true;
        endAttempt.run();
    }

    @Override
    public String toString() {
        return name + " (" + lastTrouble + ")";
    }
}
