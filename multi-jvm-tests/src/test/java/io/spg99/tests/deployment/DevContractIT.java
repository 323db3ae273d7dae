package io.spg99.tests.deployment;

import static io.spg99.tests.support.Exit.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.OrdinaryUser;
import io.spg99.harness.PostgresProcesses;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** What {@code ./spg99 dev} promises about itself: files, ports, signals, and what is left behind. */
@Slow.Deployment
@Isolated
class DevContractIT {

    /** A program that has not stopped within the time it promises halts itself, with exit code 1. */
    private static final int ORDERLY_END_BY_SIGTERM = 143;

    /** A promise of the product. */
    private static final Duration ORPHAN_LIMIT = Duration.ofSeconds(5);

    private Path directory;

    @BeforeEach
    void makeDirectory() throws IOException {
        directory = DevProcess.temporaryDirectory();
    }

    @AfterEach
    void removeDirectory() throws IOException {
        FileTree.delete(directory);
    }

    /** One scenario, because a platform takes seconds to start. */
    @Test
    void givenALedgerAndUsage_whenTheProgramIsKilledAndStartedAgainAndStopped_thenNothingIsMissing() throws Exception {
        Path data = directory.resolve("data");
        try (DevProcess dev = DevProcess.start(data);
                Ledger ledger = new Ledger(dev.jdbcUrl(), dev.user(), dev.password())) {
            assertSecondStartIsRefused(dev);
            assertDevFileIsCompleteAndPrivate(dev);
            MeteredUse.useUntilAllIsMeasured(dev);
            ledger.createTable();
            ledger.start(4);
            ledger.awaitProgress(500);
            MeteredUse counted = MeteredUse.read(dev);
            dev.kill();
            Awaitility.await("end of every PostgreSQL process")
                    .atMost(ORPHAN_LIMIT)
                    .until(() -> PostgresProcesses.workingBelow(data).isEmpty());
            ledger.stop();
            Process starting = DevProcess.launch(data);
            Awaitility.await("the killed program's dev.json to be gone")
                    .atMost(WaitLimits.HANG)
                    .until(() -> !Files.exists(data.resolve("dev.json")));
            try (DevProcess again = DevProcess.ready(starting, data)) {
                assertEquals(dev.password(), again.password());
                assertEquals(dev.get("api_key"), again.get("api_key"));
                assertEquals(
                        dev.get("dsn").replace(dev.get("gateway_port"), ""),
                        again.get("dsn").replace(again.get("gateway_port"), ""));
                counted.assertKeptAndReadWithoutAWake(again);
                ledger.at(again.jdbcUrl()).verify();
                ledger.dropTable();
                stopUnderLoad(again);
            }
        }
    }

    /** The lock is between processes, so these refusals need real launches. {@link DevRefusalsTest} has the others. */
    private static void assertSecondStartIsRefused(DevProcess first) throws Exception {
        assertRefused(DevProcess.launch(first.data()), "another spg99");
        String httpPort = first.get("api_url").replaceAll(".*:", "");
        assertRefused(
                DevProcess.launch(first.data(), "--http-port", httpPort, "--gateway-port", first.get("gateway_port")),
                "another spg99");
        assertTrue(first.process().isAlive());
    }

    private static void assertDevFileIsCompleteAndPrivate(DevProcess dev) throws IOException {
        assertEquals("demo", dev.get("tenant"));
        assertEquals("app", dev.get("database"));
        for (String field : List.of("api_url", "api_key", "console_url", "gateway_host", "gateway_port", "dsn")) {
            assertFalse(dev.get(field).isEmpty(), field);
        }
        assertTrue(Files.exists(Path.of(dev.get("gateway_ca"))));
        assertEquals(
                "rw-------",
                PosixFilePermissions.toString(
                        Files.getPosixFilePermissions(dev.data().resolve("dev.json"))));
    }

    private static void stopUnderLoad(DevProcess dev) throws Exception {
        Path data = dev.data();
        try (Ledger ledger = new Ledger(dev.jdbcUrl(), dev.user(), dev.password())) {
            ledger.createTable();
            ledger.start(2);
            ledger.awaitProgress(50);
            dev.stop();
            assertEquals(ORDERLY_END_BY_SIGTERM, dev.process().exitValue());
            assertEquals(List.of(), PostgresProcesses.workingBelow(data));
            ledger.stop();
            try (DevProcess last = DevProcess.start(data)) {
                JsonNode stopped = last.api().database(last.get("tenant"), last.get("database"));
                assertTrue(stopped.hasNonNull("wal_lsn") && stopped.hasNonNull("last_used_at"), stopped.toString());
                ledger.at(last.jdbcUrl()).verify();
            }
        }
    }

    /** As root's home is. PostgreSQL, which runs as another user then, has its files elsewhere. */
    @Test
    void givenADirectoryBelowAClosedOne_whenStartedAndReset_thenDatabasesWorkAndNothingOfThemIsLeft() throws Exception {
        Path home = Files.createDirectory(
                directory.resolve("home"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Path data = home.resolve("data");
        try {
            Path elsewhere;
            String key;
            try (DevProcess dev = DevProcess.ready(DevProcess.launch(data, "--idle-timeout", "1s"), data)) {
                key = dev.get("api_key");
                elsewhere = data.resolve("postgres").toRealPath();
                assertEquals(OrdinaryUser.isRoot(), !elsewhere.startsWith(data), elsewhere.toString());
                assertEquals(
                        201,
                        dev.api()
                                .post("/v2/tenants", "{\"name\":\"forgotten\"}")
                                .status());
                execute(dev, "CREATE TABLE kept (i int)");
                // Its clients have gone; it has no idle timeout of its own.
                dev.api()
                        .awaitDatabase(
                                dev.get("tenant"),
                                dev.get("database"),
                                WaitLimits.HANG,
                                database -> database.path("state").asText().equals("stopped"));
                execute(dev, "INSERT INTO kept VALUES (1)");
            }
            assertEquals(List.of(), PostgresProcesses.workingIn(elsewhere));

            try (DevProcess again = DevProcess.start(data, "--reset")) {
                assertEquals(
                        elsewhere.startsWith(data), Files.exists(elsewhere), "of the platform before: " + elsewhere);
                assertNotEquals(key, again.get("api_key"));
                assertEquals(404, again.api().get("/v2/tenants/forgotten").status());
                assertThrows(SQLException.class, () -> execute(again, "INSERT INTO kept VALUES (2)"));
            }
        } finally {
            removeLinked(data.resolve("postgres"));
        }
    }

    private static void removeLinked(Path link) throws IOException {
        if (Files.isSymbolicLink(link)) {
            FileTree.delete(Files.readSymbolicLink(link));
        }
    }

    private static void execute(DevProcess dev, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
