package io.spg99.tests.storage;

import static io.spg99.testrules.Waits.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Metrics;
import io.spg99.harness.client.WakeKind;
import io.spg99.testrules.Jdbc;
import io.spg99.testrules.Slow;
import io.spg99.tests.faults.support.SmallDisk;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** What a node keeps of sleeping databases. The tests read the node's counters, so they run one after the other. */
@Slow.Storage
@Execution(ExecutionMode.SAME_THREAD)
class WarmWakeIT {

    private static final String DATABASES = "/v2/tenants/demo/dbs";
    private static final String SUM = "SELECT sum(id) FROM item";
    private static final String ALL_ROWS = "200010000";
    private static final int MIB = 1 << 20;

    private static final String MOUNT = "mount -t tmpfs -o size=1g,mode=711 tmpfs \"$1\" && shift && exec \"$@\"";

    private static Path home;
    private static DevProcess dev;

    @BeforeAll
    static void start() throws IOException {
        home = DevProcess.temporaryDirectory();
        dev = DevProcess.start(home.resolve("data"));
    }

    @AfterAll
    static void stop() throws IOException {
        dev.close();
        FileTree.delete(home);
    }

    @Test
    void givenASleepingDatabase_whenItWakes_thenItFetchesNoBlockOfItsTable() throws Exception {
        fill(dev, "warm");
        dev.api().stop("demo", "warm");
        assertWake("cold", dev, "warm", ALL_ROWS);
        sleep(dev, "warm");
        double fetched = fetchedBlocks();

        assertWake("warm", dev, "warm", ALL_ROWS);

        assertTrue(fetchedBlocks() - fetched < 300, "the table has more than 1000 blocks");
        execute(dev, "warm", "DELETE FROM item WHERE id > 2");
        sleep(dev, "warm");
        assertWake("warm", dev, "warm", "3");
        dev.api().stop("demo", "warm");
        assertWake("cold", dev, "warm", "3");
    }

    @Test
    void givenKeptFiles_whenTheDatabaseIsStoppedOrRestarted_thenItWakesCold() throws Exception {
        String id = fill(dev, "stopped");
        sleep(dev, "stopped");
        assertTrue(isKept(id));

        dev.api().stop("demo", "stopped");

        await("the files are gone", () -> !isKept(id));
        assertWake("cold", dev, "stopped", ALL_ROWS);
        for (boolean asleep : List.of(true, false)) {
            if (asleep) {
                sleep(dev, "stopped");
            }
            double cold = wakes(dev, "cold");
            succeed(dev.api().post(DATABASES + "/stopped/restart", ""));
            assertEquals(ALL_ROWS, query(dev, "stopped", SUM));
            assertEquals(cold + 1, wakes(dev, "cold"), "asleep=" + asleep);
        }
    }

    @Test
    void givenKeptFiles_whenTheDatabaseIsRestoredDeletedOrPurged_thenTheyAreRemoved() throws Exception {
        String id = fill(dev, "erased");
        String before = query(dev, "erased", "SELECT pg_current_wal_flush_lsn()");
        execute(dev, "erased", "INSERT INTO item VALUES (1, 'secret')");
        sleep(dev, "erased");
        assertTrue(isKept(id));
        // The restore wakes the database by itself.
        double cold = wakes(dev, "cold");
        succeed(dev.api().post(DATABASES + "/erased/restore", "{\"at\": \"" + before + "\"}"));
        await("the restore has removed them", () -> !isKept(id));
        assertEquals(ALL_ROWS, query(dev, "erased", SUM));
        assertEquals(cold + 1, wakes(dev, "cold"));

        sleep(dev, "erased");
        assertTrue(isKept(id));
        succeed(dev.api().delete(DATABASES + "/erased"));
        await("the deletion has removed them", () -> !isKept(id));

        String purged = fill(dev, "purged");
        sleep(dev, "purged");
        assertTrue(isKept(purged));
        succeed(dev.api().delete(DATABASES + "/purged?purge=true"));
        await("the purge has removed them", () -> !isKept(purged));
    }

