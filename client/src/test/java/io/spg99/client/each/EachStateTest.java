package io.spg99.client.each;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.client.Main;
import io.spg99.client.api.Api;
import io.spg99.client.io.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The state file of {@code spg99 each}, and how a command continues after its end by a failure or a signal. */
class EachStateTest extends EachFixture {

    private static final String ONE_BY_ONE = "shop/* --parallel 1 --state v.jsonl";

    /** The script's child waits on {@code b} for as long as the file {@code hold} exists. */
    private static final String HOLDS =
            "[ $DB != b ] || sh -c 'echo $$ >child; while [ -e hold ]; do sleep 0.05; done'; true";

    private List<String> statuses() throws IOException {
        return shop.lines("v.jsonl").stream()
                .skip(1)
                .map(Json::parse)
                .map(line -> line.text("id") + " " + line.text("status"))
                .toList();
    }

    @Test
    void theFileHasTheProgram_andALineBeforeAndAfterEachRun() throws IOException {
        expect(1, shop.each(ONE_BY_ONE, "tail -n 1 v.jsonl >during-$DB; [ $DB = a ]"));

        assertEquals("sh", Json.parse(shop.lines("v.jsonl").getFirst()).text("program"));
        assertEquals(List.of("id-a unknown", "id-a succeeded", "id-b unknown", "id-b failed"), statuses());
        assertEquals(shop.lines("v.jsonl").subList(3, 4), shop.lines("during-b"));
        assertEquals(FakeCustomers.NOW, Json.parse(read("during-b")).text("started_at"));
    }

    @Test
    void aRepetitionSkipsSuccessesByTheirIds_andRepeatsFailures() throws IOException {
        String script = "[ $DB != c ] || [ -e mended ]";
        expect(1, shop.each(ONE_BY_ONE, script));
        write("mended", "");
        shop.get("a").with("name", "renamed");
        shop.get("b").with("id", "another-b");
        forgetRuns();

        expect(0, shop.each(ONE_BY_ONE + " --rehearse", script), "Databases: 4 succeeded (1 earlier).");
        expect(0, shop.each(ONE_BY_ONE + " --rehearse", script), "Databases: 4 succeeded (4 earlier).");

        assertEquals("b~ c~ d~ b c d", shop.runs());
    }

    @Test
    void anEarlierFailureIsShownUntilItsDatabaseRunsAgain() throws IOException {
        String script = "[ $PGDATABASE != a ] && [ ! -e broken ]";
        expect(1, shop.each(ONE_BY_ONE, script));

        expect(0, shop.each(ONE_BY_ONE + " --dry-run", script), "shop/a    failed   run");
        expect(0, shop.each(ONE_BY_ONE + " --rehearse-only", script));
        write("broken", "");
        expect(1, shop.each(ONE_BY_ONE + " --rehearse", script), "1 failed (1 earlier)", "db restore shop/a --at");
    }

    @Test
    void aSuccessIsUnknownOnceItsDatabaseHasBeenRestored() throws IOException {
        String options = ONE_BY_ONE + " --canary 2 --check ./check";
        shop.databases.forEach(database -> database.with("timeline_id", "first"));
        write("check", "#!/bin/sh\n[ $PGDATABASE = a ] || [ -e mended ]")
                .toFile()
                .setExecutable(true);
        expect(1, shop.each(options, "true"), "1 succeeded, 1 without a passed check");
        write("mended", "");
        shop.get("a").with("timeline_id", "second");
        shop.get("b").with("timeline_id", "second");

        expect(1, shop.each(options, "true"), "2 databases with an unknown outcome: it was restored, reset");
        expect(0, shop.each(options + " --retry", "true"));
        expect(0, shop.each(options, "true"), "4 succeeded (4 earlier)");

        assertEquals("a b c d a b", shop.runs());
    }

