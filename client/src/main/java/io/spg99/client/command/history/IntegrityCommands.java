package io.spg99.client.command.history;

import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.command.operation.OperationCommands;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.settings.Plural;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** {@code spg99 db verify}, {@code db repair} and {@code db damage}: the objects that databases have in the bucket. */
public final class IntegrityCommands {

    private static final String SYSTEM = "--system";
    private static final String ARGUMENT = "[TENANT/DB]";

    private IntegrityCommands() {}

    public static Command verify() {
        return Watch.always(Command.of(
                                "db verify",
                                ARGUMENT,
                                "Read every stored object of a database and of its history; exit code 1 for damage.",
                                call -> run(call, "verify"))
                        .option(SYSTEM, "Verify the system database, which has the tenants and the keys."))
                .examples("acme/shop", SYSTEM);
    }

    public static Command repair() {
        return Watch.always(Command.of(
                                "db repair",
                                ARGUMENT,
                                "Rebuild the damaged objects of a database; exit code 1 if damage is left.",
                                call -> run(call, "repair"))
                        .option(SYSTEM, "Repair the system database."))
                .examples("acme/shop", SYSTEM);
    }

    public static Command damage() {
        return Command.of(
                        "db damage",
                        "",
                        "List the damage that the last verification of each database has found.",
                        IntegrityCommands::list)
                .examples("", "-o json");
    }

    private static void run(Call call, String action) {
        if (call.has(SYSTEM) == call.optionalArgument(0).isPresent()) {
            throw Failure.wrongCall(
                    "give either TENANT/DB or --system; for example: spg99 db %s acme/shop".formatted(action));
        }
        String path = call.has(SYSTEM) ? "/v2/system-database" : call.database().path();
        String name = call.has(SYSTEM) ? "the system database" : call.database().toString();
        Json accepted = call.api().post(path + "/" + action, Json.object());
        OperationCommands.awaitEnd(call, name, accepted);
        Json report = Watch.until(
                        call,
                        name,
                        accepted,
                        () -> call.api().find(path + "/integrity"),
                        now -> now.map(found -> found.text("state").equals("idle"))
                                .orElse(true))
                .orElseThrow(() -> Failure.failed(name + " was deleted during the wait"));
        if (!report.isNull("last_error")) {
            throw Failure.failed("cannot %s %s: %s".formatted(action, name, report.text("last_error")));
        }
        call.output().text(describe(report), report);
        call.caller().out().flush();
        if (report.number("damaged") > 0) {
            throw Failure.failed(
                    action.equals("verify")
                            ? "%s has damage: run 'spg99 db repair %s'"
                                    .formatted(name, call.has(SYSTEM) ? SYSTEM : name)
                            : name
                                    + " still has damage: see \"Damage that is left\" in docs/operations/verify-and-repair.md");
        }
    }

    private static String describe(Json report) {
        StringBuilder text = new StringBuilder();
        report.items("repaired").forEach(damage -> text.append(describe(damage, true)));
        report.items("damage").forEach(damage -> text.append(describe(damage, false)));
        return text
                + "Checked %s and read %s; damaged objects: %s."
                        .formatted(
                                Plural.of((long) report.number("objects"), "object"),
                                Cells.text("read_bytes", report.get("bytes")),
                                report.text("damaged"));
    }

    private static String describe(Json damage, boolean repaired) {
        StringBuilder text =
                new StringBuilder("%s %s\n".formatted(repaired ? "repaired" : "DAMAGED", damage.text("object")));
        text.append("  problem:  %s\n".formatted(damage.text("problem")));
        if (!repaired) {
            text.append("  affects:  %s\n".formatted(effect(damage)));
        }
        if (!damage.text("remedy").isEmpty()) {
            text.append("  repair:   %s\n".formatted(damage.text("remedy")));
        }
        return text.toString();
    }

    private static String effect(Json damage) {
        List<Json> names = damage.get(damage.items("relations").isEmpty() ? "files" : "relations")
                .items();
        return switch (damage.text("effect")) {
            case "data" ->
                names.isEmpty()
                        ? "the current data"
                        : "the current data: " + names.stream().map(Json::text).collect(Collectors.joining(", "));
            case "backup" -> "a recovery from the bucket";
            case "history" -> "earlier moments";
            default -> "nothing yet";
        };
    }

    private static void list(Call call) {
        List<Json> rows = new ArrayList<>();
        for (Json report : call.api().all("/v2/damage")) {
            String name = report.isNull("tenant") ? SYSTEM : report.text("tenant") + "/" + report.text("database");
            report.items("damage")
                    .forEach(damage -> rows.add(damage.with("database", name)
                            .with("database_id", report.get("database_id"))
                            .with("checked_at", report.get("checked_at"))));
        }
        call.printList(
                rows, "DATABASE=database", "CHECKED=checked_at", "AFFECTS=effect", "OBJECT=object", "PROBLEM=problem");
        if (rows.isEmpty()) {
            call.say("No damage is known.");
        }
    }
}
