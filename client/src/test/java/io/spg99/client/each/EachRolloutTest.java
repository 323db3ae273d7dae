package io.spg99.client.each;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The runs of {@code spg99 each} on the originals. */
class EachRolloutTest extends EachFixture {

    private Outcome withCheck(String options, String check, String script) {
        List<String> words = FakeCustomers.words(options, script);
        words.addAll(1, List.of("--check", "echo check-$PGDATABASE >>runs; " + check));
        return shop.run(words.toArray(String[]::new));
    }

    @Test
    void theCanariesRunOneAtATimeWithTheirChecks_andTheRestTogether() throws IOException {
        String untilBothRun = "case $DB in c|d) until grep -qx c runs && grep -qx d runs; do sleep 0.01; done; esac";

        expect(0, withCheck("shop/* --canary 2", "true", untilBothRun), "Databases: 4 succeeded.");

        assertTrue(shop.runs().matches("a check-a b check-b (c d|d c)"), shop.runs());
    }

    @Test
    void aFailedCheckStopsAll_andARepetitionRunsOnlyThatCheckAgain() throws IOException {
        String options = "shop/* --canary 1 --max-failures 9 --parallel 1 --state v.jsonl";
        expect(
                1,
                withCheck(options, "echo no orders; false", "true"),
                "1 database without a passed check: no orders",
                "'spg99 db restore shop/a --at");
        assertEquals("a check-a", shop.runs());

        forgetRuns();
        expect(0, withCheck(options + " --rehearse", "true", "true"));
        assertEquals("b~ c~ d~ check-a b c d", shop.runs());
    }

    @Test
    void afterAFailureNoRunStarts_butARunningOneFinishes() throws IOException {
        String script = """
                case $DB in
                    a) until grep -qx b runs; do sleep 0.01; done; exit 1 ;;
                    b) until grep -q '"failed"' v.jsonl && [ -e released ]; do sleep 0.01; done; sleep 0.5 ;;
                esac""";
        shop.before(
                "POST /a/sleep-if-unused",
                () -> directory.resolve("released").toFile().mkdir());

        expect(
                1,
                shop.each("shop/* --parallel 2 --state v.jsonl", script),
                "Databases: 1 succeeded, 1 failed, 2 not run.",
                "3 of 4 databases did not succeed; the same command continues");
    }

    @Test
    void moreFailuresCanBeAllowed() throws IOException {
        expect(1, shop.each("shop/* --parallel 1 --max-failures 2", "[ $DB = b ]"), "1 succeeded, 2 failed, 1 not run");

        assertEquals("a b c", shop.runs());
    }

    @Test
    void nothingIsUndone_butTheRestoreToTheDatabasesOwnTimeIsPrintedWithItsLimit() {
        shop.get("b").with("history_retention", "0");

        expect(
                1,
                shop.each("shop/* --max-failures 4", "false"),
                "'spg99 db restore shop/a --at " + FakeCustomers.NOW + "' undoes the run and all later commits."
                        + " It works until 2031-05-07T07:08:09Z.",
                "It keeps no history, so no restore can undo the run.");

        assertEquals(List.of(), shop.requests(".*/restore.*"));
    }

    @Test
    void databasesThatAreCreatedMeanwhileAreRehearsedAndRunToo_andDeletedOnesAreNoFailure() throws IOException {
        shop.before("POST /b/sql", () -> {
            shop.add("aa");
            shop.databases.remove(shop.get("c"));
        });

        expect(
                0,
                shop.each("shop/* --rehearse --parallel 1", "true"),
                "Created meanwhile: 1 database.",
                "Databases: 4 succeeded, 1 deleted meanwhile.");

        assertEquals("a~ b~ c~ d~ a b d aa~ aa", shop.runs());
    }

    @Test
    void noDatabaseIsStopped_andOnlyThoseThatSleptAreAskedToSleepIfUnused() {
        shop.get("b").with("state", "ready");
        shop.get("d").with("state", "booting");

        expect(1, shop.each("shop/* --parallel 1 --max-failures 2", "[ $DB != c ]"));

        assertEquals(List.of("POST /a/sleep-if-unused", "POST /c/sleep-if-unused"), shop.requests("(?!GET|.*/sql).*"));
    }

