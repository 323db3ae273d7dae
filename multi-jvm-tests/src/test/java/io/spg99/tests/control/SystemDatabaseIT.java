package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.compute.image.BaseImages;
import io.spg99.harness.DevProcess;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.WriterAgent;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.UpgradeSteps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the platform knows is where its databases are: older data directories, backups and losses. */
@Slow.Control
class SystemDatabaseIT {

    /** All that a backup of a platform is. */
    private static final List<String> BACKUP = List.of("safekeepers", "objects", "secrets", "pki");

    /** Lines of the log. */
    private static final List<String> WHILE_CARRIED_OVER =
            List.of("table=public.event_journal", "to the system database: directory", "table=catalog.tenant");

    private Path directory;
    private Path data;

    @BeforeEach
    void makeDirectory() throws IOException {
        directory = DevProcess.temporaryDirectory();
        data = directory.resolve("data");
    }

    @AfterEach
    void removeDirectory() throws IOException {
        FileTree.delete(directory);
    }

    private static int number(String url, String user, String password, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url, user, password);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            row.next();
            return row.getInt(1);
        }
    }

    private static void assertAllIsThere(DevProcess dev) throws SQLException {
        assertEquals(List.of("acme", "demo"), names(dev, "/v2/tenants"));
        assertEquals(EarlierData.DEMO_USER, dev.user());
        assertEquals(
                EarlierData.ROWS,
                number(
                        dev.jdbcUrl("app"),
                        EarlierData.DEMO_USER,
                        EarlierData.DEMO_PASSWORD,
                        "SELECT count(*) FROM old"));
        assertEquals(
                42, number(dev.jdbcUrl("shop"), EarlierData.ACME_USER, EarlierData.ACME_PASSWORD, "SELECT x FROM s"));
    }

    private static void assertUnloggedTablesKeepTheirRows(DevProcess dev) throws Exception {
        UpgradeSteps.execute(dev, "app", """
                CREATE UNLOGGED TABLE cart AS SELECT generate_series(1, 50) AS id;
                SET spg99.durable_unlogged_tables = off;
                CREATE UNLOGGED TABLE staging AS TABLE cart""");
        dev.api().stop("demo", "app");
        assertEquals("50", UpgradeSteps.execute(dev, "app", "SELECT count(*) FROM cart"));
        assertEquals("0", UpgradeSteps.execute(dev, "app", "SELECT count(*) FROM staging"));
        try (Connection agent = WriterAgent.of(dev, "app").connect(BaseImages.AGENT_DATABASE)) {
            assertEquals(1, FirstColumn.number(agent, "SELECT count(to_regnamespace('spg99_unlogged_converted'))"));
        }
    }

    private static List<String> names(DevProcess dev, String path) {
        return dev.api().get(path).body().findValuesAsText("name").stream()
                .sorted()
                .toList();
    }

    @Test
    void givenADirectoryOfFormatOne_whenItIsOpened_thenEverythingIsThere_andItsJournalGoesWhenItIsNotNeeded()
            throws Exception {
        EarlierData.unpack(data);
        Path earlier = data.resolve("postgres").resolve("journal");
        try (DevProcess dev = DevProcess.start(data)) {
            assertAllIsThere(dev);
            assertTrue(Files.exists(earlier));
            dev.api().post("/v2/tenants", "{\"name\":\"later\"}");
            assertUnloggedTablesKeepTheirRows(dev);
        }
        try (DevProcess dev = DevProcess.start(data)) {
            assertFalse(Files.exists(earlier));
            assertEquals(List.of("acme", "demo", "later"), names(dev, "/v2/tenants"));
        }
    }

    @Test
    void givenADirectoryOfFormatOne_whenTheProgramIsKilledWhileItCarriesItOver_thenTheNextOneDoesIt() throws Exception {
        EarlierData.unpack(data);
        Path log = data.resolve("logs").resolve("spg99.log");
        for (String line : Rounds.all() ? WHILE_CARRIED_OVER : WHILE_CARRIED_OVER.subList(0, 1)) {
            FileTree.delete(data.resolve("logs"));
            Process dev = DevProcess.launch(data);
            try {
                Awaitility.await(line)
                        .atMost(WaitLimits.HANG)
                        .pollInterval(Duration.ofMillis(5))
                        .until(() -> Files.exists(log) && NodeLogs.read(data).contains(line));
            } finally {
                dev.destroyForcibly().waitFor();
            }
        }
        try (DevProcess dev = DevProcess.start(data)) {
            assertAllIsThere(dev);
        }
    }

    @Test
    @LongRunning
    void givenADirectoryOfFormatOne_whenItIsBranchedAndRecoveredFromItsBucket_thenEverythingIsThere() throws Exception {
        EarlierData.unpack(data);
        BucketRecovery recovery = new BucketRecovery(data);
        try (DevProcess dev = DevProcess.start(data)) {
            BucketRecovery.branch(dev, "app", "preview");
            BucketRecovery.awaitArchived(dev, "acme", "shop");
            recovery.backUpKeys();
            recovery.awaitCheck("demo/preview");
            recovery.destroy(dev);
        }
        recovery.recover("--yes", "--force");
        try (DevProcess dev = DevProcess.start(data)) {
            assertAllIsThere(dev);
            assertEquals(
                    EarlierData.ROWS,
                    number(dev.jdbcUrl("preview"), dev.user(), dev.password(), "SELECT count(*) FROM old"));
        }
    }

    @Test
    void givenABackup_whenAnotherDirectoryIsMadeOfIt_thenItIsTheSamePlatform() throws Exception {
        String user;
        String password;
        try (DevProcess dev = DevProcess.start(data)) {
            user = dev.user();
            password = dev.password();
            try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(), user, password);
                    Statement statement = connection.createStatement()) {
                statement.execute("CREATE TABLE kept AS SELECT 7 AS x");
            }
            dev.api().post("/v2/tenants", "{\"name\":\"acme\"}");
            // Without any farewell: what counts is what was acknowledged.
            dev.kill();
        }
        Path restored = Files.createDirectory(directory.resolve("restored"));
        Files.setPosixFilePermissions(restored, Files.getPosixFilePermissions(directory));
        List<String> copy = new ArrayList<>(List.of("cp", "-a"));
        BACKUP.forEach(part -> copy.add(data.resolve(part).toString()));
        copy.add(restored.toString());
        assertEquals(0, new ProcessBuilder(copy).inheritIO().start().waitFor());
        FileTree.delete(data);
        try (DevProcess dev = DevProcess.start(restored)) {
            assertEquals(List.of("acme", "demo"), names(dev, "/v2/tenants"));
            assertEquals(7, number(dev.jdbcUrl(), user, password, "SELECT x FROM kept"));
        }
    }
}
