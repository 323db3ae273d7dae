package io.spg99.server.cli;

import io.spg99.base.text.Spelling;
import io.spg99.compute.log.ShownText;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/** Reports an invalid command line in one line, as the client does, and suggests the nearest name for a typo. */
final class InvalidCalls implements IParameterExceptionHandler {

    @Override
    public int handleParseException(ParameterException invalid, String[] arguments) {
        CommandLine command = invalid.getCommandLine();
        CommandSpec spec = command.getCommandSpec();
        String help = "see '%s --help'".formatted(spec.qualifiedName());
        // A mistyped option is reported first, even if the exception is about the required option that the user meant.
        String message = command.getUnmatchedArguments().stream()
                .findFirst()
                .map(word -> unknown(spec, word, help))
                .orElseGet(() -> incomplete(spec, invalid, help));
        command.getErr().println("spg99: " + ShownText.harmless(message));
        return spec.exitCodeOnInvalidInput();
    }

    private static String incomplete(CommandSpec spec, ParameterException invalid, String help) {
        return spec.subcommands().isEmpty()
                ? invalid.getMessage() + "; " + help
                : "'%s' needs a command: %s".formatted(spec.qualifiedName(), String.join(", ", subcommands(spec)));
    }

    private static String unknown(CommandSpec spec, String word, String help) {
        if (word.startsWith("-")) {
            String name = word.replaceFirst("=.*", "");
            Stream<String> known =
                    spec.options().stream().filter(option -> !option.hidden()).map(OptionSpec::longestName);
            String advice = Spelling.nearest(name, known)
                    .map("did you mean %s?"::formatted)
                    .orElse(help);
            return "'%s' has no option %s; %s".formatted(spec.qualifiedName(), name, advice);
        }
        if (spec.subcommands().isEmpty()) {
            return "unexpected argument '%s'; %s".formatted(word, help);
        }
        String advice = Spelling.nearest(word, subcommands(spec).stream())
                .map(meant -> "did you mean '%s %s'?".formatted(spec.qualifiedName(), meant))
                .orElse(help);
        return "unknown command '%s'; %s".formatted(word, advice);
    }

    private static List<String> subcommands(CommandSpec spec) {
        return spec.subcommands().values().stream()
                .map(CommandLine::getCommandSpec)
                .filter(subcommand -> !subcommand.usageMessage().hidden())
                .map(CommandSpec::name)
                .toList();
    }
}
