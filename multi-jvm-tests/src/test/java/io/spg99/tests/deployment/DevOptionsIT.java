package io.spg99.tests.deployment;

import static io.spg99.tests.support.Exit.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.OrdinaryUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.SmallDisk;
import io.spg99.tests.support.Exit;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the options of {@code ./spg99 dev} do. */
@Slow.Deployment
class DevOptionsIT {

    private Path directory;

    @BeforeEach
    void makeDirectory() throws IOException {
        directory = DevProcess.temporaryDirectory();
    }

    @AfterEach
    void removeDirectory() throws IOException {
        FileTree.delete(directory);
    }

    private static void connect(DevProcess dev) throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(), dev.user(), dev.password())) {
            assertTrue(connection.isValid(WaitLimits.HANG_SECONDS));
        }
    }

    @Test
    void givenAnIdleTimeout_whenTheDemoDatabaseIsUsedNoLonger_thenItStops() throws Exception {
        try (DevProcess dev = DevProcess.start(directory.resolve("data"), "--idle-timeout", "1s")) {
            assertEquals("1s", idleTimeout(dev));
            connect(dev);
            dev.api()
                    .awaitDatabase(
                            "demo",
                            "app",
                            WaitLimits.HANG,
                            json -> json.path("state").asText().equals("stopped")
                                    && json.path("generation").asInt() > 1);
        }
        try (DevProcess again = DevProcess.start(directory.resolve("data"))) {
            assertEquals("1s", idleTimeout(again), "what was set stays");
        }
        try (DevProcess other = DevProcess.start(directory.resolve("data"), "--idle-timeout", "2s")) {
            assertEquals("2s", idleTimeout(other));
        }
    }

    private static String idleTimeout(DevProcess dev) {
        return dev.api().database("demo", "app").path("idle_timeout").asText();
    }

    /** As root PostgreSQL runs as another user, who must reach what was made for him, the programs included. */
    @Test
    void givenAUmaskThatLetsNobodyElseIn_whenStartedForTheFirstTime_thenDatabasesWork() throws Exception {
        Path data = directory.resolve("data");
        Process launched = DevProcess.launch(
                List.of("sh", "-c", "umask 077 && exec \"$@\"", "sh"),
                data,
                "-Dspg99.prepared=" + directory.resolve("prepared"));
        try (DevProcess dev = DevProcess.ready(launched, data)) {
            connect(dev);
            dev.api().stop("demo", "app");
            connect(dev);
        }
    }

    @Test
    void givenNoPlaceForNativeLibraries_whenStarted_thenItEndsAndSaysWhy() throws Exception {
        Path data = directory.resolve("data");
        Process launched = DevProcess.launch(data, "-Djava.io.tmpdir=" + directory.resolve("missing"));
        try {
            assertTrue(launched.waitFor(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS));
            assertEquals(1, launched.exitValue());
            String output = new String(launched.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertTrue(output.contains("cannot prepare the base image") && output.contains("zstd"), output);
        } finally {
            launched.destroyForcibly();
        }
    }

    /** In a mount namespace of the program's own, which ends with it. */
    @Test
    void givenDisksMountedForItsParts_whenStartedWithReset_thenDatabasesWork() throws Exception {
        SmallDisk.assumePossible();
        Path data = directory.resolve("data");
        String mount = """
                for part in postgres safekeepers logs; do
                    mkdir -p "$1/$part" && mount -t tmpfs -o mode=700 tmpfs "$1/$part" && mkdir "$1/$part/lost+found" || exit
                done
                shift && exec "$@"
                """;
        Process launched = DevProcess.launch(
                List.of("unshare", "--mount", "sh", "-c", mount, "sh", data.toString()), data, "--reset");
        try (DevProcess dev = DevProcess.ready(launched, data)) {
            connect(dev);
        }
    }

    @Test
    void givenADeletedDemoDatabase_whenStartedAgain_thenItStaysDeletedUntilEverythingIsForgotten() throws Exception {
        Path data = directory.resolve("data");
        String key;
        try (DevProcess first = DevProcess.start(data)) {
            key = first.get("api_key");
            assertEquals(
                    202,
                    first.api().delete("/v2/tenants/demo/dbs/app?force=true").status());
            Awaitility.await("demo database gone")
                    .atMost(WaitLimits.HANG)
                    .until(() -> first.api().get("/v2/tenants/demo/dbs/app").status() == 404);
        }
        try (DevProcess again = DevProcess.start(data)) {
            assertEquals(key, again.get("api_key"));
            assertEquals("null", again.get("dsn"));
            assertEquals(404, again.api().get("/v2/tenants/demo/dbs/app").status());
        }
        try (DevProcess anew = DevProcess.start(data, "--reset")) {
            assertNotEquals(key, anew.get("api_key"));
            assertEquals(1, anew.api().get("/v2/tenants").body().path("total").asInt());
            connect(anew);
        }
    }

    @Test
    void givenADirectoryWithoutWritePermission_whenStarted_thenOneLineSaysWhatToDo() throws Exception {
        Path closed = Files.createDirectory(
                directory.resolve("closed"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("r-xr-xr-x")));
        // Permissions do not stop root, so root starts the program as another user.
        Optional<OrdinaryUser> other = OrdinaryUser.in(directory);
        assumeTrue(other.isPresent() || !Files.isWritable(closed), "root needs setpriv to become an ordinary user");
        for (Path data : List.of(closed, closed.resolve("data"))) {
            assertRefused(other.isPresent() ? DevProcess.launch(other.get(), data) : DevProcess.launch(data), "--data");
        }
    }

    @Test
    void givenDatabasesOfAnotherArchitecture_whenStarted_thenItIsRefusedUnlessTheSettingAllowsIt() throws Exception {
        Path data = directory.resolve("data");
        DevProcess.start(data).close();
        Path record = data.resolve("objects/images/architecture");
        Files.writeString(record, Files.readString(record).startsWith("arm64") ? "x86-64\n" : "arm64\n");

        Exit exit = Exit.of(DevProcess.launch(data));

        assertEquals(1, exit.code(), exit.output());
        assertTrue(exit.output().contains("spg99: this machine is "), exit.output());
        try (DevProcess dev = DevProcess.start(data, "-Dspg99.compute.postgres.any-architecture=true")) {
            connect(dev);
        }
    }

    /** It happens to a user who gives an existing platform a new bucket, for example to have it encrypted. */
    @Test
    void givenEmptyObjectStorage_whenAPlatformThatHasRunStarts_thenItIsRefusedAndStillRunsWithItsOwn()
            throws Exception {
        Path data = directory.resolve("data");
        Path objects = data.resolve("objects");
        DevProcess.start(data).close();
        Path own = Files.move(objects, directory.resolve("own"));

        assertRefused(DevProcess.launch(data), "object storage does not have the platform");

        assertFalse(Files.exists(objects.resolve("system")));
        FileTree.delete(objects);
        Files.move(own, objects);
        try (DevProcess dev = DevProcess.start(data)) {
            connect(dev);
        }
    }

    /** It passes every check of its files, and fails only when the base image is made. */
    @Test
    void givenAnInstalledPostgresThatDoesNotWork_whenStarted_thenTheStartEndsWithTheReason() throws Exception {
        Path home = PostgresBinaries.unpack(directory.resolve("installed")).home();
        Path catalog = home.resolve("share/postgresql/postgres.bki");
        Files.delete(catalog); // It is a hard link to the file that all tests share.
        Files.writeString(catalog, "# PostgreSQL 16\n");
        List<String> wrapper = List.of("env", "SPG99_POSTGRES_HOME=" + home);
        // Another test's image of the same version must not stand in for this one's.
        String prepared = "-Dspg99.prepared=" + directory.resolve("prepared");

        Exit exit = Exit.of(DevProcess.launch(wrapper, directory.resolve("data"), prepared, StockBuilds.DEFAULT_17));

        assertEquals(1, exit.code(), exit.output());
        assertTrue(exit.output().contains("spg99: spg99.compute.postgres.home: "), exit.output());
        assertTrue(exit.output().contains("does not belong to PostgreSQL 17"), exit.output());
    }
}
