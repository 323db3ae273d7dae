package io.spg99.client.command.history;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.database.DatabaseSummary;
import io.spg99.client.database.DatabaseWaits;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.SettingOptions;
import java.util.List;

/** {@code spg99 timelines …}: the timelines in the bucket that no database uses. */
public final class TimelineCommands {

    private static final String EXAMPLE_ID = "\"$TIMELINE_ID\"";

    private TimelineCommands() {}

    public static List<Command> all() {
        return List.of(
                Command.of(
                                "timelines list",
                                "",
                                "List the timelines in the bucket that no database uses.",
                                TimelineCommands::list)
                        .examples(""),
                Watch.always(SettingOptions.addTo(Command.of(
                                "timelines adopt",
                                "ID TENANT/DB",
                                "Create a database with the data of such a timeline.",
                                TimelineCommands::adopt)))
                        .examples(EXAMPLE_ID + " acme/shop --allowed-addresses 10.0.0.0/8"),
                Command.of("timelines delete", "ID", "Delete such a timeline.", TimelineCommands::delete)
                        .option("-y, --yes", "Do not ask for confirmation.")
                        .examples(EXAMPLE_ID));
    }

    private static void list(Call call) {
        Json unknown = call.api().get("/v2/timelines/unknown");
        List<Json> items = unknown.items("items");
        call.printList(
                items,
                "ID=id",
                "TENANT=tenant",
                "DATABASE=database",
                "LAST COMMIT=last_commit_at",
                "STORAGE=storage_bytes",
                "PROBLEM=problem");
        call.caller().out().flush();
        if (items.isEmpty()) {
            call.say("The bucket has no unknown timeline.");
        } else if (unknown.number("total") > items.size()) {
            call.say("These are the first %d of %s.".formatted(items.size(), unknown.text("total")));
        }
    }

    private static void adopt(Call call) {
        String id = call.argument(0);
        DatabaseName name = DatabaseName.parse(call.argument(1));
        if (!call.has("--allowed-addresses")) {
            throw Failure.wrongCall("the bucket does not say which clients the database allowed:"
                    + " add --allowed-addresses with their addresses, or with 'any'");
        }
        Json body = SettingOptions.read(call).with("tenant", name.tenant()).with("name", name.database());
        Json made = call.api().post(Api.path("v2", "timelines", id, "adopt"), body);
        made.remove(BranchCommands.LOGIN_FIELDS);
        Json database =
                DatabaseWaits.isCreated(made) ? made : Watch.database(call, name, made, DatabaseWaits::isCreated);
        call.say("Created %s. Check its data, and then run 'spg99 timelines delete %s'.".formatted(name, id));
        DatabaseSummary.print(call.output(), database);
    }

    private static void delete(Call call) {
        String id = call.argument(0);
        call.confirm("Delete the timeline %s on %s? This cannot be undone. A database that has adopted it stays."
                .formatted(id, call.serverUrl()));
        call.printOne(call.api().call("DELETE", Api.path("v2", "timelines", id), Json.NULL));
    }
}
