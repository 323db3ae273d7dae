package io.spg99.client.command.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.io.Json;
import io.spg99.client.option.MomentArgument;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Branches, restores and histories, without a terminal. */
class HistoryCommandsTest {

    private static final String DBS = "/v2/tenants/acme/dbs";
    private static final String DSN = "postgres://tnt_a:own@db.example:6432/preview?sslmode=require";

    private static final String HISTORY = """
            {"earliest": "2026-12-25T14:00:00.5Z", "earliest_lsn": "0/100", "latest": "2026-12-26T14:00:00Z",
             "latest_lsn": "0/900", "history_retention": "1d", "more_commits": true,
             "restores": [{"kind": "restore", "at": "2026-12-26T13:00:00.1Z", "database": "shop", "to_lsn": "0/200",
               "undo_lsn": "0/700", "prepared_transactions": [], "brought_back": {"logins": ["leaver"]}}],
             "notable_commits": [{"at": "2026-12-26T12:00:00.1Z", "before_lsn": "0/300", "role": "app",
               "omitted_changes": 2, "undone": true, "changes": [
                 {"kind": "delete", "object_type": "table", "name": "public.sale", "rows": 5000},
                 {"kind": "drop", "object_type": "table", "name": "a\\u001b[2J\\nb", "rows": null}]}]}
            """;

    private FakeApiServer platform;
    private Json shop;

    @BeforeEach
    void start() throws IOException {
        platform = new FakeApiServer();
        shop = add("shop").with("parent", Json.NULL);
        branch("preview", "shop");
        platform.answers.put(DBS + "/shop/history", new Api.Answer(200, HISTORY));
    }

    @AfterEach
    void stop() {
        platform.close();
    }

    private Json add(String name) {
        platform.add("acme", name);
        return platform.find("acme", name)
                .orElseThrow()
                .with("history_retention", "1d")
                .with("timeline_id", "old");
    }

    private Json branch(String name, String parent) {
        return add(name).with("parent", parent).with("parent_id", "id-" + parent);
    }

    private Outcome run(String line) {
        return platform.run(line.split(" +"));
    }

    /** Answers a restore as still in progress, and gives the database these fields for the next look at it. */
    private void restoreEndsWith(String name, String fields) {
        Json accepted = platform.database("acme", name).with("restoring", true).with("timeline_id", "old");
        platform.answers.put(DBS + "/" + name + "/restore", new Api.Answer(202, accepted.line()));
        Json database = platform.find("acme", name).orElseThrow();
        platform.afterChange = () -> Json.parse(fields).fields().forEach(database::with);
    }

    @Test
    void aRehearsalAndTheListOfOperationsNameTheAffectedObjects() {
        String operation = """
                {"id": "one", "kind": "branch", "state": "succeeded", "tenant": "acme", "database": "preview",
                 "losses": [{"kind": "stored_words", "name": "town.words", "message": "Searches can miss words."}]}""";
        Json made = platform.database("acme", "preview").with("operation_id", "one");
        platform.answers.put(DBS, new Api.Answer(201, made.line()));
        platform.answers.put("/v2/operations/one", new Api.Answer(200, operation));
        platform.answers.put("/v2/operations", new Api.Answer(200, "{\"items\": [" + operation + "]}"));

        Outcome branched = run("db branch acme/shop preview --postgres 18");
        Outcome listed = run("operations");

        assertTrue(branched.err().contains("Searches can miss words."), branched.toString());
        assertTrue(listed.out().contains("affected: stored_words town.words"), listed.toString());
    }

