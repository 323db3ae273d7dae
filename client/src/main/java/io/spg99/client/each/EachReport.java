package io.spg99.client.each;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.each.EachResult.Status;
import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Json;
import io.spg99.settings.Plural;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints the results of {@code spg99 each}. The text names each database that has failed, grouped by the errors. */
final class EachReport {

    /** Marks a result that comes from the state file. */
    static final String EARLIER = "earlier";

    /** The field that says that a template still has the point of its run. */
    static final String POINT_NOTE = "new_branches";

    private static final int SLOWEST = 3;

    /** Further databases of a group get no lines of their own, unless they have a command to show. */
    private static final int DETAILED = 10;

    private EachReport() {}

    /** Returns a command for the same server, with the database in place of {@code %s}. */
    static String command(Call call, String words, DatabaseName name) {
        String shown = name.toString().replace("$", "\\$");
        return "spg99 "
                + call.value("--profile")
                        .map(profile -> "--profile " + profile + " ")
                        .orElse("")
                + words.replace("%s", shown);
    }

    /** Prints the plan of a command that records nothing. */
    static void printPlan(Call call, List<Selected> databases) {
        printPlan(
                call,
                databases.stream()
                        .map(database -> EachResult.of(database, Status.NOT_RUN))
                        .toList(),
                databases);
    }

    static void printPlan(Call call, List<EachResult> all, List<Selected> pending) {
        Set<Selected> runs = Set.copyOf(pending);
        call.printList(
                all.stream()
                        .map(result -> result.json().with("action", runs.contains(result.database()) ? "run" : "skip"))
                        .toList(),
                "DATABASE=database",
                "STATUS=status",
                "ACTION=action");
        call.caller().out().flush();
        call.say("Nothing was run on %s: this is a dry run.".formatted(call.serverUrl()));
    }

    /** Prints at once, because the times of the rehearsals tell what the originals will need. */
    static void printRehearsals(Call call, List<EachResult> rehearsals) {
        if (call.output().isTable()) {
            String slowest = rehearsals.stream()
                    .filter(result -> result.details().has("seconds"))
                    .sorted(Comparator.comparingDouble(
                            result -> -result.details().number("seconds")))
                    .limit(SLOWEST)
                    .map(result -> String.format(
                            Locale.ROOT,
                            "%s (%.1f s)",
                            result.database().name(),
                            result.details().number("seconds")))
                    .collect(Collectors.joining(", "));
            List<String> lines = new ArrayList<>(List.of("Rehearsals: " + counts(rehearsals)));
            if (!slowest.isEmpty()) {
                lines.add("The slowest: " + slowest + ".");
            }
            lines.addAll(failures(call, rehearsals));
            lines.addAll(notes(rehearsals));
            write(call, lines);
        }
    }

    /** @param rehearsals by the ID of the database */
    static void print(Call call, List<EachResult> all, Map<String, EachResult> rehearsals) {
        if (call.output().isTable()) {
            List<String> lines = new ArrayList<>(List.of("Databases: " + (all.isEmpty() ? "none." : counts(all))));
            lines.addAll(failures(call, all));
            lines.addAll(skipped(all));
            lines.addAll(notes(all.stream().filter(result -> !isEarlier(result)).toList()));
            write(call, lines);
            return;
        }
        List<Json> rows = new ArrayList<>();
        for (EachResult result : all) {
            EachResult rehearsal = rehearsals.get(result.database().id());
            rows.add(rehearsal == null ? result.json() : result.json().with("rehearsal", rehearsal.json()));
        }
        call.printList(rows);
    }

    /** It ignores a reader that has gone, such as {@code head}, because that is no reason to stop a migration. */
    private static void write(Call call, List<String> lines) {
        lines.forEach(line -> call.caller().out().println(Cells.message(line)));
        call.caller().out().flush();
    }

    private static List<String> skipped(List<EachResult> results) {
        Map<String, List<String>> names = new LinkedHashMap<>();
        results.stream()
                .filter(result -> result.status() == Status.SKIPPED)
                .forEach(result -> names.computeIfAbsent(result.details().text("reason"), any -> new ArrayList<>())
                        .add(result.database().name().toString()));
        return names.entrySet().stream()
                .map(group -> "Skipped %s: %s.".formatted(group.getKey(), Cells.some(group.getValue())))
                .toList();
    }

