package io.spg99.client.command.operation;

import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code spg99 operations}, and the waits of the commands that begin a long operation. */
public final class OperationCommands {

    private static final String PATH = "/v2/operations";
    private static final int DEFAULT_LIMIT = 20;
    private static final int MAX_LIMIT = 100_000;

    /** The API's largest page. */
    private static final int PAGE = 500;

    private OperationCommands() {}

    public static Command list() {
        return Command.of(
                        "operations",
                        "[TENANT/DB]",
                        "List restores, moves, imports and other long operations, newest first.",
                        OperationCommands::list)
                .option("--state running|succeeded|failed|cancelled", "List only operations in this state.")
                .option("--limit N", "How many to list (default: " + DEFAULT_LIMIT + ").")
                .option("--id ID", "Show only this operation, with all of its fields.")
                .examples("", "acme/shop", "--state failed");
    }

    public static Command cancel() {
        return Command.of(
                        "operations cancel",
                        "ID",
                        "Cancel a long operation, and leave its database as it was.",
                        OperationCommands::cancel)
                .examples("5f0c1e7a9b3d4c2e8a6f1b7d3c9e0a42");
    }

    private static void cancel(Call call) {
        String id = call.argument(0);
        if (id.isBlank()) {
            throw Failure.wrongCall("name the ID of an operation, as 'spg99 operations' lists it");
        }
        Json operation = call.api().post(PATH + Api.path(id, "cancel"), Json.object());
        String reason = operation.isNull("error") ? "it was cancelled" : operation.text("error");
        call.say(Character.toUpperCase(reason.charAt(0)) + reason.substring(1) + ".");
        if (!call.output().isTable()) {
            call.printOne(operation);
        }
    }

    private static void list(Call call) {
        if (call.has("--id")) {
            if (call.required("--id").isBlank()) {
                throw Failure.wrongCall("--id needs the ID of an operation, as 'spg99 operations' lists it");
            }
            Json operation = call.api().get(PATH + Api.path(call.required("--id")));
            if (call.output().isTable()) {
                sayLosses(call, operation);
                sayUpgradeResult(call, operation);
                operation.remove(List.of("losses", "upgrade"));
            }
            call.printOne(operation);
            return;
        }
        Json newest = newest(call);
        List<Json> operations = newest.items("items");
        if (operations.isEmpty() && call.optionalArgument(0).isPresent()) {
            // A mistyped name then gets its error. A deleted database still has its operations.
            call.api().get(call.database().path());
        }
        if (call.output().isTable()) {
            operations.forEach(
                    operation -> operation.with("name", name(operation)).with("note", note(operation)));
        }
        call.printList(
                operations,
                "ID=id",
                "STARTED=started_at",
                "KIND=kind",
                "DATABASE=name",
                "TARGET=target",
                "STATE=state",
                "NOTE=note");
        if (newest.number("total") > operations.size()) {
            call.say("These are the newest %d of %s operations. To see more, raise --limit."
                    .formatted(operations.size(), newest.text("total")));
        }
    }

    /** Returns the last page, with the items of all pages. A new operation moves others to the next page. */
    private static Json newest(Call call) {
        int limit = call.limit(MAX_LIMIT).orElse(DEFAULT_LIMIT);
        String database =
                call.optionalArgument(0).map(_ -> call.database().toString()).orElse("");
        String path = Api.query(
                PATH, "database", database, "state", call.value("--state").orElse(""));
        Map<String, Json> byId = new LinkedHashMap<>();
        int offset = 0;
        Json page;
        do {
            String size = String.valueOf(Math.min(PAGE, limit - byId.size()));
            page = call.api().get(Api.query(path, "limit", size, "offset", String.valueOf(offset)));
            page.items("items").forEach(operation -> byId.put(operation.text("id"), operation));
            offset += page.items("items").size();
        } while (!page.items("items").isEmpty() && byId.size() < limit && offset < page.number("total"));
        return page.with("items", Json.list(List.copyOf(byId.values())));
    }

