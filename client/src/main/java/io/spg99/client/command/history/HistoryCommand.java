package io.spg99.client.command.history;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.database.BroughtBackText;
import io.spg99.client.io.Json;
import io.spg99.client.io.Output;
import io.spg99.client.option.HistoryRetention;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** {@code spg99 db history}: the moments to which a database can go back, its restore points and its branches. */
public final class HistoryCommand {

    private static final String DEFAULT_LIMIT = "20";

    private HistoryCommand() {}

    public static Command command() {
        return Command.of(
                        "db history",
                        "TENANT/DB",
                        "Show how far back a database can go, its restore points, notable commits and branches.",
                        HistoryCommand::run)
                .option("--limit N", "List this many notable commits (default: " + DEFAULT_LIMIT + ").")
                .option("--before LSN", "List the notable commits that are older than the one with this LSN.")
                .examples("acme/shop", "acme/shop --limit 100 -o json");
    }

    private static void run(Call call) {
        DatabaseName name = call.database();
        Json history = call.api()
                .get(Api.query(
                        name.path() + "/history",
                        "limit",
                        call.value("--limit").orElse(DEFAULT_LIMIT),
                        "before",
                        call.value("--before").orElse("")));
        Json database = call.api().get(name.path());
        BranchTree tree = new BranchTree(database, call.api().all(name.listPath()));
        List<Json> points = call.api().get(name.path() + "/restore-points").items("items");
        Output output = call.output();
        if (output.isTable()) {
            output.one(overview(history, database));
            printPoints(output, points);
            printRestores(output, history.items("restores"));
            printCommits(output, history.items("notable_commits"));
            printTree(output, tree);
        } else {
            List.of("parent", "archive_lag_seconds", "storage_bytes", "live_bytes", "history_bytes")
                    .forEach(field -> history.with(field, database.get(field)));
            output.one(history.with("restore_points", Json.list(points)).with("branches", Json.list(tree.branches())));
        }
        call.caller().out().flush();
        advise(call, history);
    }

    /** The window's ends keep their fractions of a second, so that both are inside it when they are pasted. */
    private static Json overview(Json history, Json database) {
        return Json.object()
                .with("earliest", end(history, "earliest"))
                .with("latest", end(history, "latest"))
                .with("last_commit_at", history.get("last_commit_at"))
                .with(HistoryRetention.FIELD, history.get(HistoryRetention.FIELD))
                .with("archive_lag_seconds", database.get("archive_lag_seconds"))
                .with("live_bytes", database.get("live_bytes"))
                .with("history_bytes", database.get("history_bytes"))
                .with("parent", database.get("parent"))
                .with("branched_at", database.get("branched_at"));
    }

    private static String end(Json history, String field) {
        return "%s (LSN %s)".formatted(history.text(field), history.text(field + "_lsn"));
    }

    private static void printPoints(Output output, List<Json> points) {
        if (!points.isEmpty()) {
            output.raw("\nRestore points:\n");
            output.list(points, "NAME=name", "STATE=state", "AT=at", "LSN=lsn");
        }
    }

    private static void printRestores(Output output, List<Json> restores) {
        if (restores.isEmpty()) {
            return;
        }
        List<String> columns = new ArrayList<>(List.of(
                "AT=at", "KIND=kind", "FROM=database", "TO TIME=to_time", "TO LSN=to_lsn", "UNDO LSN=undo_lsn"));
        for (Json restore : restores) {
            Json back = restore.get(BroughtBackText.FIELD);
            restore.with("logins", back.get("logins"))
                    .with("passwords", back.get("passwords"))
                    .with("locked", back.get("locked"));
        }
        addIfUsed(columns, restores, "STILL PREPARED", "prepared_transactions");
        addIfUsed(columns, restores, "LOGINS BACK", "logins");
        addIfUsed(columns, restores, "OLD PASSWORDS", "passwords");
        addIfUsed(columns, restores, "LOCKED ROLES", "locked");
        output.raw("\nRestores:\n");
        output.list(restores, columns.toArray(String[]::new));
    }

    private static void addIfUsed(List<String> columns, List<Json> rows, String title, String list) {
        if (rows.stream().anyMatch(row -> !row.items(list).isEmpty())) {
            columns.add(title + "=" + list);
        }
    }

    private static void printCommits(Output output, List<Json> commits) {
        output.raw(commits.isEmpty() ? "\nNo notable commits.\n" : "\nNotable commits:\n");
        commits.forEach(commit -> commit.with("summary", changes(commit)));
        output.list(commits, "AT=at", "LSN BEFORE=before_lsn", "ROLE=role", "CHANGES=summary");
    }

    private static String changes(Json commit) {
        List<String> changes = new ArrayList<>();
        for (Json change : commit.items("changes")) {
            String kind = change.text("kind").toUpperCase(Locale.ROOT);
            String name = change.text("name");
            Json rows = change.get("rows");
            changes.add(
                    rows.isNull()
                            ? "%s %s %s".formatted(kind, change.text("object_type"), name)
                            : "%s %s %s of %s".formatted(kind, rows.text(), rows.number() == 1 ? "row" : "rows", name));
        }
        if (commit.number("omitted_changes") > 0) {
            changes.add("and %s more".formatted(commit.text("omitted_changes")));
        }
        return (commit.isTrue("undone") ? "(undone) " : "") + String.join(", ", changes);
    }

    private static void printTree(Output output, BranchTree tree) {
        if (!tree.branches().isEmpty()) {
            output.raw("\nBranches:\n");
            output.list(tree.rows(), "DATABASE=label", "STATE=state", "AS OF=branched_at", "EXPIRES=expires_at");
        }
    }

    private static void advise(Call call, Json history) {
        List<Json> commits = history.items("notable_commits");
        if (commits.isEmpty()) {
            return;
        }
        if (call.output().isTable()) {
            call.say("'spg99 db branch %s before --at %s' copies the state just before the first commit in the list."
                    .formatted(call.database(), commits.getFirst().text("before_lsn")));
        }
        if (history.isTrue("more_commits")) {
            call.say("'spg99 db history %s --before %s' lists older commits."
                    .formatted(call.database(), commits.getLast().text("before_lsn")));
        }
    }
}
