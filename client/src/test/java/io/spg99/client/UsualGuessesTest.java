package io.spg99.client;

import static io.spg99.client.each.EachFixture.expect;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.command.Command;
import io.spg99.client.command.Help;
import io.spg99.client.database.DatabaseTable;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Output;
import io.spg99.client.io.ShellCaller;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a new user types, and what helps to find the right words. */
class UsualGuessesTest {

    @AutoClose
    private final FakeApiServer platform = new FakeApiServer();

    UsualGuessesTest() throws IOException {
        platform.add("acme", "shop", "blog");
        platform.add("other", "app");
    }

    private Outcome run(String line) {
        return platform.run(line.split(" ", -1));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            db ls                          | db list
            tenant ls --json               | tenant list -o json
            --json db list                 | db list -o json
            db list --tenant acme          | db list acme
            nodes list --help              | nodes --help
            db set acme/shop --min-size L1 | db set acme/shop --min-profile L1
            """)
    void aGuessWorks(String guess, String line) {
        assertEquals(expect(0, run(line)), run(guess));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            databases                | did you mean 'spg99 db list'?
            branches                 | did you mean 'spg99 db history' or 'spg99 db branch'?
            db branches a/b          | did you mean 'spg99 db history' or 'spg99 db branch'?
            branch list              | did you mean 'spg99 db branch' or 'spg99 db history'?
            connection-string a/b    | did you mean 'spg99 dsn'?
            roles                    | did you mean 'spg99 psql TENANT/DB
            db rm a/b                | did you mean 'spg99 db delete'?
            db wake a/b              | did you mean 'spg99 db start'?
            wake a/b                 | did you mean 'spg99 db start'?
            key rm 1                 | did you mean 'spg99 key revoke'?
            db psql a/b              | did you mean 'spg99 psql'?
            db list --format json    | did you mean --output?
            logs a/b --tail 5        | did you mean --limit?
            db set a/b --profile L2  | --size takes a size
            logs a/b -f --limit 5    | --limit does not work with --follow
            queries a/b --limit 0    | --limit must be a number from 1 to 500
            """)
    void aGuessGetsASuggestion(String guess, String suggestion) {
        expect(Failure.WRONG_CALL, run(guess), suggestion);
    }

    @Test
    void theHelpBeginsWithDailyWork_andHasEachCommandInOneGroup() {
        String help = run("--help").out();

        assertTrue(help.contains(".\n\nDaily work:\n  dev "), help);
        assertFalse(help.contains("Other commands"), "name the new command in Help.SECTIONS: " + help);
        Stream<String> own = Main.commands().stream()
                .filter(command -> !command.description().isEmpty())
                .map(Command::synopsis);
        Stream.concat(own, Help.PLATFORM.stream().map(List::getFirst))
                .forEach(name -> assertEquals(
                        1,
                        help.lines()
                                .filter(line -> line.startsWith("  " + name + "  "))
                                .count(),
                        name));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            db list --state a                       | asleep awake
            key create ci --can scale,c             | scale,create_db scale,create_tenant
            db diff acme/shop --against b           | blog
            db show -o json acme/s                  | acme/shop
            -o json db scale --timeout 5s a/b L2    | L2
            -o y                                    | yaml
            operations c                            | cancel
            db ls ac                                | acme
            db ls --wi                              | --wide
            db list --js                            | --json
            db list --state=as                      | --state=asleep
            db list --state = as                    | asleep
            db list --output =                      | json table yaml
            db scale --timeout = 5s acme/s          | acme/shop
            top --sort d                            | disk
            """)
    void aWordIsCompleted(String typed, String words) {
        assertEquals(
                words.replace(' ', '\n') + "\n",
                run("complete-words -- " + typed).out());
    }

    @Test
    void theShortListIsSortedAndFitsInAHundredColumns() {
        Instant now = Instant.parse("2027-01-04T12:00:00Z");
        for (int length = 1; length <= 63; length++) {
            Json branch = platform.database("acme", "z".repeat(length))
                    .with("state", "ready")
                    .with("parent", "shop")
                    .with("expires_at", "2027-01-07T12:00:00Z");
            List<Json> databases = List.of(branch, platform.database("acme", "shop"));
            databases.forEach(database -> database.with("current_profile", "L2")
                    .with("active_connections", 3)
                    .with("storage_bytes", 31e6)
                    .with("history_bytes", 1e6)
                    .with("last_used_at", "2027-01-04T11:55:00.5Z"));
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
            ShellCaller caller =
                    new ShellCaller(Map.of(), Path.of(""), InputStream.nullInputStream(), out, out, Optional.empty());

            DatabaseTable.printShort(new Output(caller, "table"), databases, now);

            String table = bytes.toString(StandardCharsets.UTF_8);
            assertTrue(table.lines().allMatch(line -> line.length() <= 100), table);
            assertTrue(table.contains("\nacme/" + "z".repeat(length) + " "), table);
            if (length == 4) {
                assertEquals("""
                        DATABASE   STATE   SIZE  EXPIRES  STORAGE  CLIENTS  LAST USED  PARENT
                        acme/shop  asleep  L2    -        31.0 MB  3        4m ago     -
                        acme/zzzz  awake   L2    in 3d    31.0 MB  3        4m ago     shop
                        """, table);
            }
        }
    }

    @Test
    void theConsolesLinkLogsIn_withoutTheKey() {
        platform.answers.put(
                "/v2/keys/current/login-link",
                FakeApiServer.good(201, Json.object().with("path", "/#login=once")));

        assertEquals(platform.url() + "/#login=once\n", run("console").out());
        assertEquals(
                platform.url() + "/", Json.parse(run("console --json").out()).text("console_url"));
        assertEquals(new Outcome(0, platform.url() + "/\n", ""), run("console --no-login"));
    }

    @Test
    void aLimitKeepsTheNewestEvents_andAsksOnlyForThatManyLines() {
        platform.answers.put(
                "/v2/events", new Api.Answer(200, "data: {\"id\":1}\n\ndata: {\"id\":2}\n\ndata: {\"id\":3}\n\n"));

        assertEquals("{\"id\":2}\n{\"id\":3}\n", run("events --limit 2 --json").out());
        expect(0, run("logs acme/shop --limit 7"));
        assertTrue(platform.reads.getLast().contains("limit=7"), platform.reads::toString);
        expect(0, run("queries acme/shop --limit 8"));
        assertTrue(platform.reads.getLast().contains("limit=8"), platform.reads::toString);
    }

    @Test
    void aCreationCanBeRepeated() {
        expect(
                0,
                run("db create acme/shop --if-not-exists --size L2"),
                "acme/shop already exists, and keeps its data.");

        assertEquals(List.of("PUT /v2/tenants/acme/dbs/shop"), platform.changes);
        assertEquals("{\"size\":\"L2\"}", platform.bodies.getFirst().line());
    }
}