    @Test
    void anUpgradeThatWasUndoneIsRepeated_andADatabaseOfTheNewVersionIsNoCanary() throws IOException {
        shop.platform.answers.put("/v2/operations/up", new Api.Answer(200, "{\"state\": \"succeeded\"}"));
        shop.get("a").with("postgres_version", 18);
        String command = "each shop/* --upgrade-to 18 --state v.jsonl --yes --canary 1 --check ./check";
        write("check", "#!/bin/sh\necho $PGDATABASE >>runs").toFile().setExecutable(true);
        expect(0, shop.run(command.split(" ", -1)), "4 succeeded");
        shop.get("d").with("postgres_version", 17);

        expect(0, shop.run(command.split(" ", -1)));

        assertEquals("18", shop.get("d").text("postgres_version"));
        assertEquals("b d", shop.runs());
    }

    @Test
    void anotherCommandAndAnotherKindOfFileAreRefused() throws IOException {
        expect(0, shop.each("shop/a --state v.jsonl", "true"));
        write("v42.sql", "DROP TABLE old");

        expect(1, shop.each(ONE_BY_ONE, "true again"), "v.jsonl belongs to another program or other arguments");
        expect(
                1,
                shop.run("each", "shop/*", "--state", "v.jsonl", "--upgrade-to", "18"),
                "another program or other arguments");
        expect(1, shop.each("shop/* --state v42.sql", "true"), "v42.sql is not a state file");

        assertEquals("DROP TABLE old", read("v42.sql"));
        assertEquals("a", shop.runs());
    }

    @ParameterizedTest
    @ValueSource(strings = {"-W secret", "-psecret", "--password=secret", "-password=secret", "db://host?pwd=secret"})
    void noArgumentReachesTheFile_butEachOneTellsCommandsApart(String arguments) throws IOException {
        String command = "each shop/a --yes --allow-unconnected --state v.jsonl -- true " + arguments;

        expect(0, shop.run(command.split(" ", -1)));
        expect(0, shop.run(command.split(" ", -1)), "(1 earlier)");
        expect(1, shop.run(command.replace("secret", "other").split(" ", -1)), "other arguments (true ");
        expect(0, shop.run(command.replace("v.jsonl", "w.jsonl").split(" ", -1)));

        assertFalse(read("v.jsonl").contains("secret"), read("v.jsonl"));
        assertNotEquals(
                Json.parse(shop.lines("v.jsonl").getFirst()).text("digest"),
                Json.parse(shop.lines("w.jsonl").getFirst()).text("digest"));
    }

    @Test
    void aLineThatACrashHasCutOffLeavesItsRunUnknown_butOtherDamageIsRefused() throws IOException {
        expect(0, shop.each("shop/a --state v.jsonl", "true"));
        String whole = read("v.jsonl");
        write("v.jsonl", whole.substring(0, whole.length() - 9));

        expect(1, shop.each(ONE_BY_ONE, "true"), "Databases: 3 succeeded, 1 with an unknown outcome.");
        assertEquals(List.of("id-a unknown", "id-b unknown"), statuses().subList(0, 2));

        write("v.jsonl", whole.strip());
        expect(0, shop.each(ONE_BY_ONE, "true"), "(1 earlier)");
        assertEquals(8, statuses().size());

        write("v.jsonl", whole.replaceFirst("\"id\"", "id"));
        expect(1, shop.each(ONE_BY_ONE, "true"), "line 2 of v.jsonl is damaged");
    }

