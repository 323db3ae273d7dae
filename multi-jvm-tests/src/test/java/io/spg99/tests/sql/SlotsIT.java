package io.spg99.tests.sql;

import static io.spg99.testrules.Waits.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.WriterAgent;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.FirstColumn;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The life of logical slots that are used through SQL, on a platform with a short retention and a small limit. */
@Slow.Sql
class SlotsIT {

    private static final String APP = "/v2/tenants/demo/dbs/app";
    private static final String SLOTS =
            "SELECT slot_name FROM pg_replication_slots WHERE plugin IS NOT NULL ORDER BY 1";
    private static final String CREATE = "SELECT pg_create_logical_replication_slot('%s', 'test_decoding')";
    private static final String CHANGES = "SELECT regexp_replace(data, '.*INSERT: |\\[\\w+]', '', 'g')"
            + " FROM pg_logical_slot_get_changes('%s', NULL, NULL) WHERE data !~ '^(BEGIN|COMMIT)'";

    private final Path directory;
    private DevProcess dev;

    SlotsIT() throws IOException {
        directory = DevProcess.temporaryDirectory();
        dev = start(directory);
    }

    private static DevProcess start(Path directory) {
        return DevProcess.start(
                directory.resolve("data"),
                Map.of("SPG99_SNAPSHOT_RETENTION", "1s"),
                "--idle-timeout",
                "never",
                "-Dspg99.compute.slots.max-wal=40MiB");
    }

    @AfterEach
    void stop() throws IOException {
        dev.close();
        FileTree.delete(directory);
    }

    @Test
    void givenASlot_thenItLosesNoChange_untilALimitARestoreOrTheSettingDropsIt() throws Exception {
        execute("CREATE TABLE item (n int, old text)");
        turn(true);
        fillSegments(2);
        execute(CREATE.formatted("feed"));

        restartsAmongRunningTransactionsAfterASleep();
        survivesTheLossOfItsNode();
        isDroppedAtItsLimit();
        isNotInABranchOrARestore();
        endsWithTheSetting();
    }

    /** Row 2 needs the stored snapshot, rows 3 and 4 the rewrite mappings, and all of them the hold on the archive. */
    private void restartsAmongRunningTransactionsAfterASleep() throws Exception {
        String restart = "SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = 'feed'";
        List<String> created = query(restart);
        try (Connection first = connect("app");
                Connection second = connect("app")) {
            first.setAutoCommit(false);
            second.setAutoCommit(false);
            FirstColumn.strings(first, "INSERT INTO item VALUES (1, 'a') RETURNING n");
            WriterAgent.ofDemo(dev).checkpoint();
            FirstColumn.strings(second, "INSERT INTO item VALUES (2, 'b') RETURNING n");
            first.commit();
            WriterAgent.ofDemo(dev).checkpoint();
            assertEquals(List.of("n:1 old:'a'"), query(CHANGES.formatted("feed")));
            // The second call moves the slot to the first checkpoint.
            assertEquals(List.of(), query(CHANGES.formatted("feed")));
            second.commit();
        }
        assertNotEquals(created, query(restart));
        execute(
                "BEGIN; INSERT INTO item VALUES (3, 'c'); ALTER TABLE item DROP old; INSERT INTO item VALUES (4); COMMIT",
                "VACUUM FULL pg_attribute");
        fillSegments(2);
        sleep();
        execute("VACUUM pg_attribute, pg_class", "INSERT INTO item VALUES (5)");
        sleep();
        assertEquals(
                200,
                dev.api().call("PATCH", APP, "{\"history_retention\":\"0\"}").status());
        await("the WAL before the slot is deleted", () -> hasObjects("wal-begin"));

        JsonNode shown = dev.api().get(APP).body().path("slots").path(0);
        assertEquals("feed", shown.path("name").asText());
        assertTrue(shown.path("lag_bytes").asLong() > 4 << 20, shown::toString);
        assertEquals(List.of("n:2 old:'b'", "n:3 old:'c'", "n:4", "n:5"), query(CHANGES.formatted("feed")));
    }

    private void survivesTheLossOfItsNode() throws Exception {
        execute("SELECT pg_copy_logical_replication_slot('feed', 'copy')", "SELECT pg_drop_replication_slot('feed')");
        execute("INSERT INTO item VALUES (6)");
        dev.kill();
        dev = start(directory);

        assertEquals(List.of("copy"), query(SLOTS));
        assertEquals(List.of("n:6"), query(CHANGES.formatted("copy")));
        execute("SELECT pg_drop_replication_slot('copy')");
    }

