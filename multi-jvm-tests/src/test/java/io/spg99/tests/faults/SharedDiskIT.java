package io.spg99.tests.faults;

import static io.spg99.testrules.Waits.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.Program;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.SmallDisk;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** The servers and the Safekeepers of {@code dev} share one small disk. The bucket is elsewhere. */
@Slow.Faults
class SharedDiskIT {

    private static final long MIB = 1 << 20;
    private static final long SHARE = 16 * MIB;

    /** A second major version has its own programs and base image. */
    private static final long SECOND_VERSION = StockBuilds.TESTED == 17 ? 0 : 110 * MIB;

    private static final long DISK = 768 * MIB + 2 * SECOND_VERSION;

    /** On a small disk, half is never lent. */
    private static final long RESERVE = DISK / 2;

    /** Each has a page of its own, so a table has little WAL but is larger than all that the disk can lend. */
    private static final int ROWS = 40_000;

    /** The disk is large until the table has been loaded. */
    private static final String MOUNT = """
            mkdir "$1/disk" && mount -t tmpfs -o size=4g,mode=711 tmpfs "$1/disk" || exit
            for part in postgres safekeepers; do
              mkdir -p "$1/disk/$part" "$1/data/$part" && mount --bind "$1/disk/$part" "$1/data/$part" || exit
            done
            shift && exec "$@"
            """;

    private static final String CHECKSUM = "SELECT sum(hashtext(body)::bigint * id) FROM %s";
    private static final String ROW_SOURCE =
            "(SELECT id, repeat(md5(id::text), 13) AS body FROM generate_series(%d, %d) id) AS source";