    @Test
    void aRunThatASignalHasEndedIsUnknown_andRepeatsOnlyWithRetry() throws IOException {
        String script = "[ $DB != b ] || [ -e mended ] || kill -9 $$";
        expect(1, shop.each(ONE_BY_ONE, script), "1 database with an unknown outcome: signal 9");
        write("mended", "");

        expect(
                1,
                shop.each(ONE_BY_ONE, script),
                "Only --retry runs these again",
                "'spg99 db restore shop/b --at",
                "did not succeed; --retry runs them again");
        assertEquals("a b c d", shop.runs());
        expect(0, shop.each(ONE_BY_ONE + " --retry", script));
        assertEquals("a b c d b", shop.runs());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a   | FATAL:  transaction resolution unknown: the connection was lost while a commit may have been in progress
            a   | psql:v42.sql:7: error: connection to server was lost
            a   | django.db.utils.OperationalError: SSL SYSCALL error: EOF detected
            a   | Message    : An I/O error occurred while sending to the backend.
            a a | psql: error: connection to server at db, port 6432 failed: server closed the connection unexpectedly
            """)
    void aRunThatHasLostItsConnectionIsNotRepeated_butOneThatGotNoneIs(String runs, String output) throws IOException {
        String script = "echo '%s'; exit 2".formatted(output);

        expect(1, shop.each("shop/a --state v.jsonl", script));
        expect(1, shop.each("shop/a --state v.jsonl", script));

        assertEquals(runs, shop.runs());
    }

    @Test
    void theFileIsLockedWhileACommandRuns_andThatCanBeKilledWithItsProgram() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/setpriv")), "needs setpriv");
        Process command = startUntilHeld(ONE_BY_ONE);
        List<ProcessHandle> programs = command.children().toList();
        try {
            expect(1, shop.each(ONE_BY_ONE, HOLDS), "another 'spg99 each' is using v.jsonl");
            expect(0, shop.each(ONE_BY_ONE + " --dry-run", HOLDS), "shop/b    unknown");
            command.destroyForcibly();
            assertTrue(command.waitFor(HANG_SECONDS, TimeUnit.SECONDS));
            Awaitility.await().until(() -> programs.stream().noneMatch(program -> runs(program.pid())));
            long child = Long.parseLong(read("child").strip());
            Awaitility.await("the end of the script's child").until(() -> !runs(child));
        } finally {
            command.destroyForcibly();
            Files.delete(directory.resolve("hold"));
        }

        expect(1, shop.each(ONE_BY_ONE, HOLDS), "3 succeeded (1 earlier), 1 with an unknown outcome");
        assertEquals("a b c d", shop.runs());
    }

    @Test
    void aSignalEndsTheProgramsAndDeletesTheBranches_andTheSummaryIsPrinted() throws Exception {
        terminate(startUntilHeld(ONE_BY_ONE + " --rehearse"));
        assertEquals(4, shop.databases.size());
        assertTrue(read("output").contains("Rehearsals: 1 succeeded, 3 not run."), read("output"));

        terminate(startUntilHeld(ONE_BY_ONE));
        assertTrue(read("output").contains("1 succeeded, 1 with an unknown outcome, 2 not run."), read("output"));
        assertTrue(
                read("output")
                        .endsWith(
                                "spg99: interrupted; the same command continues, but repeats a run with an unknown outcome only with --retry\n"),
                read("output"));

        Files.delete(directory.resolve("hold"));
        expect(0, shop.each(ONE_BY_ONE + " --retry", HOLDS));
        assertEquals("a~ b~ a b b c d", shop.runs());
    }

    private void terminate(Process command) throws Exception {
        try {
            command.destroy();
            assertTrue(command.waitFor(HANG_SECONDS, TimeUnit.SECONDS));
        } finally {
            command.destroyForcibly();
        }
        assertEquals(143, command.exitValue());
        assertFalse(runs(Long.parseLong(read("child").strip())), "the signal has reached the script's child");
    }

    /** Starts the command in a JVM of its own, and returns when its script waits. */
    private Process startUntilHeld(String options) throws Exception {
        write("hold", "");
        write("child", "");
        List<String> words = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName()));
        words.addAll(FakeCustomers.words(options, HOLDS));
        ProcessBuilder builder = new ProcessBuilder(words)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile());
        builder.environment().clear();
        builder.environment().putAll(shop.environment);
        Process command = builder.start();
        Awaitility.await().until(() -> !read("child").isEmpty() || !command.isAlive());
        assertTrue(command.isAlive(), read("output"));
        return command;
    }

    /** An orphan that has ended stays in the list of processes until the machine's first process collects it. */
    private static boolean runs(long pid) {
        try {
            return !Files.readString(Path.of("/proc/" + pid + "/stat")).contains(") Z ");
        } catch (IOException e) {
            return false;
        }
    }
}