    private void isDroppedAtItsLimit() throws Exception {
        execute(CREATE.formatted("forgotten"));
        fillSegments(7);
        execute(CREATE.formatted("newer"));
        awaitDatabase(json -> json.at("/slots/0/warning").asText().contains("the limit is 40 MiB"));
        await("the gauge", () -> dev.api().text("/metrics").matches("(?s).*\nspg99_slot_limit_ratio 0\\.[5-9].*"));
        await("the warning", () -> slotEvents().equals(List.of("at_risk")));

        fillSegments(4);

        await("the drop", () -> slotEvents().equals(List.of("dropped", "at_risk")));
        assertEquals(List.of("newer"), query(SLOTS));
        assertTrue(dev.api().text("/metrics").contains("spg99_slots_dropped_total 1"));
        assertEquals(
                List.of("1"),
                query("SELECT count(DISTINCT (restart_lsn, catalog_xmin::text)) FROM pg_replication_slots"
                        + " WHERE catalog_xmin IS NOT NULL"),
                "the keeper keeps only what the other slot needs");
    }

    private void isNotInABranchOrARestore() throws Exception {
        String body = "{\"name\":\"branch\",\"logical_replication\":true,\"from\":{\"database\":\"app\"}}";
        assertEquals(201, dev.api().post("/v2/tenants/demo/dbs", body).status());
        try (Connection branch = connect("branch")) {
            assertEquals(List.of("logical"), FirstColumn.strings(branch, "SHOW wal_level"));
            assertEquals(List.of(), FirstColumn.strings(branch, SLOTS));
        }
        assertEquals(202, dev.api().post(APP + "/restore", "{\"at\":\"now\"}").status());
        awaitDatabase(json ->
                !json.path("restoring").asBoolean() && json.path("slots").isEmpty());
        assertEquals(List.of(), query(SLOTS));
    }

    private void endsWithTheSetting() throws Exception {
        execute(CREATE.formatted("last"), "CREATE ROLE reader REPLICATION");
        assertTrue(hasObjects("readers"));

        turn(false);

        assertFalse(hasObjects("readers"));
        assertTrue(dev.api().get(APP).body().path("slots").isEmpty());
        assertEquals(List.of("spg99_quorum"), query("SELECT slot_name FROM pg_replication_slots WHERE NOT temporary"));
        SQLException refused = assertThrows(
                SQLException.class,
                () -> execute("SET ROLE reader", "SELECT pg_create_physical_replication_slot('s')"));
        assertTrue(refused.toString().contains("logical_replication"), refused::toString);
        turn(true);
        assertEquals(List.of(), query(SLOTS));
    }

    /** The database is running, so a handoff applies the setting, and a session goes on. */
    private void turn(boolean on) throws SQLException {
        try (Connection session = connect("app")) {
            long before = awaitReady().path("generation").asLong();
            assertEquals(
                    200,
                    dev.api()
                            .call("PATCH", APP, "{\"logical_replication\":" + on + "}")
                            .status());
            awaitDatabase(json -> json.path("generation").asLong() > before);
            assertEquals(List.of(on ? "logical" : "replica"), FirstColumn.strings(session, "SHOW wal_level"));
        }
    }

    /** The message makes each transaction wait for the quorum. Consumers must not get it, because of its prefix. */
    private void fillSegments(int count) throws Exception {
        awaitReady();
        for (int i = 0; i < count; i++) {
            WriterAgent.ofDemo(dev)
                    .number("SELECT txid_current(), pg_switch_wal(), pg_logical_emit_message(true, 'spg99', '')");
        }
    }

    private void sleep() {
        awaitReady();
        dev.api().stop("demo", "app");
        dev.api().awaitSnapshot("demo", "app", WaitLimits.HANG);
    }

    private List<String> slotEvents() {
        return dev.api().get("/v2/activity?kind=slot").body().findValuesAsText("to");
    }

    private boolean hasObjects(String prefix) {
        String timeline = dev.api().get(APP).body().path("timeline_id").asText();
        String[] names = dev.data()
                .resolve("objects/timelines/" + timeline + "/" + prefix)
                .toFile()
                .list();
        return names != null && names.length > 0;
    }

    private JsonNode awaitReady() {
        return awaitDatabase(json -> json.path("state").asText().equals("ready"));
    }

    private JsonNode awaitDatabase(Predicate<JsonNode> wanted) {
        return dev.api().awaitDatabase("demo", "app", WaitLimits.HANG, wanted);
    }

    private Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(database), dev.user(), dev.password());
    }

    private List<String> query(String sql) throws SQLException {
        try (Connection connection = connect("app")) {
            return FirstColumn.strings(connection, sql);
        }
    }

    private void execute(String... statements) throws SQLException {
        try (Connection connection = connect("app");
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }
}
