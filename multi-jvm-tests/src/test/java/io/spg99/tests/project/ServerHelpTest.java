package io.spg99.tests.project;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.server.cli.ServerMain;
import io.spg99.settings.CheckedOutput;
import java.io.ByteArrayOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** The help pages, completion and usage errors of the server program, including the benchmarks and the simulation. */
class ServerHelpTest {

    private static Stream<CommandLine> withSubcommands(CommandLine command) {
        return Stream.concat(
                Stream.of(command),
                command.getSubcommands().values().stream().flatMap(ServerHelpTest::withSubcommands));
    }

    @Test
    void everyHelpPageHasExamplesOfItsCommandThatParse() {
        List<CommandLine> commands = withSubcommands(ServerMain.commandLine())
                .filter(command -> !command.getCommandSpec().usageMessage().hidden())
                .toList();
        assertTrue(commands.size() > 20, "the benchmarks are among them");
        CommandLine parser = ServerMain.commandLine();
        for (CommandLine command : commands) {
            String name = command.getCommandSpec().qualifiedName();
            // A fixed width, because a wrapped example would look like two.
            command.getCommandSpec().usageMessage().autoWidth(false).width(80);
            List<String> examples = command.getUsageMessage(CommandLine.Help.Ansi.OFF)
                    .lines()
                    .dropWhile(line -> !line.equals("Examples:"))
                    .skip(1)
                    .map(String::strip)
                    .toList();
            assertFalse(examples.isEmpty(), name);
            for (String example : examples) {
                assertTrue(example.startsWith(name), example);
                parser.parseArgs(example.substring("spg99 ".length()).split(" ", -1));
            }
        }
    }

    @Test
    void everyOptionThatIsGivenTwiceAddsUpOrIsRefused() {
        int options = 0;
        for (CommandLine command : withSubcommands(ServerMain.commandLine()).toList()) {
            // A required option that is missing must not hide the error about the repeated one.
            command.getCommandSpec().parser().collectErrors(true);
            for (OptionSpec option : command.getCommandSpec().options()) {
                assertTrue(
                        samples(option).anyMatch(words -> losesNoValue(command, option, words)),
                        command.getCommandSpec().qualifiedName() + " " + option.longestName());
                options++;
            }
        }
        assertTrue(options > 100, "the benchmarks' options are among them");
    }

    /** Returns calls that repeat the option with another value. Its type accepts those of at least one call. */
    private static Stream<List<String>> samples(OptionSpec option) {
        String name = option.longestName();
        if (option.arity().max() == 0) {
            return Stream.of(List.of(name, name));
        }
        Object[] constants = option.auxiliaryTypes()[0].getEnumConstants();
        return constants == null
                ? Stream.of("", "s", "MB").map(unit -> List.of(name + "=1" + unit, name + "=2" + unit))
                : Stream.of(List.of(name + "=" + constants[0], name + "=" + constants[1]));
    }

