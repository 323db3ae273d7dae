package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.cpu.CpuFile;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.AlsoOnPostgres18;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** The library spg99_cpu. The test writes the limits as the node would. */
@Slow.Control
@Ci
@AlsoOnPostgres18
class CpuLimitTest {

    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final String ROWS = "SELECT count(*) FROM (SELECT generate_series(1, %d)) s";
    private static final long ENDLESS = 100_000_000_000L;

    // These are the fields of a CpuFile.
    private static final int USED = 2;
    private static final int WAITED = 3;
    private static final int ACTIVE = 4;

    private static TestDatabase database;
    private static TestDatabase.Run generation;
    private static WriterAddress writer;
    private static Path file;

    private Connection session;
    private Connection other;

    @BeforeAll
    static void start() throws Exception {
        database = new TestDatabase(KIT);
        generation = database.start(2);
        writer = generation.configured().writer();
        file = database.run.resolve(database.id).resolve("2").resolve(CpuFile.NAME);
    }

    @AfterAll
    static void stop() throws Exception {
        assertTrue(generation.stop().orderly());
        KIT.shutdownTestKit();
    }

    @BeforeEach
    void connect() throws SQLException {
        session = database.connect(writer);
        other = database.connect(writer);
    }

    @AfterEach
    void disconnect() throws Exception {
        limit(0, Duration.ZERO);
        session.close();
        other.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"client backend", "parallel worker"})
    void aBusyProcessWaits_andCanBeCancelled(String kind) throws Exception {
        ask(session, "SELECT set_config('debug_parallel_query', '" + kind.startsWith("parallel") + "', false)");
        limit(0.1, WaitLimits.HANG);

        Future<String> busy = inBackground(ROWS.formatted(ENDLESS));
        Awaitility.await()
                .until(() -> kind.equals(
                        ask(other, "SELECT max(backend_type) FROM pg_stat_activity WHERE wait_event = 'CpuLimit'")));
        session.unwrap(PGConnection.class).cancelQuery();

        assertEquals("57014", busy.get(WaitLimits.HANG.toSeconds(), TimeUnit.SECONDS));
        assertTrue(field(WAITED) > 0);
    }

    /** A slow machine only makes the statement use less, so this checks no speed. */
    @Test
    void aStatementUsesNoMoreThanTheLimit() throws Exception {
        limit(0.2, WaitLimits.HANG);
        long before = field(USED);
        long began = System.nanoTime();

        Future<String> busy = inBackground(ROWS.formatted(ENDLESS));
        Awaitility.await().until(() -> field(USED) - before > TimeUnit.MILLISECONDS.toNanos(400));
        double cpus = (double) (field(USED) - before) / (System.nanoTime() - began);
        session.unwrap(PGConnection.class).cancelQuery();

        assertTrue(cpus < 0.25, "cpus=" + cpus);
        assertEquals("57014", busy.get(WaitLimits.HANG.toSeconds(), TimeUnit.SECONDS));
    }

    @Test
    void walCountsAsCpuTime() throws Exception {
        long before = field(USED);

        ask(
                session,
                "SELECT count(pg_logical_emit_message(true, 'test', repeat('x', 1000000))) FROM generate_series(1, 30)");
        session.close();

        Awaitility.await().until(() -> field(USED) - before > TimeUnit.MILLISECONDS.toNanos(990));
    }

    @Test
    void aLimitThatIsNotRenewedEnds() throws Exception {
        limit(0.000001, Duration.ofMillis(300));

        assertEquals(
                "5000000", inBackground(ROWS.formatted(5_000_000)).get(WaitLimits.HANG.toSeconds(), TimeUnit.SECONDS));
    }

    @Test
    void theAgentNeverWaits_andIsNoUseOfTheDatabase() throws Exception {
        limit(0.000001, WaitLimits.HANG);
        long waited = field(WAITED);
        long active = field(ACTIVE);

        try (Connection agent = AgentSession.open(writer.socket().orElseThrow(), WaitLimits.HANG)) {
            assertEquals("5000000", ask(agent, ROWS.formatted(5_000_000)));
        }

        assertEquals(waited, field(WAITED));
        assertEquals(active, field(ACTIVE));
        Awaitility.await().until(() -> ask(session, "SELECT 1").equals("1") && field(ACTIVE) > active);
    }

    private static void limit(double cpus, Duration lifetime) throws IOException {
        ByteBuffer limit = ByteBuffer.allocate(2 * Long.BYTES).order(ByteOrder.nativeOrder());
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(limit.putLong(Math.round(cpus * 1e6))
                    .putLong(System.nanoTime() + lifetime.toNanos())
                    .flip());
        }
    }

    private static long field(int index) throws IOException {
        return ByteBuffer.wrap(Files.readAllBytes(file))
                .order(ByteOrder.nativeOrder())
                .getLong(index * Long.BYTES);
    }

    /** The result is the statement's value, or its SQLSTATE. */
    private Future<String> inBackground(String sql) {
        FutureTask<String> task = new FutureTask<>(() -> {
            try {
                return ask(session, sql);
            } catch (SQLException e) {
                return e.getSQLState();
            }
        });
        Thread.ofPlatform().daemon().start(task);
        return task;
    }
}
