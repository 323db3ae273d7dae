package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.testrules.Ci;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.deployment.UpgradeIT;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.Exit;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.FrozenData;
import io.spg99.tests.support.ScatteredUpdates;
import io.spg99.tests.support.StockBuilds;
import io.spg99.tests.support.UpgradeSteps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** This build opens the {@linkplain FrozenData data} of each earlier release. {@code SystemDatabaseIT} opens format 1. */
@Slow.Storage
class FrozenDataIT {

    /** All databases are overdue for the scrubber, which would replace the reports that the release has stored. */
    private static final String NO_SCRUB = "-Dspg99.scrub.interval=36500d";

    private Path directory;

    static IntStream formats() {
        return IntStream.of(2, 3, 6, 7, 9, 11, 13, 17);
    }

    /** The layers of format 9 have no checksums in their groups and names. */
    static IntStream formatsWithACopy() {
        return formats().filter(format -> format >= 9);
    }

    @BeforeAll
    static void requireTheirArchitecture() {
        assumeTrue(System.getProperty("os.arch").equals("amd64"), "the frozen databases were written on x86-64");
    }

    @BeforeEach
    void makeDirectory() throws IOException {
        directory = DevProcess.temporaryDirectory();
    }

    @AfterEach
    void removeDirectory() throws IOException {
        FileTree.delete(directory);
    }

    @ParameterizedTest
    @Ci
    @MethodSource("formats")
    void whenADirectoryIsOpened_thenEveryRowAndLoginIsThere(int format) throws Exception {
        FrozenData frozen = FrozenData.unpack(format, directory);
        try (DevProcess dev = start(frozen.data())) {
            ApiClient ofThatTime = new ApiClient(dev.get("api_url"), frozen.note("api_key"));
            assertEquals(200, ofThatTime.get("/v2/tenants/demo").status());
            for (String database : frozen.ledgers()) {
                String url = dev.jdbcUrl(database);
                try (Connection role = frozen.connectAsRole(url, database)) {
                    assertEquals(frozen.note(database), FrozenData.digest(role), database);
                }
                SQLException refused = assertThrows(SQLException.class, () -> frozen.connectAsRole(url, "another"));
                assertEquals("28P01", refused.getSQLState());
                try (Connection owner = frozen.connect(url)) {
                    String write = "INSERT INTO account SELECT max(id) + 1, 7 FROM account RETURNING balance";
                    assertEquals(7, FirstColumn.number(owner, write));
                }
                UpgradeIT.assertNoDamage(dev, UpgradeSteps.DATABASES + database);
            }
            UpgradeIT.assertNoDamage(dev, "/v2/system-database");
        }
    }

    @ParameterizedTest
    @MethodSource("formats")
    void whenADirectoryIsUsedAndOpenedAgain_thenItsFeaturesWorkAndEveryCommitIsThere(int format) throws Exception {
        FrozenData frozen = FrozenData.unpack(format, directory);
        Ledger later;
        try (DevProcess dev = start(frozen.data())) {
            for (UpgradeSteps steps : frozen.features()) {
                steps.afterUpgrade(dev);
            }
            later = UpgradeIT.fill(dev, "later");
            UpgradeIT.assertNoDamage(dev, "/v2/system-database");
        }
        try (DevProcess dev = start(frozen.data())) {
            later.at(dev.jdbcUrl("later")).verify();
            for (String database : frozen.ledgers()) {
                assertRows(frozen, database, dev.jdbcUrl(database));
            }
        }
    }

    @ParameterizedTest
    @LongRunning
    @MethodSource("formatsWithACopy")
    void givenACopyOfTheBucket_thenThisBuildRecoversItAndContinuesIt(int format) throws Exception {
        FrozenData frozen = FrozenData.unpack(format, directory);
        ScatteredUpdates patched = frozen.scatteredUpdates();
        BucketRecovery recovery = new BucketRecovery(frozen.data());
        recovery.backUpKeys();
        try (DevProcess dev = recoverDuplicate(frozen.copy(), "first")) {
            patched.assertRowsIn(dev, "app");
            patched.assertRowsIn(dev, "preview");
        }

        Ledger later;
        try (DevProcess dev = start(frozen.data())) {
            later = UpgradeIT.fill(dev, "later");
            UpgradeSteps.execute(dev, "app", "CREATE TABLE added AS SELECT 7");
            assertRows(frozen, "killed", dev.jdbcUrl("killed"));
            for (String database : List.of("app", "later", "killed")) {
                dev.api().stop("demo", database);
                dev.api().awaitSnapshot("demo", database, WaitLimits.HANG);
            }
        }
        List<ListedObject> layers = layersIn(frozen.copy());
        BucketRecovery.succeed(recovery.startCopy(frozen.copy(), "--wait", "0", "--verify-within", "0"));
        assertTrue(
                !layers.isEmpty() && layersIn(frozen.copy()).containsAll(layers), "the pass has stored a layer again");
        try (DevProcess dev = recoverDuplicate(frozen.copy(), "second")) {
            patched.assertRowsIn(dev, "app");
            assertEquals("7", UpgradeSteps.execute(dev, "app", "TABLE added"));
            later.at(dev.jdbcUrl("later")).verify();
            assertRows(frozen, "killed", dev.jdbcUrl("killed"));
        }
    }

    @Test
    @LongRunning
    void givenADirectoryOfFormatTwo_whenItIsBranchedAndRecoveredFromItsBucket_thenEveryCommitIsThere()
            throws Exception {
        FrozenData frozen = FrozenData.unpack(2, directory);
        BucketRecovery recovery = new BucketRecovery(frozen.data());
        recovery.backUpKeys();
        // That release has archived no WAL of so young a catalog.
        Exit early = Exit.of(recovery.startRecover("--check"));
        assertTrue(early.code() == 1 && early.output().contains("Earlier releases"), early.output());
        try (DevProcess dev = start(frozen.data())) {
            BucketRecovery.branch(dev, "killed", "preview");
            recovery.awaitCheck("demo/preview");
            recovery.destroy(dev);
        }
        recovery.recover("--yes", "--force");
        try (DevProcess dev = start(frozen.data())) {
            assertRows(frozen, "killed", dev.jdbcUrl("killed"));
            assertRows(frozen, "killed", dev.jdbcUrl("preview"));
        }
    }

    private static DevProcess start(Path data) {
        return DevProcess.start(data, StockBuilds.DEFAULT_17, NO_SCRUB);
    }

    private static void assertRows(FrozenData frozen, String database, String url) throws SQLException {
        try (Connection owner = frozen.connect(url)) {
            assertEquals(frozen.note(database), FrozenData.digest(owner), url);
        }
    }

    private static List<ListedObject> layersIn(Path copy) throws IOException {
        return LocalObjectStore.forReading(copy).describe("timelines/").stream()
                .filter(object -> object.key().contains("/layers/"))
                .toList();
    }

    private DevProcess recoverDuplicate(Path copy, String name) throws Exception {
        Path data = Files.createDirectory(directory.resolve(name));
        BucketRecovery.succeed(new ProcessBuilder(
                        "cp", "-a", copy.toString(), data.resolve("objects").toString())
                .start());
        new BucketRecovery(data).recover("--yes");
        return start(data);
    }
}
