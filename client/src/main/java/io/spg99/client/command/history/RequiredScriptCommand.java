package io.spg99.client.command.history;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.PrepareOptions;
import java.util.List;

/** {@code spg99 db require-script}. */
public final class RequiredScriptCommand {

    private RequiredScriptCommand() {}

    public static Command command() {
        return Command.of(
                        "db require-script",
                        "TENANT/DB",
                        "Show or set the SQL that prepares the branches of branch keys.",
                        RequiredScriptCommand::run)
                .option("--file FILE", "Require the script in this file; - reads standard input.")
                .option("--remove", "Require no script for new branches.")
                .examples("acme/shop --file mask.sql", "acme/shop", "acme/shop --remove");
    }

    private static void run(Call call) {
        if (call.has("--file") && call.has("--remove")) {
            throw Failure.wrongCall("give either --file FILE or --remove");
        }
        DatabaseName name = call.database();
        String path = name.path() + "/required-script";
        Json answer = PrepareOptions.read(call, "--file")
                .map(sql -> call.api().call("PUT", path, Json.object().with("sql", sql)))
                .orElseGet(() -> call.api().call(call.has("--remove") ? "DELETE" : "GET", path, Json.NULL));
        Json sql = answer.get("sql");
        String summary = "%s requires %s script for the branches of its branch keys."
                .formatted(name, sql.isNull() ? "no" : "this");
        List<String> outdated =
                answer.items("outdated_branches").stream().map(Json::text).toList();
        if (!outdated.isEmpty()) {
            call.say("These branches lack the script, and accept only the tenant's password until they are reset: %s."
                    .formatted(Cells.some(outdated)));
        }
        if (!call.output().isTable()) {
            call.printOne(answer);
        } else if (call.has("--file") || call.has("--remove")) {
            call.output().raw(summary + "\n");
        } else {
            // Standard output has only the script, so that it can be saved in a file.
            call.say(summary);
            call.output().raw(sql.isNull() ? "" : sql.text());
        }
    }
}
