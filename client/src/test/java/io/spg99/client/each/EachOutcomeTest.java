package io.spg99.client.each;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.file.Files;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code spg99 each} reports a success only for work that was done, and a failure half-way is safe. */
class EachOutcomeTest extends EachFixture {

    private static final String LOSES_CONNECTION = "echo $PGDATABASE >>lost; ";

    /** Runs a script that does not count as a login, unless it adds its database to the file {@code runs}. */
    private Outcome unconnected(String options, String script) {
        return shop.run(
                Stream.concat(Stream.of(("each -y " + options).split(" ", -1)), Stream.of("--", "sh", "-c", script))
                        .toArray(String[]::new));
    }

    @Test
    void theInputReachesEachRehearsalAndEachRun_butNoCheck() throws IOException {
        String[] words = FakeCustomers.words("shop/* --rehearse --canary 1 --check cat>checked", "cat >>got")
                .toArray(String[]::new);

        expect(0, FakeApiServer.run(shop.environment, directory, "ALTER\n", words));

        assertEquals("ALTER\n".repeat(8), read("got"));
        assertEquals("", read("checked"));
    }

    @Test
    void theFirstRunIsAlone_andStopsAllIfItHasNotConnected() throws IOException {
        Outcome outcome = unconnected("shop/* --max-failures 9", "echo once >>elsewhere");

        expect(1, outcome, "Databases: 1 failed, 3 not run.", "it may have changed another database");
        assertEquals(List.of("once"), shop.lines("elsewhere"));
        expect(0, unconnected("shop/* --allow-unconnected", "true"), "4 succeeded");
    }

    @Test
    void aToolWhoseFixedDatabaseIsTheFirstOneIsNoticedAtTheSecond() {
        expect(1, unconnected("shop/*", "echo a >>runs"), "Databases: 1 succeeded, 1 failed, 2 not run.");
    }

    @Test
    void afterLoginsToTwoDatabasesAScriptMaySkipOne_whichTheSummaryAndTheJsonName() {
        String script = "case $PGDATABASE in c*) ;; *) echo $PGDATABASE >>runs ;; esac";

        expect(
                0,
                unconnected("shop/* --rehearse", script),
                "Rehearsals: 4 succeeded.",
                "Databases: 4 succeeded.\nshop/c:\n  The program has not logged in to this database.");
        Json results =
                Json.parse(expect(0, unconnected("shop/* -o json", script)).out());
        assertEquals(
                List.of("true", "true", "false", "true"),
                results.items().stream().map(one -> one.text("logged_in")).toList());
    }

    @Test
    void theLoginsOfAnEarlierCommandAndOfRehearsalsDoNotExcuseTheFirstRun() throws IOException {
        String script = "case $PGDATABASE in c*) [ -e mended ] ;; *) echo $PGDATABASE >>runs ;; esac";
        expect(1, unconnected("shop/* --parallel 1 --state v.jsonl", script), "2 succeeded, 1 failed");
        write("mended", "");
        // The tool's configuration may have changed since then, for example to a fixed URL.
        expect(
                1,
                unconnected("shop/* --state v.jsonl", script),
                "2 succeeded (2 earlier), 1 failed, 1 not run.",
                "the program has not connected to its database");

        expect(
                1,
                unconnected("shop/* --rehearse", "[ -z $SPG99_REHEARSAL_OF ] || echo $PGDATABASE >>runs"),
                "Rehearsals: 4 succeeded.",
                "Databases: 1 failed, 3 not run.");
    }

    @Test
    void loginsThatMayBeThoseOfCustomersExcuseNoRun() {
        shop.environment.put("PGAPPNAME", "not the name of the logins");

        expect(
                1,
                unconnected("shop/* --parallel 1", "case $PGDATABASE in a | b) echo $PGDATABASE >>runs ;; esac"),
                "Databases: 2 succeeded, 1 failed, 1 not run.");
    }

    @Test
    void theSecondRunDoesNotWaitForTheEndOfTheFirst() {
        expect(0, shop.each("shop/*", "[ $DB != a ] || until grep -qx d runs; do sleep 0.05; done"), "4 succeeded");
    }

    @Test
    void aLoginWithoutAStatementIsAFailure() {
        String script = "echo $PGDATABASE >>idle";

        expect(1, shop.each("shop/* --max-failures 9", script), "4 databases failed: the program has run no statement");
        expect(0, shop.each("shop/* --allow-unconnected", script));
    }

