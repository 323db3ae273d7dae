package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.Exit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator recovers a platform that still runs, and whose client still commits. */
@Slow.Storage
class RunningThroughRecoveryIT {

    private static final int LEDGER_CLIENTS = 2;

    private final AtomicInteger acknowledged = new AtomicInteger();
    private Path directory;

    @BeforeEach
    void makeDirectory() throws IOException {
        directory = DevProcess.temporaryDirectory();
    }

    @AfterEach
    void removeDirectory() throws IOException {
        // The PostgreSQL processes of a killed platform may be writing their last files.
        Awaitility.await()
                .atMost(WaitLimits.HANG)
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> FileTree.delete(directory));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Ci
    void givenARunningOrFrozenPlatform_whenRecovered_thenItAcknowledgesNoFurtherCommit(boolean frozen)
            throws Exception {
        Path oldData = directory.resolve("old");
        try (DevProcess old = DevProcess.start(oldData);
                Ledger ledger = new Ledger(old.jdbcUrl(), old.user(), old.password()).thinking(Duration.ofMillis(50));
                ExecutorService clients = Executors.newCachedThreadPool();
                Connection open = connect(old)) {
            try {
                assertEquals(
                        201,
                        old.api()
                                .post("/v2/tenants/demo/dbs", "{\"name\":\"asleep\"}")
                                .status());
                ledger.createTable();
                ledger.start(LEDGER_CLIENTS);
                new BucketRecovery(oldData).backUpKeys();
                BucketRecovery recovery = new BucketRecovery(over(oldData.resolve("objects"), "new"));
                recovery.awaitCheck("demo/asleep");
                // Only its COMMIT is left, so it needs nothing but the Safekeepers.
                open.setAutoCommit(false);
                createTable(open);
                ledger.awaitProgress(5);
                if (frozen) {
                    ProcessSignal.STOP.send(old.process().pid());
                }

                recovery.recover("--yes", "--force");

                int before = ledger.acknowledged();
                List<Future<?>> commits = List.of(
                        clients.submit(() -> assertThrows(SQLException.class, open::commit)),
                        clients.submit(() -> assertThrows(SQLException.class, () -> wakeAndCommit(old, "asleep"))));
                if (frozen) {
                    assertTrue(old.process().isAlive());
                    ProcessSignal.CONT.send(old.process().pid());
                }
                for (Future<?> refused : commits) {
                    refused.get(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS);
                }
                ledger.stop();
                // The answer to a commit from before the freeze may have been on its way.
                int late = ledger.acknowledged() - before;
                assertTrue(late <= (frozen ? LEDGER_CLIENTS : 0), "acknowledged after the recovery: " + late);
            } finally {
                old.kill();
            }
        }
    }

    private static void wakeAndCommit(DevProcess dev, String database) throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(database), dev.user(), dev.password())) {
            createTable(connection);
        }
    }

    private static void createTable(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE late (n int)");
        }
    }

    @Test
    void theOldPlatformStopsBeforeTheRecoveryEnds_andWhatItAcknowledgedStaysInTheBucket() throws Exception {
        Path oldData = directory.resolve("old");
        Path bucket = oldData.resolve("objects");
        try (DevProcess old = DevProcess.start(oldData)) {
            Future<Long> client = commitUntilRefused(old);
            new BucketRecovery(oldData).backUpKeys();
            Awaitility.await().atMost(WaitLimits.HANG).until(() -> acknowledged.get() > 0);
            Path newData = over(bucket, "new");
            new BucketRecovery(newData).awaitCheck("demo/app");

            new BucketRecovery(newData).recover("--yes", "--force");

            long recovered = System.nanoTime();
            try (DevProcess current = DevProcess.start(newData)) {
                // Nothing deletes more of the old timelines than the deletion of their database.
                ApiClient.Answer deletion = current.api().delete("/v2/tenants/demo/dbs/app?force=true&purge=true");
                assertEquals(202, deletion.status(), deletion::toString);
                Awaitility.await("the database is deleted")
                        .atMost(WaitLimits.HANG)
                        .until(() ->
                                current.api().get("/v2/tenants/demo/dbs/app").status() == 404);
                ApiClient.Answer unknown = current.api().get("/v2/timelines/unknown");
                assertEquals("[]", unknown.body().path("items").toString(), "kept timelines count as deleted");
            }
            long lastCommit = client.get(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS);
            assertTrue(lastCommit - recovered < 0, "the old platform acknowledged for too long");
            assertTrue(
                    old.process().waitFor(WaitLimits.HANG.toSeconds(), TimeUnit.SECONDS), "the old platform runs on");
            // The launcher starts a node again only after code 75.
            assertEquals(1, old.process().exitValue());
        }
        // This is what systemd does next.
        Exit restart = Exit.of(DevProcess.launch(oldData));
        assertEquals(1, restart.code(), restart.output());
        assertTrue(restart.output().contains("was recovered from its bucket"), restart.output());

        // The manual's way to get the old platform's last commits. It tells the operator to work on a copy.
        String platform = bucket.resolve("system").toFile().list()[0];
        Files.delete(bucket.resolve("system").resolve(platform).resolve("recoveries/000000001/created"));
        Path rescueData = over(bucket, "rescue");
        new BucketRecovery(rescueData).recover("--yes", "--force");
        try (DevProcess rescue = DevProcess.start(rescueData);
                Connection connection = connect(rescue);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT count(*) FROM t WHERE n <= " + acknowledged.get())) {
            row.next();
            assertEquals(acknowledged.get(), row.getInt(1));
        }
    }

    /** Returns a new data directory that uses this bucket. */
    private Path over(Path bucket, String name) throws IOException {
        Path data = Files.createDirectory(directory.resolve(name));
        Files.createSymbolicLink(data.resolve("objects"), bucket);
        return data;
    }

    private static Connection connect(DevProcess dev) throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(), dev.user(), dev.password());
    }

    /** The result is the time of the last commit. It is there when the platform also refuses a new connection. */
    private Future<Long> commitUntilRefused(DevProcess dev) {
        FutureTask<Long> client = new FutureTask<>(() -> {
            long lastCommit = 0;
            try (Connection connection = connect(dev);
                    Statement statement = connection.createStatement()) {
                statement.execute("CREATE TABLE t (n int)");
                while (true) {
                    statement.execute("INSERT INTO t SELECT %d FROM pg_sleep(0.02)".formatted(acknowledged.get() + 1));
                    acknowledged.incrementAndGet();
                    lastCommit = System.nanoTime();
                }
            } catch (SQLException ended) {
                assertThrows(SQLException.class, () -> connect(dev).close(), ended::toString);
                return lastCommit;
            }
        });
        Thread.ofPlatform().daemon().start(client);
        return client;
    }
}
