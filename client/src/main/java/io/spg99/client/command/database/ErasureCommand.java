package io.spg99.client.command.database;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.api.Refusals;
import io.spg99.client.command.Call;
import io.spg99.client.command.Watch;
import io.spg99.client.command.transfer.FollowCommands;
import io.spg99.client.command.transfer.ImportApi;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.settings.Plural;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** {@code spg99 db delete --purge --with-branches}. The server does the work, so the command can be repeated. */
final class ErasureCommand {

    static final String OPTION = "--with-branches";

    static final String PATH = "/erasure";

    private ErasureCommand() {}

    /** Fails if the options of an erasure do not fit together. */
    static boolean isWanted(Call call) {
        if (call.has(OPTION) && !call.has("--purge")) {
            throw Failure.wrongCall(OPTION + " needs --purge, because it removes the branches for good");
        }
        for (String option : List.of("--dry-run", "--count")) {
            if (call.has(option) && !call.has(OPTION)) {
                throw Failure.wrongCall(option + " needs --purge " + OPTION);
            }
        }
        if (call.value("--count").filter(text -> !text.matches("\\d{1,9}")).isPresent()) {
            throw Failure.wrongCall("--count must be the number of databases that --dry-run shows");
        }
        return call.has(OPTION);
    }

    static void run(Call call) {
        DatabaseName name = call.database();
        Optional<Json> found = find(call, name.path() + PATH);
        if (found.isEmpty()) {
            call.say("There is no database %s, so nothing was purged.".formatted(name));
            return;
        }
        Json receipt = found.get();
        // Another database may get the name while the command runs.
        String path = new DatabaseName(name.tenant(), receipt.text("id")).path();
        if (call.has("--dry-run")) {
            print(call, receipt);
            requireUnprotected(receipt);
            return;
        }
        if (is(receipt, "planned")) {
            receipt = begin(call, path, receipt);
        }
        print(call, Watch.wanted(call) ? await(call, path + PATH, receipt) : receipt);
    }

    /** A node of an earlier release answers 404 although it has the database, and does not say what is missing. */
    private static Optional<Json> find(Call call, String path) {
        Api.Answer answer = call.api().send("GET", path, "");
        if (answer.good()) {
            return Optional.of(Json.parse(answer.text()));
        }
        boolean notFound = answer.status() == HttpURLConnection.HTTP_NOT_FOUND;
        if (notFound && Refusals.missing(answer).isEmpty()) {
            throw Failure.failed("nothing was purged, because %s does not know erasures: upgrade it to 0.7.0 or later"
                    .formatted(call.serverUrl()));
        }
        if (notFound && call.has("--if-exists")) {
            return Optional.empty();
        }
        throw call.api().failure(path, answer);
    }

    private static Json begin(Call call, String path, Json plan) {
        int count = (int) plan.number("count");
        String databases = Plural.of(count, "database");
        table(plan).lines().forEach(call::say);
        requireUnprotected(plan);
        if (call.has("--yes") && !call.has("--count")) {
            throw Failure.wrongCall(
                    "nothing was purged: to purge %s without a question, add --count %d".formatted(databases, count));
        }
        if (call.value("--count")
                .filter(text -> Integer.parseInt(text) != count)
                .isPresent()) {
            throw Failure.failed("nothing was purged, because the erasure has %s, and --count is %s"
                    .formatted(databases, call.required("--count")));
        }
        call.confirm("Remove the data of %s on %s for good?".formatted(databases, call.serverUrl()));
        Optional<Json> importing = call.api().find(path).filter(database -> !database.isNull(ImportApi.FIELD));
        importing.ifPresent(database -> FollowCommands.beforeDeletion(call, database));
        boolean force = call.has("--force")
                || importing.filter(DeletionCommands::isFollowing).isPresent();
        return call.api().post(path + PATH, Json.object().with("count", count).with("force", force));
    }

    private static void requireUnprotected(Json receipt) {
        for (Json database : receipt.items("databases")) {
            DeletionCommands.requireUnprotected(Json.object()
                    .with("tenant", receipt.text("tenant"))
                    .with("name", database.text("name"))
                    .with("protected", database.isTrue("protected")));
        }
    }

    private static Json await(Call call, String path, Json begun) {
        Json last = Watch.until(
                        call,
                        call.database().toString(),
                        begun,
                        Watch.despiteOutages(() -> Optional.of(call.api().get(path)), begun),
                        now -> now.filter(receipt -> !is(receipt, "erasing") || isHeldUp(receipt))
                                .isPresent())
                .orElseThrow();
        if (!is(last, "erased")) {
            print(call, last);
            throw Failure.waitedInVain("the erasure is not complete: repeat the command later");
        }
        return last;
    }

    private static boolean isHeldUp(Json receipt) {
        return !receipt.isNull("delayed_until")
                || receipt.items("databases").stream().anyMatch(database -> database.isTrue("protected"));
    }

    private static boolean is(Json receipt, String state) {
        return receipt.text("state").equals(state);
    }

    private static void print(Call call, Json receipt) {
        List<String> lines =
                new ArrayList<>(List.of(headline(receipt), "", table(receipt).stripTrailing()));
        if (!receipt.items("shared").isEmpty()) {
            lines.addAll(List.of("", "These databases are not purged:"));
        }
        for (Json other : receipt.items("shared")) {
            lines.add("  %s (%s): %s".formatted(other.text("name"), other.text("id"), other.text("note")));
        }
        lines.addAll(List.of("", is(receipt, "planned") ? "What would remain after a purge now:" : "What remains:"));
        for (Json remnant : receipt.items("remains")) {
            String end =
                    remnant.isNull("until") ? "no fixed end" : "until " + Cells.text("purged_at", remnant.get("until"));
            lines.add("  %s, %s: %s".formatted(remnant.text("place"), end, remnant.text("note")));
        }
        call.output().text(String.join("\n", lines), receipt);
    }

    private static String headline(Json receipt) {
        String name = receipt.text("tenant") + "/" + receipt.text("name");
        String databases = Plural.of((int) receipt.number("count"), "database");
        if (is(receipt, "planned")) {
            return "The erasure of %s would purge %s. Nothing was changed.".formatted(name, databases);
        }
        return is(receipt, "erased")
                ? "Erased %s: %s purged, and the bucket checked.".formatted(name, databases)
                : "Erasing %s. %s With --wait, this command prints the final receipt."
                        .formatted(name, receipt.text("waiting_for"));
    }

    private static String table(Json receipt) {
        List<Json> databases = receipt.items("databases");
        Map<String, String> names =
                databases.stream().collect(Collectors.toMap(one -> one.text("id"), one -> one.text("name")));
        List<List<String>> rows =
                new ArrayList<>(List.of(List.of("DATABASE", "STATE", "PARENT", "ID", "PURGED", "TIMELINES")));
        for (Json database : databases) {
            rows.add(List.of(
                    database.text("name"),
                    database.text("state") + (database.isTrue("protected") ? ", protected" : ""),
                    names.getOrDefault(database.text("parent_id"), "-"),
                    database.text("id"),
                    Cells.text("purged_at", database.get("purged_at")),
                    database.items("timelines").stream().map(Json::text).collect(Collectors.joining(","))));
        }
        return Cells.align(rows, false);
    }
}