    @Test
    void aBranchIsAwaitedAndItsPasswordGoesToProgramsButNotToLogs() {
        Json made = platform.database("acme", "preview")
                .with("state", "creating")
                .with("dsn", DSN)
                .with("pg_password", "own");
        platform.answers.put(DBS, new Api.Answer(201, made.line()));
        Outcome table = run("db branch acme/shop acme/preview --at 2026-12-26T14:05+01 --keep-passwords"
                + " --history-retention 48h --expires 2099-01-01Z");
        assertEquals(Json.parse("""
                {"name": "preview", "history_retention": "2d", "expires_at": "2099-01-01T00:00:00Z",
                 "from": {"database": "shop", "at": "2026-12-26T13:05:00Z", "keep_passwords": true}}
                """), platform.bodies.getFirst());
        assertTrue(table.err().contains("from acme/shop as of 2026-12-26 13:05:00 UTC"), table.toString());
        assertFalse(table.toString().contains("own"), table.toString());

        Json printed = Json.parse(run("db branch acme/shop preview -o json").out());
        assertEquals(DSN, printed.get("dsn").text());
        assertEquals("stopped", printed.get("state").text());
    }

    @Test
    void aBranchsDsnHasItsOwnPassword() {
        Api.Answer login = new Api.Answer(200, Json.object().with("dsn", DSN).line());
        platform.answers.put(DBS + "/preview/credentials", login);
        platform.answers.put(DBS + "/preview/credentials/rotate", login);
        assertEquals(DSN + "\n", run("dsn acme/preview").out());
        Outcome rotated = run("db rotate acme/preview --yes -o json");
        assertEquals(List.of("POST " + DBS + "/preview/credentials/rotate"), platform.changes);
        assertFalse(rotated.toString().contains(":own"), rotated.toString());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            db branch acme/shop other/preview       | 2 | name it acme/preview
            db restore acme/shop                    | 2 | either --at MOMENT or --undo
            db restore acme/shop --undo --at 1h     | 2 | either --at MOMENT or --undo
            db restore acme/shop --at 2026-12-26Z   | 2 | to 2026-12-26 00:00:00 UTC? Its open transactions can fail.
            db restore acme/shop --at 0/300         | 2 | 'spg99 db restore acme/shop --undo' undoes this within 1d.
            db restore acme/shop --undo             | 2 | before the restore of 2026-12-26 13:00:00 UTC?
            db reset acme/preview                   | 2 | to acme/shop as of now?
            db reset acme/orphan                    | 1 | its parent acme/shop was deleted
            db reset acme/shop --yes                | 1 | is not a branch
            db rotate acme/shop --yes               | 1 | 'spg99 tenant rotate acme'
            db set acme/shop --history-retention 7  | 2 | a duration with a unit
            db set acme/shop --history-retention 6w | 2 | at most 35 days
            db set acme/shop --expires 7            | 2 | add a unit
            db delete acme/shop                     | 2 | Its branches stay, with their data: preview. Confirm with
            """)
    void nothingIsChangedWithoutAClearOrder(String call, int exitCode, String words) {
        branch("orphan", "shop").with("parent_id", "an earlier shop");
        Outcome outcome = run(call);
        assertTrue(outcome.exitCode() == exitCode && outcome.err().contains(words), outcome.toString());
        assertEquals(List.of(), platform.changes);
    }

    @Test
    void aRestoreSendsTheAbsoluteTimeThatItNames() {
        restoreEndsWith("shop", "{\"timeline_id\": \"new\"}");
        shop.with("history_retention", "0");
        Outcome outcome = run("db restore acme/shop --at 2h --yes");
        MomentArgument sent = new MomentArgument(
                Instant.parse(platform.bodies.getFirst().get("at").text()).toString());
        assertEquals(0, outcome.exitCode(), outcome.toString());
        assertEquals(
                "Restored acme/shop to " + sent + ". 'spg99 db restore acme/shop --undo' undoes this within 10m.\n",
                outcome.err());
    }

    @Test
    void aRestoreNamesWhatItBroughtBack() {
        restoreEndsWith("shop", """
                {"timeline_id": "new", "brought_back": {"logins": ["leaver", "a\\u001b[2J"], "passwords": ["app"], "locked": ["gone"],
                 "prepared_transactions": ["pay_4711"], "omitted_names": 3}}""");
        Outcome outcome = run("db restore acme/shop --at 2h --yes");
        for (String words : List.of(
                "can log in again: leaver, a\uFFFD[2J.",
                "the password of that moment: app.",
                "cannot log in: gone.",
                "ROLLBACK PREPARED: pay_4711.",
                "3 more names")) {
            assertTrue(outcome.err().contains(words), outcome.toString());
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"timeline_id": "new"}      | 0 | Restored acme/shop to its state before the restore
            {"last_error": "disk full"} | 1 | acme/shop is unchanged: disk full
            {"restoring": true}         | 5 | acme/shop is still restoring
            {"id": "another"}           | 1 | acme/shop was deleted
            """)
    void theExitCodeSaysHowTheRestoreEnded(String fields, int exitCode, String words) {
        restoreEndsWith("shop", fields);
        Outcome outcome = run("db restore acme/shop --undo --yes --timeout 0");
        assertEquals(List.of(Json.object().with("at", "0/700")), platform.bodies);
        assertTrue(outcome.exitCode() == exitCode && outcome.err().contains(words), outcome.toString());
    }