    /** The arguments of a tool are often the same in every release, so the state file cannot notice a new migration. */
    static void sayWhatWasNotRepeated(Call call, List<EachResult> all, boolean nothingRuns) {
        long done = all.stream()
                .filter(result -> result.status() == Status.SUCCEEDED && isEarlier(result))
                .count();
        if (done > 0 && !call.program().isEmpty()) {
            call.say("%s: %s records a success for %s. A new migration needs a new state file."
                    .formatted(
                            nothingRuns ? "Nothing was run" : "The command continues",
                            call.required("--state"),
                            Plural.of(done, "database")));
        }
    }

    private static boolean isEarlier(EachResult result) {
        return result.details().isTrue(EARLIER);
    }

    private static String counts(List<EachResult> results) {
        return results.stream().collect(Collectors.groupingBy(EachResult::status)).entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .map(group -> count(group.getKey(), group.getValue()))
                .collect(Collectors.joining(", ", "", "."));
    }

    private static String count(Status status, List<EachResult> group) {
        long earlier = group.stream().filter(EachReport::isEarlier).count();
        String count = String.format(Locale.ROOT, "%,d %s", group.size(), status.words);
        return earlier > 0 && (status == Status.SUCCEEDED || status == Status.FAILED)
                ? String.format(Locale.ROOT, "%s (%,d earlier)", count, earlier)
                : count;
    }

    /** Returns the lines about the databases that have failed, the largest group first. */
    static List<String> failures(Call call, List<EachResult> results) {
        Map<String, List<EachResult>> groups = new LinkedHashMap<>();
        results.stream()
                .filter(EachResult::hasFailed)
                .forEach(result -> groups.computeIfAbsent(kind(result), any -> new ArrayList<>())
                        .add(result));
        return groups.values().stream()
                .sorted(Comparator.comparingInt(group -> -group.size()))
                .flatMap(group -> group(call, group).stream())
                .toList();
    }

    /**
     * Errors are alike if they differ only in the database's name, in long numbers, or in the value that they quote.
     */
    private static String kind(EachResult result) {
        return result.status()
                + result.details()
                        .text("error")
                        .replaceAll("[\\w$-]*_rehearsal_\\p{XDigit}{8}", "")
                        .replaceAll("\\b\\Q" + result.database().name().database() + "\\E\\b", "")
                        .replaceAll("\\b\\d{4,}\\b", "")
                        .replaceFirst(": \".*\"$", "");
    }

    private static List<String> group(Call call, List<EachResult> group) {
        EachResult first = group.getFirst();
        String error = first.details().text("error");
        List<String> lines = new ArrayList<>();
        lines.add(Plural.of(group.size(), "database") + " " + first.status().words
                + (error.isEmpty() ? ":" : ": " + error));
        List<String> others = new ArrayList<>();
        for (int i = 0; i < group.size(); i++) {
            Json details = group.get(i).details();
            String name = group.get(i).database().name().toString();
            List<String> commands = commands(call, details);
            if (i < DETAILED || !commands.isEmpty()) {
                lines.add("  " + name + (details.has("log") ? "  " + details.text("log") : ""));
                commands.forEach(command -> lines.add("    " + command));
                if (details.has(POINT_NOTE)) {
                    lines.add("    " + details.text(POINT_NOTE));
                }
            } else {
                others.add(name);
            }
        }
        if (!others.isEmpty()) {
            lines.add("  and " + String.join(", ", others));
        }
        if (first.status() == Status.UNKNOWN && call.has("--state")) {
            lines.add("  Check what has happened there. Only --retry runs these again.");
        }
        return lines;
    }

    private static List<String> commands(Call call, Json details) {
        if (details.has("branch")) {
            return List.of("'%s' opens its branch until %s."
                    .formatted(
                            command(call, "psql %s", DatabaseName.parse(details.text("branch"))),
                            Cells.text("expires_at", details.get("branch_expires_at"))));
        }
        if (details.has("restore")) {
            String until = details.has("restore_until") ? " It works until " + details.text("restore_until") + "." : "";
            return List.of("'%s' undoes the run and all later commits.%s".formatted(details.text("restore"), until));
        }
        return details.has("started_at") && details.has("log")
                ? List.of("It keeps no history, so no restore can undo the run.")
                : List.of();
    }

    private static List<String> notes(List<EachResult> results) {
        Map<String, List<String>> names = new LinkedHashMap<>();
        results.stream()
                .filter(EachResult::isDone)
                .forEach(result -> result.details()
                        .items("notes")
                        .forEach(note -> names.computeIfAbsent(note.text(), any -> new ArrayList<>())
                                .add(result.database().name().toString())));
        return names.entrySet().stream()
                .flatMap(note -> Stream.of(Cells.some(note.getValue()) + ":", "  " + note.getKey()))
                .toList();
    }
}