    private static Json name(Json operation) {
        return operation.isNull("tenant")
                ? Json.NULL
                : Json.of(operation.text("tenant") + "/" + operation.text("database"));
    }

    private static Json note(Json operation) {
        List<String> losses = operation.items("losses").stream()
                .map(loss -> loss.text("kind") + " " + loss.text("name"))
                .toList();
        String word = operation.items("losses").stream().anyMatch(Losses::onlyAffects) ? "affected: " : "lost: ";
        return Stream.of(operation.get("error"), operation.get("progress"))
                .filter(text -> !text.isNull())
                .findFirst()
                .orElseGet(() -> losses.isEmpty() ? Json.NULL : Json.of(word + Cells.some(losses)));
    }

    /**
     * Waits until the operation that an answer names has ended, and returns its record. It returns nothing if there is
     * no record. The caller then has to watch the object itself.
     */
    public static Optional<Json> awaitEnd(Call call, String what, Json accepted) {
        return awaitEnd(call, what, accepted, progress -> {});
    }

    private static Optional<Json> awaitEnd(Call call, String what, Json accepted, Consumer<String> onProgress) {
        Json id = accepted.get("operation_id");
        if (id.isNull()) {
            return Optional.empty();
        }
        Json running = Json.object().with("state", "running");
        return Watch.until(
                call,
                what,
                running,
                Watch.despiteOutages(() -> call.api().find(PATH + Api.path(id.text())), running),
                now -> {
                    now.filter(operation -> !operation.isNull("progress"))
                            .ifPresent(operation -> onProgress.accept(operation.text("progress")));
                    return now.filter(operation -> operation.text("state").equals("running"))
                            .isEmpty();
                });
    }

    /** The same, and it fails with the operation's error unless that has succeeded. */
    public static Optional<Json> awaitSuccess(Call call, String what, Json accepted) {
        return requireSuccess(what, awaitEnd(call, what, accepted));
    }

    /** The same, and it names each step once. */
    public static Optional<Json> awaitWithProgress(Call call, String what, Json accepted) {
        Set<String> said = new HashSet<>();
        return requireSuccess(what, awaitEnd(call, what, accepted, progress -> {
            if (said.add(progress)) {
                call.say(what + ": " + progress);
            }
        }));
    }

    private static Optional<Json> requireSuccess(String what, Optional<Json> ended) {
        ended.filter(operation -> !operation.text("state").equals("succeeded")).ifPresent(operation -> {
            throw Failure.failed(what + ": " + operation.text("error"));
        });
        return ended;
    }

    /** Returns what the operation would lose. */
    public static List<Json> losses(Call call, String operation) {
        return call.api()
                .get(Api.query(call.database().path() + "/losses", "operation", operation))
                .items("losses");
    }

    /** Returns the sentence of each loss after a space. */
    public static String sentences(List<Json> losses) {
        return losses.stream().map(loss -> " " + loss.text("message")).collect(Collectors.joining());
    }

    public static void sayLosses(Call call, Json answer) {
        answer.items("losses").forEach(loss -> call.say(loss.text("message")));
    }

    /** Says nothing unless the operation is an upgrade that has replaced the timeline. */
    public static void sayUpgradeResult(Call call, Json operation) {
        Json result = operation.get("upgrade");
        if (result.isNull()) {
            return;
        }
        List<String> indexes =
                result.items("affected_indexes").stream().map(Json::text).toList();
        if (!indexes.isEmpty()) {
            call.say("Some indexes were not rebuilt: %s. %s"
                    .formatted(String.join(", ", indexes), result.text("advice")));
        }
        call.say("'spg99 db restore %s/%s --at %s' goes back to the former version, and undoes all later commits."
                .formatted(operation.text("tenant"), operation.text("database"), result.text("restore_point")));
    }
}
