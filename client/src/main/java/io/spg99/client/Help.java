package io.spg99.client;

import java.util.List;

/** The pages that {@code --help} prints. */
final class Help {

    /** The commands that run or test a platform. The launcher passes them to the server program. */
    static final List<List<String>> PLATFORM = List.of(
            List.of("dev", "Run the whole platform in one process on local directories."),
            List.of("node", "Run one node of a cluster on this machine."),
            List.of("join", "Join this machine to a cluster, before 'node' first runs."),
            List.of("config", "Check the settings file of a node: 'config check FILE'."),
            List.of("postgres", "Add a PostgreSQL build, such as one with pgvector: 'postgres add|list'."),
            List.of("doctor", "Check this machine, its peers and the bucket, and say what to change."),
            List.of("backup", "Save the platform's keys, or copy its bucket: 'backup keys', 'backup copy'."),
            List.of("recover", "Rebuild a platform from its bucket and keys, or check that it works."),
            List.of("bench", "Run a benchmark."),
            List.of("verify", "Check the rules of WAL and history in a simulation."));

    private static final List<String> FIRST_STEPS =
            List.of("spg99 db create demo/shop", "spg99 psql demo/shop", "spg99 dsn demo/shop");

    private Help() {}

    static String all(List<Command> commands) {
        return "Usage: spg99 COMMAND\nServerless PostgreSQL on stock PostgreSQL 17 and 18.\n\nRun a platform:\n"
                + table(PLATFORM)
                + "\nUse a platform:\n"
                + table(rows(commands))
                + examples(FIRST_STEPS)
                + "\nThe commands of the second list take -o table|json|yaml and --profile NAME.\n"
                + "Run 'spg99 COMMAND --help' for the options of a command.\n"
                + "Exit codes: 0 success, 1 failure, 2 invalid call, 4 permission denied, 5 --wait timed out.\n";
    }

    static String group(String name, List<Command> members) {
        return "Usage: spg99 %s COMMAND\n\n".formatted(name)
                + table(rows(members))
                + examples(members.stream()
                        .flatMap(command -> command.examples().stream().limit(1))
                        .toList());
    }

    private static List<List<String>> rows(List<Command> commands) {
        return commands.stream()
                .filter(command -> !command.description().isEmpty())
                .map(command -> List.of(command.synopsis(), command.description()))
                .toList();
    }

    static String of(Command command) {
        List<List<String>> options = command.allOptions()
                .filter(option -> !command.passesOn() || !option.name().equals("--output"))
                .map(option -> List.of(option.form(), option.description()))
                .toList();
        return "Usage: spg99 %s\n%s\n\n".formatted(command.synopsis(), command.description())
                + table(options)
                + (takesSize(command) ? "\nThe sizes, with their default CPUs and memory:\n" + table(Size.rows()) : "")
                + examples(command.examples());
    }

    private static boolean takesSize(Command command) {
        return command.argumentNames().contains(Size.PLACEHOLDER)
                || command.options().stream().anyMatch(option -> option.value().equals(Size.PLACEHOLDER));
    }

    private static String examples(List<String> lines) {
        return lines.isEmpty()
                ? ""
                : "\nExamples:\n" + table(lines.stream().map(List::of).toList());
    }

    private static String table(List<List<String>> rows) {
        return Cells.align(rows, false).replaceAll("(?m)^", "  ").replaceAll("(?m)^ +$", "");
    }
}
