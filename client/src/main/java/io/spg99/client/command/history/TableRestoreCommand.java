package io.spg99.client.command.history;

import io.spg99.client.api.Api;
import io.spg99.client.api.Refusals;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.MomentArgument;
import java.util.List;
import java.util.Optional;

/** {@code spg99 db restore --table}. It only adds a table, so it asks for no confirmation. */
final class TableRestoreCommand {

    private TableRestoreCommand() {}

    static Command withOptions(Command restore) {
        return restore.option("--table TABLE", "Restore only this table, under a new name. Everything else stays.")
                .option("--as NAME", "The new name, with --table (default: TABLE_restored).")
                .option("--allow-published", "With --table: go on even if a publication includes the new table.");
    }

    /** Any of the options counts, so that a forgotten --table does not restore the whole database. */
    static boolean isMeant(Call call) {
        return call.has("--table") || call.has("--as") || call.has("--allow-published");
    }

    static void run(Call call) {
        if (!call.has("--table") || !call.has("--at") || call.has("--undo")) {
            throw Failure.wrongCall("to restore one table, give --table TABLE and --at MOMENT, and no --undo");
        }
        String table = call.required("--table");
        MomentArgument moment = MomentArgument.of(call);
        Json body = Json.object()
                .with("table", table)
                .with("at", moment.value())
                .with("allow_published", call.has("--allow-published"));
        call.value("--as").ifPresent(name -> body.with("as", name));
        String path = call.database().path() + "/table-restores";
        Json begun = call.api().post(path, body);
        call.say("Restoring %s as of %s from the temporary branch %s. Ctrl-C ends only the wait."
                .formatted(table, moment, begun.text("branch")));
        Json ended = await(call, path + Api.path(begun.text("id")), begun);
        if (ended.isNull("result")) {
            throw Failure.failed(Refusals.withOption(call.command(), ended.text("error"), "allow_published"));
        }
        print(call, ended.get("result"));
    }

    private static Json await(Call call, String path, Json begun) {
        return Watch.until(
                        call,
                        "the restore",
                        begun,
                        Watch.despiteOutages(() -> Optional.of(call.api().get(path)), begun),
                        now -> !now.orElseThrow().text("state").equals("running"))
                .orElseThrow();
    }

    private static void print(Call call, Json result) {
        if (!call.output().isTable()) {
            call.printOne(result);
            return;
        }
        call.printOne(Json.object().with("table", result.get("table")).with("rows", result.get("rows")));
        List<Json> leftOut = result.items("left_out");
        if (!leftOut.isEmpty()) {
            call.output().raw("\n");
            call.printList(leftOut, "LEFT OUT=kind", "NAME=name", "DETAIL=detail");
        }
    }
}
