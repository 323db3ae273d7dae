package io.spg99.client.command;

import io.spg99.client.api.Size;
import io.spg99.client.io.Cells;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The pages that {@code --help} prints. */
public final class Help {

    /** The commands that run or test a platform. The launcher passes them to the server program. */
    public static final List<List<String>> PLATFORM = List.of(
            List.of("dev", "Run the whole platform in one process on local directories."),
            List.of("node", "Run one node of a cluster on this machine."),
            List.of("join", "Join this machine to a cluster, before 'node' first runs."),
            List.of("config", "Check the settings file of a node: 'config check FILE'."),
            List.of("postgres", "Add a PostgreSQL build, such as one with pgvector: 'postgres add|list'."),
            List.of("doctor", "Check this machine, its peers and the bucket, and say what to change."),
            List.of("backup", "Save the platform's keys, or copy its bucket: 'backup keys', 'backup copy'."),
            List.of("recover", "Rebuild a platform from its bucket and keys, or check that it works."),
            List.of("bucket-key", "Create and rotate the keys that encrypt the bucket."),
            List.of("object", "Print an object of the bucket: 'object cat KEY'."),
            List.of("bench", "Run a benchmark."),
            List.of("verify", "Check the rules of WAL and history in a simulation."));

    private static final List<String> FIRST_STEPS =
            List.of("spg99 db create demo/shop", "spg99 psql demo/shop", "spg99 dsn demo/shop");

    /** @param names with commas; a first word stands for its commands that no earlier section has */
    private record Section(String title, String names) {

        List<List<String>> take(Map<String, List<String>> rows) {
            return Stream.of(names.split(", "))
                    .flatMap(name -> rows.keySet().stream().filter(key -> (key + " ").startsWith(name + " ")))
                    .toList()
                    .stream()
                    .map(rows::remove)
                    .toList();
        }
    }

    private static final List<Section> SECTIONS = List.of(
            new Section(
                    "Daily work",
                    "dev, db list, db create, db show, db set, db branch, db delete, psql, dsn, console, status"),
            new Section("Start, stop and resize", "db start, db stop, db restart, db scale"),
            new Section(
                    "History and branches",
                    "db history, db restore, db reset, db diff, db undelete, db rotate, db require-script, point"),
            new Section(
                    "Import, export and migrate",
                    "db import, db cutover, db export, db rename, pg_dump, db upgrade, each, apply, inventory"),
            new Section("Watch", "top, queries, logs, clients, jobs, events, operations, audit, usage"),
            new Section("Tenants, keys and logins", "tenant, key, grant, people, logins, login, logout, profile"),
            new Section("Tools", "mcp, api, pgbench, completion"),
            new Section("Run a cluster", "node, join, token, config, doctor, postgres, nodes, groups, db move, rotate"),
            new Section(
                    "Back up and repair",
                    "backup, recover, bucket-key, db verify, db repair, db damage, timelines, object"),
            new Section("Test the platform", "bench, verify"));

    private Help() {}

    static String all(List<Command> commands) {
        StringBuilder page =
                new StringBuilder("Usage: spg99 COMMAND\nServerless PostgreSQL on stock PostgreSQL 17 and 18.\n");
        Map<String, List<String>> rows = new LinkedHashMap<>();
        PLATFORM.forEach(row -> rows.put(row.getFirst(), row));
        commands.stream()
                .filter(command -> !command.description().isEmpty())
                .forEach(command -> rows.put(command.name(), List.of(command.synopsis(), command.description())));
        for (Section section : SECTIONS) {
            page.append("\n" + section.title() + ":\n" + table(section.take(rows)));
        }
        if (!rows.isEmpty()) {
            page.append("\nOther commands:\n" + table(List.copyOf(rows.values())));
        }
        return page
                + examples(FIRST_STEPS)
                + "\nA command that calls a platform takes -o table|json|yaml and --profile NAME.\n"
                + "Run 'spg99 COMMAND --help' for the options of a command, and 'spg99 --version' for the version.\n"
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