    /** The Gateway would count the statements of a .psqlrc. */
    @Test
    void psqlWithoutAScriptFails_whateverTheGatewayHasSeen() throws IOException {
        write("psql", "#!/bin/sh\necho $PGDATABASE >>runs; cat").toFile().setExecutable(true);

        expect(1, shop.run("each", "-y", "shop/a", "--", "./psql", "-1"), "give psql -c, -f or an input");
        expect(0, shop.run("each", "-y", "shop/a", "--", "./psql", "-X1f", "v.sql"));
        expect(0, shop.run("each", "-y", "shop/a", "--", "./psql", "--command=SELECT"));
        expect(0, FakeApiServer.run(shop.environment, directory, "ALTER", "each", "-y", "shop/a", "--", "./psql"));
    }

    /** The same command would repeat a run that has failed, although it has committed. */
    @Test
    @Slow.Client
    void anOpenInputWithoutDataFailsNoLongRunIfNoGatewayReports() throws IOException {
        shop.reportsLogins = false;
        String[] words = FakeCustomers.words("shop/*", "cat").toArray(String[]::new);
        Pipe pipe = Pipe.open();

        try (InputStream silent = Channels.newInputStream(pipe.source())) {
            expect(
                    0,
                    FakeApiServer.run(shop.environment, directory, silent, words),
                    "4 succeeded",
                    "the program got an empty one");
        } finally {
            pipe.sink().close();
        }
    }

    @Test
    void aFailedLoginIsReportedAsSuch_andThreeOfThemStopTheRehearsal() {
        Outcome one = unconnected("shop/* --rehearse", "[ $SPG99_REHEARSAL_OF != shop/a ] && echo $PGDATABASE >>runs");
        expect(1, one, "Rehearsals: 3 succeeded, 1 failed.", "exit code 1 (it has not logged in)");
        assertFalse(one.err().contains("another database"), one.err());

        expect(
                1,
                unconnected("shop/* --rehearse", "false"),
                "Rehearsals: 3 failed, 1 not run.",
                "3 times without logging in");
    }

