package io.spg99.client.command.transfer;

import static io.spg99.testrules.Texts.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.io.Json;
import io.spg99.client.io.Progress;
import io.spg99.client.io.ShellCaller;
import io.spg99.client.option.SettingOptions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the commands say about scheduled jobs. */
class JobsCommandTest {

    private static final String SHOP = "/v2/tenants/acme/dbs/shop";

    private static final String JOBS = """
            [{"id": 1, "name": "a\\u001b[2J", "schedule": "0 3 * * *", "command": "DELETE\\n    FROM t", "role": "app",
              "active": true, "next_at": "2027-01-02T03:00:00Z",
              "last_run": {"id": 9, "status": "failed", "started_at": "2027-01-01T03:00:00.25Z"}},
             {"id": 2, "name": "twice", "schedule": "@daily", "command": "VACUUM", "role": "a", "active": false},
             {"id": 3, "name": "twice", "schedule": "@daily", "command": "VACUUM", "role": "b", "active": false}]""";

    private FakeApiServer platform;
    private Json shop;

    @BeforeEach
    void start() throws IOException {
        platform = new FakeApiServer();
        platform.add("acme", "shop");
        shop = platform.find("acme", "shop").orElseThrow();
    }

    @AfterEach
    void stop() {
        platform.close();
    }

    private void answerWith(boolean enabled, Json jobs) {
        platform.answers.put(
                SHOP + "/jobs",
                FakeApiServer.good(
                        200,
                        Json.object()
                                .with("enabled", enabled)
                                .with("installed", true)
                                .with("time_zone", "Europe/Berlin")
                                .with("items", jobs)
                                .with("total", jobs.items().size())));
    }

    @Test
    void theListSaysWhyNoJobCanStart() {
        Json answer = Json.parse("""
                {"enabled": true, "installed": true, "items": [], "obstacle": {"cause": "lock", "message": "it is locked"}}""");
        platform.answers.put(SHOP + "/jobs", FakeApiServer.good(200, answer));

        assertContains(platform.run("jobs", "acme/shop").toString(), "No job can start, because it is locked.");
    }

    @Test
    void theListKeepsUsersTextInOneLineAndSaysWhenJobsAreOff() {
        answerWith(true, Json.parse(JOBS));
        Outcome on = platform.run("jobs", "acme/shop");
        assertEquals(
                "1 a\uFFFD[2J 0 3 * * * app yes 2027-01-02T03:00:00Z 2027-01-01T03:00:00Z failed DELETE FROM t",
                on.out().lines().toList().get(1).replaceAll(" +", " "));
        assertContains(on.err(), "Europe/Berlin", "'spg99 jobs acme/shop --runs 1'");
        assertFalse(on.err().contains("are off"), on.err());

        answerWith(false, Json.parse(JOBS));
        Outcome off = platform.run("jobs", "acme/shop", "-o", "json");
        assertEquals(Json.parse(JOBS), Json.parse(off.out()));
        assertContains(off.err(), "Jobs are off in acme/shop", "'spg99 db set acme/shop --jobs on'");
    }

    @Test
    void runsAreFoundByTheJobsNameOrId() {
        answerWith(true, Json.parse(JOBS));
        platform.answers.put(SHOP + "/jobs/1/runs", new Api.Answer(200, """
                {"items": [{"id": 9, "status": "failed", "message": "ERROR: no\\ntable"}]}"""));

        assertContains(platform.run("jobs", "acme/shop", "--runs", "a\033[2J").out(), "failed  ERROR: no table");
        assertEquals(
                0, platform.run("jobs", "acme/shop", "--runs=1", "--limit=3").exitCode());
        assertEquals(SHOP + "/jobs/1/runs?limit=3", platform.reads.getLast());
        assertContains(platform.run("jobs", "acme/shop", "--runs", "twice").err(), "give one of the IDs 2, 3");
        assertContains(platform.run("jobs", "acme/shop", "--runs", "typo").err(), "there is no job 'typo'");
    }

    @Test
    void theSummaryHasTheNextTimeAndAnEventNamesItsKind() {
        shop.with("next_job_at", "2027-01-02T03:00:00Z");
        String shown = platform.run("db", "show", "acme/shop").out();
        assertTrue(shown.matches("(?s).*next_job_at +2027-01-02T03:00:00Z\n.*Details:.*"), shown);

        platform.answers.put("/v2/events", new Api.Answer(200, """
                data: {"tenant": "acme", "name": "shop", "kind": "job", "from": "running", "to": "failed", "reason": "x"}
                """));
        assertEquals("-  acme/shop  job failed  (x)\n", platform.run("events").out());
    }

    private Call importCall(String... options) {
        PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream());
        List<String> words = new ArrayList<>(List.of("acme/shop"));
        words.addAll(List.of(options));
        return new Call(
                TransferCommands.importCommand(),
                words,
                new ShellCaller(
                        Map.of("SPG99_URL", platform.url(), "SPG99_TOKEN", FakeApiServer.KEY),
                        Path.of(""),
                        new ByteArrayInputStream(new byte[0]),
                        nowhere,
                        nowhere,
                        Optional.empty()));
    }

    private String endImport(boolean cutover) {
        List<String> said = new ArrayList<>();
        ImportedJobs jobs = new ImportedJobs(importCall(), new Progress(said::add, said::add, Duration.ofDays(1)));
        if (cutover) {
            jobs.afterCutover();
        } else {
            jobs.afterImport();
        }
        return String.join("\n", said);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            false | false | true  | ^$
            false | true  | false | .*has 3 scheduled jobs.*are off.*db set acme/shop --jobs on.*
            true  | false | true  | ^$
            true  | true  | true  | .*has 3 scheduled jobs.*are on now.*
            """)
    void anImportTurnsJobsOnAtItsCutoverOrIfThereAreNone(boolean cutover, boolean hasJobs, boolean on, String said) {
        shop.with("jobs", false);
        answerWith(false, Json.parse(hasJobs ? JOBS : "[]"));

        String text = endImport(cutover);

        assertTrue(text.matches(said), text);
        assertEquals(on, shop.isTrue("jobs"));
    }

    @Test
    void jobsThatAreOnAtTheEndOfAnImportAreNotCalledOff_andNeedNoChange() {
        shop.with("jobs", true);
        answerWith(true, Json.parse(JOBS));

        assertContains(endImport(false), "are on now", "unschedule them there");
        assertEquals(List.of(), platform.changes);
    }

    @Test
    void aRefusalToTurnOnTheJobsOfAnImportIsOnlyAWarning() {
        shop.with("jobs", false);
        platform.answers.put(SHOP + "/jobs", FakeApiServer.error(403, "Forbidden", "this key may not"));
        assertContains(endImport(true), "still off in acme/shop", "this key may not", "--jobs on");
    }

    @Test
    void theImportsOptionJobsIsNotTheSetting() {
        Call call = importCall("--jobs", "3");

        assertEquals(3, ImportArguments.options(call).jobs());
        assertEquals(Json.object(), SettingOptions.read(call));
    }
}