    private static boolean losesNoValue(CommandLine command, OptionSpec option, List<String> words) {
        CommandLine.ParseResult result = command.parseArgs(words.toArray(String[]::new));
        return option.isMultiValue()
                ? option.<Object>getValue() instanceof Collection<?> values && values.size() == 2
                : result.errors().stream().anyMatch(CommandLine.OverwrittenOptionException.class::isInstance);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            dev --dtaa x      | 'spg99 dev' has no option --dtaa; did you mean --data?
            dev --gateway=1   | 'spg99 dev' has no option --gateway; did you mean --gateway-port?
            dev -h --colour   | 'spg99 dev' has no option --colour; see 'spg99 dev --help'
            dev --colour      | 'spg99 dev' has no option --colour; see 'spg99 dev --help'
            dev now           | unexpected argument 'now'; see 'spg99 dev --help'
            join --confg x    | 'spg99 join' has no option --confg; did you mean --config?
            config chekc x    | unknown command 'chekc'; did you mean 'spg99 config check'?
            bench coldstart   | unknown command 'coldstart'; did you mean 'spg99 bench cold-start'?
            bench coldstart -h | unknown command 'coldstart'; did you mean 'spg99 bench cold-start'?
            dev --dtaa x -h   | 'spg99 dev' has no option --dtaa; did you mean --data?
            verify wal --seed | 'spg99 verify wal' has no option --seed; did you mean --seeds?
            verify            | 'spg99 verify' needs a command: wal, history
            node --pki x      | give --config FILE alone, or add --roles, --data, --seeds; see 'spg99 node --help'
            """)
    void anInvalidCallGetsOneLineWithTheNearestName(String call, String message) {
        StringWriter err = new StringWriter();
        int exitCode =
                ServerMain.commandLine().setErr(new PrintWriter(err, true)).execute(call.split(" ", -1));
        assertEquals("spg99: " + message + "\n", err.toString());
        assertEquals(2, exitCode);
    }

    /** All commands end in the same method. {@code RecoveryIT} runs those that need a platform. */
    @Test
    void everyCommandFailsIfItsOutputIsFull(@TempDir Path directory) throws IOException {
        Path settings = Files.writeString(
                directory.resolve("node.conf"), "spg99.node.roles = gateway\nspg99.cluster.seeds = [\"db1:17355\"]");
        Stream<String> work = Stream.of(
                "--version",
                "config check --offline " + settings,
                "postgres list",
                "postgres ls",
                "verify wal --seeds 1",
                "verify history --seeds 1");
        CommandLine commands = ServerMain.commandLine();
        Stream<String> pages = withSubcommands(commands)
                .filter(command -> !command.getCommandSpec().usageMessage().hidden())
                .map(command -> command.getCommandSpec().qualifiedName().substring("spg99".length()) + " --help");
        for (String call : Stream.concat(work, pages).toList()) {
            StringWriter err = new StringWriter();
            try (CheckedOutput full = new CheckedOutput(new FileOutputStream("/dev/full"), StandardCharsets.UTF_8)) {
                commands.setErr(new PrintWriter(err, true));

                assertEquals(1, ServerMain.run(commands, List.of(call.strip().split(" ")), full), call + err);
            }
            assertTrue(err.toString().startsWith("spg99: cannot write the output: "), call + err);
        }
    }

    private static String output(String call) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CheckedOutput out = new CheckedOutput(bytes, StandardCharsets.UTF_8);
        assertEquals(0, ServerMain.run(ServerMain.commandLine(), List.of(call.split(" ", -1)), out), call);
        return bytes.toString(StandardCharsets.UTF_8);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            postgres ls --help     | postgres list
            help dev               | dev
            dev --data x -h        | dev
            -h doctor              | doctor
            help join --help       | join
            help bench cold-start  | bench cold-start
            """)
    void eachWayToAskForHelpGetsThePageOfItsCommand(String call, String command) {
        String page = output(call);

        assertTrue(page.startsWith("Usage: spg99 " + command + " "), page);
        assertEquals(output(command + " --help"), page);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            postgres l                 | list
            dev --gate                 | --gateway-port
            dev --data x --reset --ht  | --http-port
            dev --safekeepers e        | external
            dev --safekeepers=e        | --safekeepers=external
            doctor --output =          | json table
            doctor --output = j        | json
            help bench cold            | cold-start
            join --conf                | --config
            backup copy --he           | --help
            dev --trai                 | ''
            'config check '            | ''
            'dev --data '              | ''
            """)
    void aWordIsCompleted(String typed, String words) {
        assertEquals(
                words,
                String.join(" ", output("complete-words -- " + typed).lines().toList()));
    }

    @Test
    void theLauncherAndTheMainHelpPageKnowEachCommand() throws IOException {
        String launcher = Files.readString(Path.of("..", "spg99")).replaceFirst("(?s).*?is_server_command\\(\\)", "");
        String help = Files.readString(Path.of("../client/src/main/java/io/spg99/client/command/Help.java"));
        List<String> passedOn =
                List.of(launcher.substring(0, launcher.indexOf(')')).split("[ |]+", -1));

        ServerMain.commandLine().getSubcommands().forEach((name, command) -> {
            if (!command.getCommandSpec().usageMessage().hidden()) {
                assertTrue(passedOn.contains(name), name);
                assertTrue(help.contains("List.of(\"" + name + "\", "), name);
            }
        });
    }
}