    @Test
    void withoutAGatewaysReport_aRehearsalAsksWhetherTheBranchWasWoken_andARunIsNotChecked() {
        shop.reportsLogins = false;

        expect(1, unconnected("shop/* --rehearse", "true"), "Rehearsals: 1 failed, 3 not run.");
        expect(0, shop.each("shop/* --rehearse", "true"), "nothing checks that the programs connect");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                LOSES_CONNECTION + "echo Done",
                LOSES_CONNECTION + "echo 'ERROR:  rolled back'; exit 1",
                "echo restarted >gateway; true",
                "echo 'Error: driver: bad connection'; exit 2",
                "timeout 0.01 sleep 600"
            })
    void aRunThatWasKilledOrLostItsConnectionIsUnknown_andIsNotRepeated(String script) throws IOException {
        expect(1, shop.each("shop/a --state v.jsonl", script), "1 with an unknown outcome");
        expect(1, shop.each("shop/a --state v.jsonl", script), "1 with an unknown outcome");

        assertEquals("a", shop.runs());
    }

    @Test
    void theLossOfACustomersConnectionCountsOnlyIfTheRunCannotBeToldFromIt() {
        String login =
                "{\"gateway\": \"g\", \"application_name\": \"%s\", \"login_at\": \"1\", \"used_at\": \"1\", \"lost_at\": %s}";
        String record = "{\"complete\": true, \"gateways\": [\"g\"], \"items\": [%s]}";
        EachSessions before = new EachSessions(Json.parse(record.formatted("")));
        EachSessions after = new EachSessions(
                Json.parse(record.formatted(login.formatted("web", "\"2\"") + "," + login.formatted("tool", "null"))));

        assertEquals(EachSessions.Seen.USED, after.since(before, "tool"));
        assertEquals(EachSessions.Seen.LOST, after.since(before, "a name that the tool has replaced"));
        assertEquals(EachSessions.Seen.NO_LOGIN, after.since(after, "tool"));
    }

    @Test
    void theRunTimeoutEndsARun_whateverItsExitCode() {
        Outcome outcome = shop.each("shop/a --run-timeout 1s", "trap 'exit 0' TERM; sleep 600 & wait");

        expect(1, outcome, "1 database with an unknown outcome: --run-timeout has ended the program after 1 s");
        expect(Failure.WRONG_CALL, shop.each("shop/a --run-timeout soon", "true"), "--run-timeout must be");
    }

    @Test
    void theProgressNamesTheSlowestRuns() {
        Map<String, Duration> running = new LinkedHashMap<>(Map.of("shop/a", Duration.ofSeconds(9)));
        assertEquals("", EachStage.slow(running));

        Stream.of("b", "c", "d", "e").forEach(name -> running.put(name, Duration.ofSeconds(70)));
        assertEquals(
                "; still running: b (1 min 10 s), c (1 min 10 s), d (1 min 10 s) and 1 more", EachStage.slow(running));
    }

    @Test
    void anErrorOfPostgresFailsAnyProgram_andAnotherErrorIsNamed() {
        expect(
                1,
                shop.each("shop/a", "echo 'psql:v.sql:1: ERROR:  no table'"),
                "failed: ERROR: no table (its exit code was 0)");
        expect(
                0,
                shop.each("shop/a", "echo 'Hook error: no mail'"),
                "shop/a:\n  The exit code was 0, but the output has: Hook error");
    }

    @Test
    void theDatabasesLogExplainsAFailureThatTheToolHides() {
        String log = "{\"items\": [{\"id\": 2, \"severity\": \"ERROR\", \"message\": \"no table\"}]}";
        shop.intercept = request ->
                Optional.of(new Api.Answer(200, log)).filter(any -> request.startsWith("GET /a/logs?since=2031"));

        expect(1, shop.each("shop/a", "false"), "failed: exit code 1 (the database's log has: no table)");
    }

    @Test
    void aCompleteStateFileSaysThatNothingWasRun() {
        assertFalse(shop.each("shop/* --state v.jsonl", "true").err().contains("Nothing was run"));

        expect(
                0,
                shop.each("shop/* --state v.jsonl", "true"),
                "Nothing was run: v.jsonl records a success for 4 databases. A new migration needs a new state file.");
    }

    /** Release 0.5.0 wrote the file with this command. There, a succeeded, b failed, c was killed and d did not run. */
    @Test
    void aStateFileOfThePreviousReleaseContinues() throws IOException {
        try (InputStream file = Objects.requireNonNull(getClass().getResourceAsStream("each-state-0.5.0.jsonl"))) {
            Files.copy(file, directory.resolve("v.jsonl"));
        }
        String options = "shop/* --parallel 1 --max-failures 2 --state v.jsonl";
        String script = "[ -e mended ] || case $DB in b) exit 1 ;; c) kill -9 $$ ;; esac";
        write("mended", "");

        expect(1, shop.each(options, script), "3 succeeded (1 earlier), 1 with an unknown outcome");
        expect(0, shop.each(options + " --retry", script));

        assertEquals("b d c", shop.runs());
    }

    @Test
    void aSkippedDatabaseIsInTheSummaryAndTheJson_andAProtectedOneDoesNotExpire() throws IOException {
        Stream.of("a", "b").forEach(name -> shop.get(name).with("expires_at", "2099-01-01T00:00:00Z"));
        shop.get("a").with("protected", true);
        shop.add("c_rehearsal_0123abcd").with("expires_at", "2099-01-01T00:00:00Z");

        expect(
                0,
                shop.each("shop/* --parallel 1 --skip-expiring", "true"),
                "3 succeeded, 1 skipped.\nSkipped the databases that expire: shop/b.");
        Json skipped = Json.parse(expect(0, shop.each("shop/b* --include-expiring -o json", "true"))
                .out());
        assertEquals("succeeded", skipped.items().getFirst().text("status"));
        assertEquals("a c d b", shop.runs());

        skipped = Json.parse(expect(0, shop.each("shop/* --skip-expiring -o json", "true"))
                        .out())
                .items()
                .getLast();
        assertEquals(
                List.of("shop/b", "skipped", "the databases that expire"),
                Stream.of("database", "status", "reason").map(skipped::text).toList());
        expect(0, shop.each("shop/* --include-expiring", "true"), "Databases: 4 succeeded.");
    }

    @Test
    void withoutARunTheCanariesChecksRunOnTheirBranches() throws IOException {
        write("check", "#!/bin/sh\necho $SPG99_REHEARSAL_OF >>checked; echo no orders; false")
                .toFile()
                .setExecutable(true);

        expect(
                1,
                shop.each("shop/* --rehearse-only --canary 1 --check ./check", "true"),
                "3 succeeded, 1 failed",
                "its check has failed: no orders");

        assertEquals(List.of("shop/a"), shop.lines("checked"));
    }

    @Test
    void aRehearsalHasTheSettingsThatABranchDoesNotInherit() {
        Map<String, Object> settings =
                Map.of("logical_replication", true, "autoscale", true, "min_profile", "L2", "max_profile", "L4");
        settings.forEach(shop.get("a")::with);

        expect(0, shop.each("shop/a --rehearse-only", "true"));

        settings.keySet()
                .forEach(field -> assertEquals(
                        shop.get("a").get(field), shop.branches.getFirst().get(field)));
        assertEquals("now", shop.branches.getFirst().at("from.at").text());
    }

    @Test
    void aTemplateHasItsPointDuringItsRun_andKeepsItFromAnUnknownOutcomeUntilASuccess() throws IOException {
        shop.get("b").with("parent_id", "id-a");
        String options = "shop/* --state v.jsonl --retry";
        String script = "[ $DB != a ] || { [ -e point-a ] && . ./outcome; }";

        write("outcome", "exit 1");
        expect(1, shop.each(options, script), "1 failed");
        assertFalse(Files.exists(directory.resolve("point-a")));

        write("outcome", LOSES_CONNECTION);
        expect(
                1,
                shop.each(options, script),
                "new branches that name no moment can be refused. 'spg99 point delete shop/a spg99_each'");
        write("outcome", "exit 1");
        expect(1, shop.each(options, script));
        assertTrue(Files.exists(directory.resolve("point-a")));

        write("outcome", "true");
        expect(0, shop.each(options, script));
        assertFalse(Files.exists(directory.resolve("point-a")));
        assertEquals(
                List.of("DELETE /a/migration-point", "DELETE /a/migration-point"), shop.requests("DELETE .*point.*"));
        assertEquals(List.of(), shop.requests("POST /[^a]/restore-points"));
    }

    @Test
    void theCommandFailsAsLongAsThePointOfAMigratedTemplateHoldsNewBranchesUp() throws IOException {
        shop.add("template");
        shop.intercept = request -> Optional.of(FakeApiServer.error(503, "Unavailable", "try again"))
                .filter(any -> request.startsWith("DELETE"));
        String options = "shop/template --state v.jsonl --timeout 0s";
        String advice = "'spg99 point delete shop/template spg99_each'";

        expect(1, shop.each(options, "true"), "Databases: 1 succeeded.", advice);
        expect(1, shop.each(options, "true"), "1 succeeded (1 earlier)", advice);
        Files.delete(directory.resolve("point-template"));
        expect(0, shop.each(options, "true"));

        assertEquals("template", shop.runs());
    }

    @Test
    void afterAKilledCommand_theNextOneExplainsTheOutcomeAndNamesTheTemplatesPoint() throws IOException {
        shop.add("template");
        String script = "cp v.jsonl killed.jsonl";
        expect(0, shop.each("shop/template --state v.jsonl", script));
        write("point-template", "");

        expect(
                1,
                shop.each("shop/template --state killed.jsonl", script),
                "unknown outcome: the command has ended during the run",
                "'spg99 point delete shop/template spg99_each'");
    }

    @Test
    void aTemplateIsNotMigratedWithoutItsPoint() throws IOException {
        shop.add("template");
        shop.intercept = request -> Optional.of(FakeApiServer.error(409, "Conflict", "it has 100 restore points"))
                .filter(any -> request.equals("POST /template/restore-points"));

        expect(1, shop.each("shop/template", "true"), "it has 100 restore points");

        assertEquals("", shop.runs());
    }

    @Test
    void programsGetThePlatformsAuthorityBesideTheCallersOwn_untilTheCommandEnds() throws IOException {
        shop.environment.put("NODE_EXTRA_CA_CERTS", write("ours.pem", "our CA").toString());

        expect(
                0,
                shop.each(
                        "shop/a",
                        "cat $NODE_EXTRA_CA_CERTS >node; cat $PGSSLROOTCERT >libpq; echo $PGSSLROOTCERT >name"));

        assertEquals(FakeCustomers.CA + "\nour CA", read("node"));
        assertEquals(FakeCustomers.CA, read("libpq"));
        assertFalse(Files.exists(directory.resolve(read("name").strip())));
    }
}