    @Test
    void aKeyThatLetsNoDatabaseSleepEarlyIsNamedOnce() {
        shop.intercept = request -> Optional.of(FakeApiServer.error(403, "Forbidden", "the key lacks can_scale"))
                .filter(any -> request.endsWith("/sleep-if-unused"));

        expect(0, shop.each("shop/* --parallel 1", "true"), "idle timeout, because the API key lacks can_scale");

        assertEquals(1, shop.requests(".*/sleep-if-unused").size());
    }

    @Test
    void aShortOutageIsAwaited_andALongOneEndsTheCommandWithoutUnknownRuns() throws IOException {
        Api.Answer away = FakeApiServer.error(503, "Unavailable", "the catalog is away");
        AtomicInteger refusals = new AtomicInteger(2);
        shop.intercept =
                request -> Optional.of(away).filter(any -> request.endsWith("/sql") && refusals.getAndDecrement() > 0);
        expect(0, shop.each("shop/a --state v.jsonl", "true"));

        shop.add("e");
        refusals.set(Integer.MAX_VALUE);
        expect(
                1,
                shop.each("shop/* --state v.jsonl --parallel 1 --max-failures 99 --timeout 0s", "true"),
                "1 succeeded (1 earlier), 3 failed, 1 not run");

        refusals.set(0);
        expect(0, shop.each("shop/* --state v.jsonl --parallel 1", "true"));
        assertEquals("a b c d e", shop.runs());
    }

    @Test
    void aKeyThatCanWakeNoDatabaseIsNotToldThatTheyStayAwake() {
        shop.intercept =
                request -> Optional.of(FakeApiServer.error(403, "Forbidden", "this API key lacks a permission"))
                        .filter(any -> request.matches(".*/(credentials|sleep-if-unused)"));

        String messages =
                expect(Failure.NOT_ALLOWED, shop.each("shop/*", "true")).err();

        assertFalse(messages.contains("stay awake"), messages);
    }

    @Test
    void aKeyThatLacksAPermissionGivesItsOwnExitCode_unlessARunHasFailedToo() throws IOException {
        Api.Answer forbidden = FakeApiServer.error(403, "Forbidden", "this API key lacks can_create_db");
        expect(1, shop.each("shop/d --state v.jsonl", "false"));
        shop.intercept = request -> Optional.of(forbidden).filter(any -> request.endsWith("/credentials"));

        expect(Failure.NOT_ALLOWED, shop.each("shop/* --parallel 1 --state v.jsonl", "false"), "lacks can_create_db");
        expect(Failure.NOT_ALLOWED, shop.each("shop/* --rehearse", "false"), "the rehearsal has failed");
        expect(Failure.NOT_ALLOWED, shop.run("each", "shop/*", "--sql", "SELECT 1"), "lacks rows");
        assertEquals("d", shop.runs());

        shop.intercept = request -> Optional.of(forbidden).filter(any -> request.equals("GET /a/credentials"));
        expect(1, shop.each("shop/* --parallel 1 --max-failures 2", "false"), "2 failed");
    }

    @Test
    void anUpgradeThatTheKeyMayCheckButNotBeginHasFailed() {
        Api.Answer forbidden = FakeApiServer.error(403, "Forbidden", "this API key lacks can_scale");
        AtomicInteger requests = new AtomicInteger();
        shop.intercept = request ->
                Optional.of(forbidden).filter(any -> request.endsWith("/upgrade") && requests.incrementAndGet() > 1);

        expect(Failure.NOT_ALLOWED, shop.run("each", "shop/a", "--upgrade-to", "18", "-y"), "Databases: 1 failed.");
    }

