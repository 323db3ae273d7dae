package io.spg99.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Size;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.CommandLine;
import io.spg99.client.io.Failure;
import io.spg99.client.io.ShellCaller;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Help pages and suggestions for typos. They need no server. */
class HelpTest {

    static final Pattern SHELL_WORD = Pattern.compile("'[^']*'|\\S+");

    private static Outcome run(String line) {
        return FakeApiServer.run(Map.of(), Path.of(""), "", line.strip().split(" +"));
    }

    /** Returns the names of all commands and groups, and the empty name of the main page. */
    private static Stream<String> pages() {
        Stream<String> commands = Main.commands().stream()
                .filter(command -> !command.description().isEmpty())
                .flatMap(command -> Stream.of(command.name(), command.name().replaceFirst(" .*", "")));
        return Stream.concat(Stream.of(""), commands).distinct();
    }

    @Test
    void everyHelpPageHasExamplesOfItsCommandThatParse() {
        pages().forEach(page -> {
            List<String> examples = run(page + " --help")
                    .out()
                    .lines()
                    .dropWhile(line -> !line.equals("Examples:"))
                    .skip(1)
                    .takeWhile(line -> !line.isEmpty())
                    .toList();
            assertFalse(examples.isEmpty(), page);
            for (String example : examples) {
                assertTrue(example.startsWith("  spg99 " + page), example);
                parse(SHELL_WORD
                        .matcher(example)
                        .results()
                        .skip(1)
                        .map(MatchResult::group)
                        .toList());
            }
        });
    }

    private static void parse(List<String> words) {
        Command command = new CommandLine(Main.commands()).find(words).orElseThrow();
        ShellCaller caller = new ShellCaller(
                Map.of(), Path.of(""), InputStream.nullInputStream(), System.out, System.err, Optional.empty());
        new Call(command, words.subList(command.name().split(" ").length, words.size()), caller).checkArguments();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            stauts                  | unknown command 'stauts'; did you mean 'spg99 status'?
            tenants list            | unknown command 'tenants'; did you mean 'spg99 tenant'?
            dve                     | unknown command 'dve'; did you mean 'spg99 dev'?
            version                 | unknown command 'version'; did you mean 'spg99 --version'?
            delete acme             | unknown command 'delete'; did you mean 'spg99 tenant delete' or 'spg99 db delete' or 'spg99 grant delete' or 'spg99 point delete' or 'spg99 timelines delete'?
            frobnicate              | unknown command 'frobnicate'; 'spg99 --help' lists the commands
            db craete a/b           | unknown command 'db craete'; did you mean 'spg99 db create'?
            help tenant cred        | unknown command 'tenant cred'; did you mean 'spg99 tenant credentials'?
            key rotate              | unknown command 'key rotate'; use one of list, create, revoke, recover
            key                     | 'spg99 key' needs a command: list, create, revoke, recover
            db set a/b --idle=5m    | 'spg99 db set' has no option --idle; did you mean --idle-timeout?
            db stop a/b -wait       | 'spg99 db stop' has no option -wait; did you mean --wait?
            nodes --all             | 'spg99 nodes' has no option --all; its options are --output, --profile, --help
            --max_connections=200   | unknown option --max_connections; see 'spg99 --help'
            -x                      | unknown option -x; see 'spg99 --help'
            db --help --colour      | unknown option --colour; see 'spg99 --help'
            --porfile prod db list  | unknown option --porfile; did you mean --profile?
            apply platform.yaml     | unexpected argument 'platform.yaml'; for example: spg99 apply -f platform.yaml
            """)
    void anInvalidCallGetsOneLineWithTheNearestName(String call, String message) {
        assertEquals(new Outcome(Failure.WRONG_CALL, "", "spg99: " + message + "\n"), run(call));
    }

    @ParameterizedTest
    @ValueSource(strings = {"db create --help", "db set --help", "db scale --help", "db scale a/b"})
    void theSizesAreExplainedWhereOneIsChosen(String call) {
        String output = run(call).toString();
        assertTrue(output.contains("0.5 CPU, 512 MiB") && output.contains("8 CPUs, 8 GiB"), output);
        assertFalse(output.contains("PROFILE"), output);
    }

    @Test
    void theSizesAreTheDefaultsOfTheServer() throws IOException {
        String defaults = Files.readString(Path.of("../compute-actors/src/main/resources/reference.conf"))
                .replaceAll("#.*", "");
        List<List<String>> profiles = Pattern.compile("(L\\d) \\{\\s*cpus = ([\\d.]+)[,\\s]+memory = (\\d+)(\\w+)")
                .matcher(defaults)
                .results()
                .map(found -> List.of(
                        found.group(1), "%s CPU, %s %s".formatted(found.group(2), found.group(3), found.group(4))))
                .toList();
        assertEquals(profiles.toString(), Size.rows().toString().replace("CPUs", "CPU"));
    }
}
