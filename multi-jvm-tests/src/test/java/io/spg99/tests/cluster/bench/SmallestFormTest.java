package io.spg99.tests.cluster.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.server.cli.ServerMain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Every benchmark and every row has a smallest form, and the commands of the manual's page parse. */
class SmallestFormTest {

    /** Each call replaces the values of the previous one. Making a new parser takes much longer. */
    private static final CommandLine PARSER = ServerMain.commandLine();

    private static final Pattern SHOWN_COMMAND = Pattern.compile("`\\./spg99 (bench [^`]+)`");

    private static Stream<CommandSpec> benchmarks() {
        return Objects.requireNonNull(PARSER.getSubcommands().get("bench")).getSubcommands().values().stream()
                .map(CommandLine::getCommandSpec)
                .filter(command -> !command.usageMessage().hidden());
    }

    private static CommandSpec parse(List<String> arguments) {
        return PARSER.parseArgs(arguments.toArray(String[]::new))
                .asCommandLineList()
                .getLast()
                .getCommandSpec();
    }

    private static Stream<CommandSpec> smallestForms() {
        return Stream.of(SmallestForm.values()).map(form -> parse(form.arguments()));
    }

    /** Its rows, modes and the like. */
    private static Stream<OptionSpec> choices(CommandSpec command) {
        return command.options().stream().filter(option -> option.auxiliaryTypes()[0].isEnum());
    }

    private static String name(OptionSpec option, Object value) {
        return option.command().name() + " " + option.longestName() + " " + value;
    }

    @Test
    void everyBenchmarkHasASmallestForm() {
        assertEquals(
                new TreeSet<>(benchmarks().map(CommandSpec::name).toList()),
                new TreeSet<>(smallestForms().map(CommandSpec::name).toList()));
    }

    @Test
    void everyRowAndModeIsInASmallestForm() {
        Set<String> left = new TreeSet<>();
        benchmarks().flatMap(SmallestFormTest::choices).forEach(option -> {
            for (Object value : option.auxiliaryTypes()[0].getEnumConstants()) {
                left.add(name(option, value));
            }
        });

        smallestForms().flatMap(SmallestFormTest::choices).forEach(option -> {
            Object chosen = option.getValue();
            Collection<?> values = chosen instanceof Collection<?> several ? several : List.of(chosen);
            values.forEach(value -> left.remove(name(option, value)));
        });

        // The directory is always measured. Each further fault would cost a recovery of eight nodes.
        assertEquals(Set.of("remote --states DIRECTORY", "failover --faults CUT", "failover --faults FROZEN"), left);
    }

    @Test
    void everyCommandOnThePageOfTheBenchmarksParses() throws IOException {
        List<String> shown = SHOWN_COMMAND
                .matcher(Files.readString(Path.of("../docs/benchmarks.md")))
                .results()
                .map(command ->
                        parse(List.of(command.group(1).split("\\s+", -1))).name())
                .toList();

        assertTrue(shown.contains("commit"), shown::toString);
    }

    @Test
    void aLineIsMissingUnlessItHasAllItsNumbers() {
        List<String> lines = List.of("wake (ms) # #", "list # #", "crash #", "branch #");

        assertEquals(
                List.of("list # #", "crash #", "branch #"),
                BenchProcess.missing(lines, "wake (ms)   1,024  -0.5\nlist 12\ncrash NaN\n"));
    }
}
