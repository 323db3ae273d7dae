package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.harness.DevProcess;
import io.spg99.tests.support.PreparedBranches;
import java.sql.SQLException;
import java.util.Map;

/** A preparation begins again after a crash and after a recovery from the bucket, and is never skipped. */
final class InterruptedMasking {

    private static final String EMAILS = "SELECT string_agg(email, ' ' ORDER BY id) FROM person";

    /** It pauses when only one of the two rows is masked. */
    private static final String SCRIPT = "UPDATE person SET email = 'first' WHERE id = 1;" + PreparedBranches.PAUSE
            + "UPDATE person SET email = 'second' WHERE id = 2";

    private InterruptedMasking() {}

    /** Leaves the script of a new branch and the script of a reset half finished. */
    static void begin(DevProcess dev) throws SQLException {
        PreparedBranches branches = new PreparedBranches(dev);
        branches.createEmpty("people");
        branches.execute("people", "CREATE TABLE person AS SELECT generate_series(1, 2) AS id, 'real' AS email");
        branches.create("older", Map.of("database", "people", "prepare", "UPDATE person SET email = 'old'"));
        PreparedBranches.inBackground(() -> branches.request("newer", Map.of("database", "people", "prepare", SCRIPT)));
        reset(branches, Map.of("prepare", SCRIPT));
        branches.awaitPaused("newer");
        assertEquals("old old", branches.text("older", EMAILS));
    }

    /** Finishes the reset, and leaves the script of the new branch half finished again. */
    static void checkAfterKill(DevProcess dev) throws SQLException {
        PreparedBranches branches = new PreparedBranches(dev);
        assertEquals("old old", branches.text("older", EMAILS));
        finish(branches, "older");
        assertEquals(
                "creating", dev.api().database("demo", "newer").get("state").asText());
        branches.awaitPaused("newer");
    }

    static void checkAfterRecovery(DevProcess dev) throws SQLException {
        PreparedBranches branches = new PreparedBranches(dev);
        assertEquals(
                "creating", dev.api().database("demo", "newer").get("state").asText());
        finish(branches, "newer");
        branches.execute("older", "DELETE FROM person");
        assertEquals("real real", branches.text("people", EMAILS));
        reset(branches, Map.of());
        finish(branches, "older");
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