    @Test
    void theAnswer404OfAProxyIsAnOutageAndNoDeletion() throws IOException {
        write("list.txt", "shop/a\nshop/b\n");
        shop.intercept = request ->
                Optional.of(new Api.Answer(404, "404 page not found")).filter(any -> request.equals("GET /id-b"));

        expect(1, shop.each("--from list.txt --parallel 1 --timeout 0s", "true"), "1 succeeded, 1 failed");
    }

    @Test
    void noPasswordReachesACommandLineALogTheStateOrTheOutput() throws IOException {
        String script = """
                cat /proc/$$/cmdline >>lines; env; echo "ERROR: cannot use $JDBC_DATABASE_URL $PGPASSWORD"
                [ -n "$SPG99_REHEARSAL_OF" ] # --password=typed postgres://me:typed@db PASSWORD 'typed'""";

        Outcome outcome = expect(1, shop.each("shop/a --rehearse --state v.jsonl", script), "ERROR: cannot use jdbc:");

        String kept = outcome + read("v.jsonl") + read("v.logs/shop/a.log") + read("v.logs/shop/a.rehearsal.log");
        for (String secret : List.of(FakeCustomers.PASSWORD, "branch/password", "branch%2Fpassword")) {
            assertFalse((kept + read("lines")).contains(secret), secret);
        }
        assertFalse(kept.contains("typed"), kept);
        assertTrue(shop.lines("v.logs/shop/a.log").contains("PGPASSWORD=***"));
    }

    @Test
    void psqlThatGoesOnAfterAnErrorCountsAsFailed() throws IOException {
        write("psql", "#!/bin/sh\necho 'psql:v.sql:1: ERROR:  no such table'\n")
                .toFile()
                .setExecutable(true);

        expect(
                1,
                shop.run("each", "shop/a", "-y", "--", "./psql"),
                "no such table (psql went on: add -v ON_ERROR_STOP");
    }

    @Test
    void aFullDiskForTheLogDoesNotTurnASuccessIntoAFailure() throws IOException {
        Path logs = Files.createDirectories(directory.resolve("v.logs/shop"));
        Files.createSymbolicLink(logs.resolve("a.log"), Path.of("/dev/full"));

        expect(0, shop.each("shop/a --state v.jsonl", "printf done"), "1 succeeded");
    }

    @Test
    void aNoticeOrARowOfPsqlThatQuotesAnErrorIsNoFailure() throws IOException {
        write("psql", "#!/bin/sh\necho 'psql:v.sql:1: NOTICE:  skipped ERROR:  old'; echo ' 7 | ERROR:  no card'\n")
                .toFile()
                .setExecutable(true);

        expect(0, shop.run("each", "shop/a", "-y", "--allow-unconnected", "--", "./psql"));
    }

    @Test
    void jsonHasOneObjectForEachDatabase_andNothingElseIsOnStandardOutput() throws IOException {
        Outcome outcome = shop.each("shop/* --rehearse --parallel 1 -o json", "echo $DB; [ $PGDATABASE != b ]");

        List<Json> rows = Json.parse(expect(1, outcome).out()).items();
        assertEquals(
                List.of("succeeded", "failed", "not_run", "not_run"),
                rows.stream().map(row -> row.text("status")).toList());
        assertEquals("succeeded", rows.getLast().at("rehearsal.status").text());
        assertEquals(FakeCustomers.NOW, rows.getFirst().text("started_at"));
        assertEquals("a\n", Files.readString(directory.resolve(rows.getFirst().text("log"))));
    }

    @Test
    void theProgressHasTheTimeThatIsLeft() {
        assertEquals("0 of 1,000, 3 s", EachStage.state(0, 0, 1000, Duration.ofSeconds(3), Duration.ZERO));
        assertEquals(
                "250 of 1,000, 2 failed, about 3 min 0 s left",
                EachStage.state(250, 2, 1000, Duration.ofMinutes(1), Duration.ZERO));
        assertEquals("1 of 3, about 7 s left", EachStage.state(1, 0, 3, Duration.ofSeconds(8), Duration.ofSeconds(3)));
        assertEquals("1 of 3, 20 s", EachStage.state(1, 0, 3, Duration.ofSeconds(20), Duration.ofSeconds(15)));
    }
}