    @Test
    void anExpiryIsRemovedWithNever() {
        run("db set acme/preview --expires never");
        assertEquals(List.of(Json.object().with("expires_at", Json.NULL)), platform.bodies);
    }

    @Test
    void theHistoryHasTheWindowItsCostTheCommitsAndTheTree() {
        shop.with("storage_bytes", 30_000_000).with("history_bytes", 10_000_000).with("live_bytes", 25_000_000);
        shop.with("archive_lag_seconds", 3);
        branch("nested", "preview");
        branch("test", "shop");
        Outcome outcome = run("db history acme/shop --limit 1 --before 0/800");
        assertEquals("""
                earliest             2026-12-25T14:00:00.5Z (LSN 0/100)
                latest               2026-12-26T14:00:00Z (LSN 0/900)
                history_retention    1d
                archive_lag_seconds  3
                live_bytes           25.0 MB
                history_bytes        10.0 MB

                Restores:
                AT                    KIND     FROM  TO TIME  TO LSN  UNDO LSN  LOGINS BACK
                2026-12-26T13:00:00Z  restore  shop  -        0/200   0/700     leaver

                Notable commits:
                AT                    LSN BEFORE  ROLE  CHANGES
                2026-12-26T12:00:00Z  0/300       app   (undone) DELETE 5000 rows of public.sale, \
                DROP table a\uFFFD[2J b, and 2 more

                Branches:
                DATABASE      STATE    AS OF  EXPIRES
                shop          stopped  -      -
                ├─ preview    stopped  -      -
                │  └─ nested  stopped  -      -
                └─ test       stopped  -      -
                """, outcome.out());
        assertEquals(DBS + "/shop/history?limit=1&before=0/800", platform.reads.getFirst());
        assertTrue(outcome.err().contains("'spg99 db history acme/shop --before 0/300'"), outcome.err());

        Json printed = Json.parse(run("db history acme/shop -o json").out());
        assertEquals(Json.parse(HISTORY).get("notable_commits"), printed.get("notable_commits"));
        assertEquals(3, printed.get("branches").items().size());
    }

    @Test
    void theHistoryMentionsTheRestorePoints() {
        platform.answers.put(DBS + "/shop/restore-points", new Api.Answer(200, """
                {"items": [{"name": "closing", "state": "ready", "at": "2026-11-30T23:00:00Z", "lsn": "0/80"}]}"""));

        Outcome outcome = run("db history acme/shop");

        assertTrue(
                outcome.out().matches("(?s).*Restore points:.*closing +ready +2026-11-30T23:00:00Z.*"), outcome.out());
        Json printed = Json.parse(run("db history acme/shop -o json").out());
        assertEquals("closing", printed.items("restore_points").getFirst().text("name"));
    }

    @Test
    void theListShowsParentsAndHowFarTheBucketIsBehind() {
        shop.with("archive_lag_seconds", 3);
        List<String> lines = run("db list acme").out().lines().toList();
        assertTrue(lines.get(0).endsWith("RETENTION  ARCHIVE LAG (S)  PARENT"), lines.toString());
        assertTrue(lines.get(1).contains("  3  ") && lines.get(2).endsWith("  shop"), lines.toString());
    }
}
