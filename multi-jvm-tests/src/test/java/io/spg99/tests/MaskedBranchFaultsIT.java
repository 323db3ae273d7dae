package io.spg99.tests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.storage.file.FileTree;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.process.DevProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A preparation begins again after a crash and after a recovery from the bucket, and is never skipped. */
@Slow
class MaskedBranchFaultsIT {

    private static final String EMAILS = "SELECT string_agg(email, ' ' ORDER BY id) FROM person";

    /** It pauses when only one of the two rows is masked. */
    private static final String SCRIPT = "UPDATE person SET email = 'first' WHERE id = 1;" + PreparedBranches.PAUSE
            + "UPDATE person SET email = 'second' WHERE id = 2";

    private final Path directory;

    MaskedBranchFaultsIT() throws IOException {
        directory = DevProcess.temporaryDirectory();
    }

    @AfterEach
    void removeDirectory() throws IOException {
        FileTree.delete(directory);
    }

    @Test
    void givenHalfFinishedScripts_whenThePlatformIsKilledAndThenLost_thenEveryBranchIsWhollyMasked() throws Exception {
        Path data = directory.resolve("data");
        BucketRecovery recovery = new BucketRecovery(data);
        try (DevProcess dev = DevProcess.start(data)) {
            PreparedBranches branches = new PreparedBranches(dev);
            branches.execute("app", "CREATE TABLE person AS SELECT generate_series(1, 2) AS id, 'real' AS email");
            branches.create("older", Map.of("database", "app", "prepare", "UPDATE person SET email = 'old'"));
            PreparedBranches.inBackground(
                    () -> branches.request("newer", Map.of("database", "app", "prepare", SCRIPT)));
            reset(branches, Map.of("prepare", SCRIPT));
            branches.awaitPaused("newer");
            assertEquals("old old", branches.text("older", EMAILS));
            dev.kill();
        }
        try (DevProcess dev = DevProcess.start(data)) {
            PreparedBranches branches = new PreparedBranches(dev);
            assertEquals("old old", branches.text("older", EMAILS));
            finish(branches, "older");
            assertEquals(
                    "creating", dev.api().database("demo", "newer").get("state").asText());
            branches.awaitPaused("newer");
            branches.createEmpty("last");
            recovery.backUpKeys();
            recovery.awaitCheck("demo/last");
            recovery.destroy(dev);
        }
        recovery.recover("--yes", "--force");
        try (DevProcess dev = DevProcess.start(data)) {
            PreparedBranches branches = new PreparedBranches(dev);
            assertEquals(
                    "creating", dev.api().database("demo", "newer").get("state").asText());
            finish(branches, "newer");
            branches.execute("older", "DELETE FROM person");
            assertEquals("real real", branches.text("app", EMAILS));
            reset(branches, Map.of());
            finish(branches, "older");
        }
    }

    private static void reset(PreparedBranches branches, Map<String, String> from) {
        PreparedBranches.inBackground(() ->
                branches.api().post(branches.path("older") + "/restore", PreparedBranches.json(Map.of("from", from))));
        branches.awaitPaused("older");
    }

    private static void finish(PreparedBranches branches, String name) throws SQLException {
        branches.release(name);
        branches.settled(name);
        assertEquals("first second", branches.text(name, EMAILS));
    }
}
