package io.spg99.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.command.Command;
import io.spg99.client.command.CommandLine;
import io.spg99.client.io.Json;
import io.spg99.client.io.ShellCaller;
import io.spg99.settings.CheckedOutput;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs every command with an output that is full. A new command is run with its first example. */
class FullOutputTest {

    /** Whatever was asked for, in the state that ends a wait for it. */
    private static final String OBJECT = """
            "id": "1", "name": "shop", "tenant": "acme", "group": "2", "state": "STATE", "drained": true, "ready": true,
            "roles": {"gateway": {}}, "scope": "global", "permissions": ["can_create_db", "can_delete"], "path": "/",
            "at": "2027-01-01T00:00:00Z", "postgres_version": 17, "history_retention": "1d", "diff": "+",
            "states": {"ready": 1}, "parent_id": "1", "timelines": [{}],
            "operation_id": "1", "losses": [{"message": "a slot"}], "parent": "main", "dsn": "postgres://a:b@db.example:1/c",
            "dsn_template": "postgres://a:b@db.example:6432/{database}?sslmode=require\"""";

    /** The arguments of the commands whose first example needs more than this server has. */
    private static final Map<String, String> ARGUMENTS = Map.ofEntries(
            Map.entry("complete-words", "-- d"),
            Map.entry("nodes drain", "shop"),
            Map.entry("nodes undrain", "shop"),
            Map.entry("key recover", "--data ."),
            Map.entry("logs", "acme/shop"),
            Map.entry("db require-script", "acme/shop --json"),
            Map.entry("db damage", "--json"),
            Map.entry("rotate status", "--json"),
            Map.entry("point delete", "acme/shop old --json"),
            Map.entry("operations cancel", "1 --json"),
            Map.entry("apply", "-f platform.yaml --json"),
            Map.entry("inventory", "shop"),
            Map.entry("db start", "acme/shop"),
            Map.entry("db stop", "acme/shop"),
            Map.entry("db restart", "acme/shop"),
            Map.entry("db scale", "acme/shop L2"),
            Map.entry("each", "acme/* --dry-run -- true"));

    /** These print only after work in a real PostgreSQL, so ExportIT and FollowIT run them. Here only their help runs. */
    private static final Set<String> NEED_POSTGRES = Set.of("db import", "db export", "db cutover");

    @TempDir
    Path directory;

    @TempDir
    Path programs;

    /** The commands only look for these programs and ask for versions. Those of the machine may be too old or absent. */
    @BeforeEach
    void installPrograms() throws IOException {
        for (String name : List.of("psql", "pgbench", "pg_dump", "pg_restore", "true")) {
            Path program = Files.writeString(programs.resolve(name), "#!/bin/sh\necho '(PostgreSQL) 17.0'\n");
            Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
        }
    }

    static Stream<String> commands() {
        return Main.commands().stream().map(Command::name);
    }

    @ParameterizedTest
    @MethodSource("commands")
    void aCommandFailsIfItsOutputIsFull(String name) throws IOException {
        Command command = new CommandLine(Main.commands()).find(words(name)).orElseThrow();
        List<String> words = new ArrayList<>(words(name));
        if (NEED_POSTGRES.contains(name)) {
            words.add("--help");
        } else {
            if (command.find("--yes").isPresent()) {
                words.add("--yes");
            }
            words.addAll(words(Optional.ofNullable(ARGUMENTS.get(name))
                    .orElseGet(() -> command.examples().getFirst().substring(("spg99 " + name).length()))));
        }

        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        Outcome normal = run(words, printed);
        assertEquals(0, normal.exitCode(), () -> "give it ARGUMENTS that succeed: " + words + normal);
        assertTrue(printed.size() > 0, () -> "give it ARGUMENTS with which it prints: " + words + normal);

        Outcome full = runIntoFullDevice(words);
        assertEquals(1, full.exitCode(), full::toString);
        assertTrue(full.err().contains("spg99: cannot write the output: "), full::toString);
    }

    @Test
    void everyHelpFailsIfItsOutputIsFull() throws IOException {
        for (String page : List.of("--help", "db --help", "db list --help", "help db show")) {
            assertEquals(1, runIntoFullDevice(words(page)).exitCode(), page);
        }
    }

    @Test
    void aClosedPipeIsNoFailure_butItEndsAStream() throws IOException {
        for (String line : List.of("db list", "db list --watch", "events --follow")) {
            assertEquals(new Outcome(0, "", ""), runIntoClosedPipe(words(line)), line);
        }
    }