    @Test
    void givenKeptFiles_whenTheNodeIsKilled_thenItsNextRunRemovesThem() throws Exception {
        String id = fill(dev, "killed");
        sleep(dev, "killed");
        dev.kill();
        assertTrue(isKept(id));

        dev = DevProcess.start(home.resolve("data"));

        assertFalse(isKept(id));
        assertWake("cold", dev, "killed", ALL_ROWS);
    }

    @Test
    void givenKeptFiles_whenAnotherProgramFillsTheDisk_thenTheyGoWhileThereIsStillRoom() throws Exception {
        SmallDisk.assumePossible();
        Path place = DevProcess.temporaryDirectory();
        Path data = place.resolve("data");
        Path mounted = FileTree.makeOpen(data.resolve("postgres"));
        Process process =
                DevProcess.launch(List.of("unshare", "--mount", "sh", "-c", MOUNT, "sh", mounted.toString()), data);
        try (DevProcess small = DevProcess.ready(process, data)) {
            Path disk = SmallDisk.seenBy(process.pid(), mounted);
            String id = fill(small, "large");
            sleep(small, "large");
            assertTrue(isKept(disk, id));

            try (OutputStream filler = Files.newOutputStream(disk.resolve("filler"))) {
                while (disk.toFile().getUsableSpace() > 450L * MIB) {
                    filler.write(new byte[MIB]);
                }
            }

            await("the files are gone", () -> !isKept(disk, id));
            assertWake("cold", small, "large", ALL_ROWS);
        } finally {
            process.destroyForcibly().waitFor();
            FileTree.delete(place);
        }
    }

    /** Creates a database with a table of about 9 MB, and returns its ID. */
    private static String fill(DevProcess node, String name) throws SQLException {
        succeed(node.api().post(DATABASES, "{\"name\": \"" + name + "\"}"));
        execute(node, name, "CREATE TABLE item AS SELECT id, repeat('x', 400) body FROM generate_series(1, 20000) id");
        return node.api().database("demo", name).path("id").asText();
    }

    private static void sleep(DevProcess node, String name) {
        succeed(node.api().call("PATCH", DATABASES + "/" + name, "{\"idle_timeout\": \"1s\"}"));
        await(
                "the database sleeps",
                () -> node.api().database("demo", name).path("state").asText().equals("stopped"));
        succeed(node.api().call("PATCH", DATABASES + "/" + name, "{\"idle_timeout\": \"1h\"}"));
    }

    private static void assertWake(String cache, DevProcess node, String name, String sum) throws Exception {
        double before = wakes(node, cache);
        // This waits until the node has counted the wake.
        WakeKind.of(node.api(), () -> assertEquals(sum, query(node, name, SUM)));
        assertEquals(before + 1, wakes(node, cache), "wakes that were " + cache);
    }

    private static double wakes(DevProcess node, String cache) {
        return new Metrics(node.api().text("/metrics")).sum("spg99_wakes_total", "cache=" + cache);
    }

    private static double fetchedBlocks() {
        Metrics metrics = new Metrics(dev.api().text("/metrics"));
        return metrics.sum("spg99_read_through_misses_total") + metrics.sum("spg99_read_through_read_ahead_total");
    }

    private static boolean isKept(String id) throws IOException {
        return isKept(dev.data().resolve("postgres"), id);
    }

    private static boolean isKept(Path postgres, String id) throws IOException {
        Path kept = postgres.resolve("run/.kept");
        return Files.isDirectory(kept)
                && FileTree.children(kept).stream()
                        .anyMatch(
                                directory -> directory.getFileName().toString().startsWith(id + "-"));
    }

    private static void succeed(ApiClient.Answer answer) {
        assertEquals(2, answer.status() / 100, answer.body()::toString);
    }

    private static void execute(DevProcess node, String name, String sql) throws SQLException {
        try (Connection connection = node.connect(name)) {
            Jdbc.execute(connection, sql);
        }
    }

    private static String query(DevProcess node, String name, String sql) throws SQLException {
        try (Connection connection = node.connect(name)) {
            return Jdbc.query(connection, sql);
        }
    }
}