    @Test
    void givenTwoLargeDatabasesAndALoad_whenTheyShareASmallDisk_thenNoWriteFailsAndEachKeepsItsShare()
            throws Exception {
        SmallDisk.assumePossible();
        assumeTrue(Program.find("pg_amcheck").isPresent(), "needs pg_amcheck: run .ci/install");
        Path home = DevProcess.temporaryDirectory();
        Path data = home.resolve("data");
        Process process = DevProcess.launch(
                List.of("unshare", "--mount", "sh", "-c", MOUNT, "sh", home.toString()),
                data,
                "--idle-timeout",
                "never",
                "-Dspg99.compute.soft-cache-limits=true",
                "-Dspg99.compute.profiles.L1.cache-limit=" + SHARE);
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
                DevProcess dev = DevProcess.ready(process, data)) {
            Path disk = SmallDisk.seenBy(process.pid(), home.resolve("disk"));
            createDatabases(dev);
            await("the disk is small", () -> used(disk) < RESERVE - 8 * SHARE && shrink(process, home));

            try (Connection first = dev.connect("app");
                    Connection second = dev.connect("twin");
                    Connection loader = dev.connect("loaded")) {
                String expected = value(loader, CHECKSUM.formatted(ROW_SOURCE.formatted(1, ROWS)));
                // The Pageserver may still be using the disk's room, so the scan is repeated.
                await("the first database borrows", () -> {
                    String checksum = value(first, CHECKSUM.formatted("item"));
                    if (!checksum.equals(expected)) {
                        throw new IllegalStateException("wrong checksum: expected=" + expected + " actual=" + checksum);
                    }
                    return borrowed(dev) > SHARE;
                });

                List<Future<String>> work = threads.invokeAll(List.<Callable<String>>of(
                        () -> value(first, CHECKSUM.formatted("item")),
                        () -> value(second, CHECKSUM.formatted("item")),
                        () -> load(loader)));
                assertEquals(expected, work.get(0).get());
                assertEquals(expected, work.get(1).get());
                assertEquals(
                        value(first, CHECKSUM.formatted(ROW_SOURCE.formatted(1, ROWS / 2))),
                        work.get(2).get());

                fillUntil(disk, () -> resident(first) <= SHARE && resident(second) <= SHARE);
                for (Connection reader : List.of(first, second)) {

                    assertTrue(resident(reader) >= SHARE * 3 / 4, "it keeps its share: " + resident(reader));
                }
                for (String database : List.of("app", "twin", "loaded")) {
                    assertPassesAmcheck(dev, database);
                }
            }
            assertNoFullDiskIn(data.resolve("logs"));
        } finally {
            process.destroyForcibly().waitFor();
            FileTree.delete(home);
        }
    }

    @Test
    void givenRowsWithoutHintBits_whenQueriesAndThenScatteredUpdatesRun_thenTheCacheReturnsToItsHardLimit()
            throws Exception {
        Path home = DevProcess.temporaryDirectory();
        try (DevProcess dev =
                DevProcess.start(home.resolve("data"), "-Dspg99.compute.profiles.L1.cache-limit=" + SHARE)) {
            assertEquals(
                    200,
                    dev.api()
                            .call("PATCH", "/v2/tenants/demo/dbs/app", "{\"autoscale\": false}")
                            .status());
            try (Connection connection = dev.connect()) {
                value(
                        connection,
                        "CREATE TABLE item WITH (fillfactor = 10, autovacuum_enabled = off) AS SELECT * FROM "
                                + ROW_SOURCE.formatted(1, ROWS / 2));
            }
            dev.api().stop("demo", "app");
            dev.api().awaitSnapshot("demo", "app", WaitLimits.HANG);
            try (Connection connection = dev.connect()) {
                String expected = value(connection, CHECKSUM.formatted(ROW_SOURCE.formatted(1, ROWS / 2)));

                assertEquals(expected, value(connection, CHECKSUM.formatted("item")));

                // One query reads both, because the view shows zeros at first.
                String evicted =
                        "SELECT evictions > %d AND resident_bytes < %d FROM spg99.cache".formatted(ROWS / 4, 4 * SHARE);
                await(
                        "blocks with hint bits are evicted",
                        () -> value(connection, evicted).equals("t"));
                assertEquals(expected, value(connection, CHECKSUM.formatted("item")));

                // This changes four times the limit with less than 1 MB of WAL.
                String before = value(connection, "SELECT pg_current_wal_lsn()");
                value(connection, "UPDATE item SET id = id WHERE id % 5 < 2");
                // An eviction is due only when a sixteenth of the limit has been added.
                String exceeding =
                        "SELECT (c, s) FROM spg99.cache c, spg99.status s WHERE snapshot_lsn <= '%s' OR resident_bytes > %d"
                                .formatted(before, SHARE + SHARE / 16);
                Awaitility.await("changed blocks are evicted")
                        .atMost(WaitLimits.HANG)
                        .untilAsserted(() -> assertEquals("", value(connection, exceeding)));
                assertEquals(expected, value(connection, CHECKSUM.formatted("item")));
            }
        } finally {
            FileTree.delete(home);
        }
    }

    private static void assertPassesAmcheck(DevProcess dev, String database) throws IOException, InterruptedException {
        ProcessBuilder command = new ProcessBuilder(
                        Program.find("pg_amcheck").orElseThrow().toString(),
                        "--host=" + dev.get("gateway_host"),
                        "--port=" + dev.get("gateway_port"),
                        "--username=" + dev.user(),
                        "--table=item",
                        "--heapallindexed",
                        database)
                .redirectErrorStream(true);
        command.environment().put("PGPASSWORD", dev.password());
        Process check = command.start();
        assertEquals("", new String(check.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
        assertEquals(0, check.waitFor());
    }

    private static void createDatabases(DevProcess dev) throws SQLException {
        create(dev, "{\"name\": \"loaded\"}");
        try (Connection connection = dev.connect("app")) {
            value(connection, "CREATE EXTENSION amcheck");
            value(
                    connection,
                    "CREATE TABLE item (id int PRIMARY KEY, body text) WITH (fillfactor = 10, autovacuum_enabled = off)");
            value(connection, "INSERT INTO item SELECT * FROM " + ROW_SOURCE.formatted(1, ROWS));
            // Otherwise the first scan would write hint bits, and so make every block dirty.
            value(connection, "VACUUM (FREEZE) item");
        }
        dev.api().stop("demo", "app");
        dev.api().awaitSnapshot("demo", "app", WaitLimits.HANG);
        create(dev, "{\"name\": \"twin\", \"from\": {\"database\": \"app\", \"at\": \"now\"}}");
    }

    private static void create(DevProcess dev, String json) {
        ApiClient.Answer answer = dev.api().post("/v2/tenants/demo/dbs", json);
        assertEquals(201, answer.status(), answer.body()::toString);
    }

    private static boolean shrink(Process dev, Path home) {
        return Program.succeeds(
                "nsenter",
                "--mount",
                "--target",
                String.valueOf(dev.pid()),
                "mount",
                "-o",
                "remount,size=" + DISK,
                home.resolve("disk").toString());
    }

    /** Returns the checksum of what it has loaded. */
    private static String load(Connection connection) throws SQLException {
        value(connection, "CREATE EXTENSION amcheck");
        value(connection, "CREATE TABLE item (id int PRIMARY KEY, body text)");
        for (int done = 0; done < ROWS / 2; done += 1000) {
            value(connection, "INSERT INTO item SELECT * FROM " + ROW_SOURCE.formatted(done + 1, done + 1000));
        }
        return value(connection, CHECKSUM.formatted("item"));
    }

    /** Takes the space that the caches give back, as another program would. */
    private static void fillUntil(Path disk, Callable<Boolean> givenBack) throws IOException {
        try (OutputStream filler = Files.newOutputStream(disk.resolve("filler"))) {
            await("all is given back", () -> {
                while (disk.toFile().getUsableSpace() > RESERVE - 2 * SHARE) {
                    filler.write(new byte[(int) MIB]);
                }
                return givenBack.call();
            });
        }
    }

    private static void assertNoFullDiskIn(Path logs) throws IOException {
        try (Stream<Path> files = Files.walk(logs)) {
            List<Path> all =
                    files.filter(file -> file.toString().endsWith(".log")).toList();
            assertTrue(!all.isEmpty(), "there is a log");
            for (Path log : all) {
                assertEquals(
                        List.of(),
                        Files.readAllLines(log).stream()
                                .filter(line -> line.contains("No space left") || line.contains("disk is full"))
                                .toList());
            }
        }
    }

    private static long borrowed(DevProcess dev) {
        return dev.api()
                .get("/v2/nodes/storage")
                .body()
                .at("/compute_disks/0/borrowed_bytes")
                .asLong();
    }

    private static long used(Path disk) {
        return disk.toFile().getTotalSpace() - disk.toFile().getFreeSpace();
    }

    private static long resident(Connection connection) throws SQLException {
        return Long.parseLong(value(connection, "SELECT resident_bytes FROM spg99.cache"));
    }

    private static String value(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
            try (ResultSet rows = statement.getResultSet()) {
                return rows != null && rows.next() ? String.valueOf(rows.getString(1)) : "";
            }
        }
    }
}