    @Test
    void aClosedPipeDoesNotEndTheWork() throws IOException {
        Files.writeString(directory.resolve("wanted.yaml"), "tenants: [acme]");
        try (FakeApiServer platform = new FakeApiServer();
                OutputStream closed = closedPipe()) {
            Outcome outcome = run(platform, words("apply -f wanted.yaml"), closed);

            assertEquals(0, outcome.exitCode(), outcome::toString);
            assertFalse(platform.changes.isEmpty());
        }
    }

    @Test
    void theOutputHasNoGapIfTheDiskGetsRoomAgain() {
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        CheckedOutput out = new CheckedOutput(
                new OutputStream() {
                    @Override
                    public void write(int value) throws IOException {
                        if (value == 'b') {
                            throw new IOException("no room");
                        }
                        written.write(value);
                    }
                },
                StandardCharsets.UTF_8);

        Stream.of("a", "b", "c").forEach(out::print);

        assertEquals("a", written.toString(StandardCharsets.UTF_8));
        assertTrue(out.failure().orElseThrow().endsWith("no room"));
    }

    private static List<String> words(String line) {
        return HelpTest.SHELL_WORD
                .matcher(line)
                .results()
                .map(word -> word.group().replace("'", ""))
                .toList();
    }

    private static OutputStream closedPipe() throws IOException {
        Pipe pipe = Pipe.open();
        pipe.source().close();
        return Channels.newOutputStream(pipe.sink());
    }

    private Outcome runIntoClosedPipe(List<String> words) throws IOException {
        try (OutputStream closed = closedPipe()) {
            return run(words, closed);
        }
    }

    private Outcome runIntoFullDevice(List<String> words) throws IOException {
        try (OutputStream full = new FileOutputStream("/dev/full")) {
            return run(words, full);
        }
    }

    private Outcome run(List<String> words, OutputStream out) throws IOException {
        try (FakeApiServer platform = new FakeApiServer()) {
            platform.moreRoutes = (method, uri, body) -> Optional.of(new Api.Answer(200, answer(uri)));
            Files.writeString(
                    Files.createDirectories(directory.resolve("secrets")).resolve("node.secret"), "secret");
            Files.writeString(
                    directory.resolve("dev.json"),
                    Json.object()
                            .with("api_url", platform.url())
                            .with("api_key", FakeApiServer.KEY)
                            .line());
            Files.writeString(directory.resolve("platform.yaml"), "tenants: [shop]");
            run(platform, List.of("login", platform.url(), "--name", "prod"), OutputStream.nullOutputStream());
            return run(
                    platform,
                    words.stream()
                            .map(word -> word.replaceFirst("^https?://.*", platform.url()))
                            .toList(),
                    out);
        }
    }

    private static String answer(URI uri) {
        String path = uri.getPath();
        String state = Stream.of("groups=drained", "nodes=drained", "operations=succeeded", "integrity=idle")
                .map(rule -> rule.split("=", -1))
                .filter(rule -> path.contains(rule[0]))
                .map(rule -> rule[1])
                .findFirst()
                .orElse("ready");
        String fields = OBJECT.replace("STATE", state) + (path.endsWith("/restore") ? ", \"restoring\": true" : "");
        if (path.endsWith("/dbs")) {
            // The command each follows the parents within a list, and no database is its own parent.
            fields = fields.replace("\"parent_id\": \"1\"", "\"parent_id\": \"2\"");
        }
        return path.equals("/v2/events")
                ? "data: {" + fields.replace('\n', ' ') + "}\n\n"
                : "{%s, \"total\": 1, \"items\": [{%1$s}]}".formatted(fields);
    }

    private Outcome run(FakeApiServer platform, List<String> words, OutputStream out) {
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        // The command login reads a key, and mcp answers this line with an error.
        String input = FakeApiServer.KEY;
        int exitCode = Main.run(
                words,
                new ShellCaller(
                        Map.of(
                                "SPG99_URL", platform.url(),
                                "SPG99_TOKEN", FakeApiServer.KEY,
                                "HOME", directory.toString(),
                                "PATH", programs.toString()),
                        directory,
                        new ByteArrayInputStream((input + "\n").getBytes(StandardCharsets.UTF_8)),
                        new CheckedOutput(out, StandardCharsets.UTF_8),
                        new PrintStream(err, true, StandardCharsets.UTF_8),
                        Optional.empty()));
        return new Outcome(exitCode, "", err.toString(StandardCharsets.UTF_8));
    }
}
