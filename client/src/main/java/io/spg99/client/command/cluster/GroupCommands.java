package io.spg99.client.command.cluster;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.command.history.RestoreCommands;
import io.spg99.client.database.DatabaseSummary;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.settings.Plural;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** {@code spg99 groups} and {@code spg99 db move}. */
public final class GroupCommands {

    public static final String FIELD = "safekeeper_group";

    private static final String[] COLUMNS = {
        "GROUP=group",
        "STATE=state",
        "REACHABLE=reachable",
        "DATABASES=databases",
        "FREE=free_bytes",
        "ERROR=last_error"
    };

    private GroupCommands() {}

    public static List<Command> all() {
        return List.of(
                Command.of(
                                "groups",
                                "",
                                "List the Safekeeper groups with their state and room.",
                                call -> call.printList(groups(call), COLUMNS))
                        .examples("", "drain 2", "recover 2", "remove 2"),
                Watch.always(Command.of(
                                "groups drain",
                                "GROUP",
                                "Move all databases out of a group, and give it no new ones.",
                                GroupCommands::drain))
                        .examples("2"),
                Command.of(
                                "groups undrain",
                                "GROUP",
                                "Let a drained group take databases again.",
                                call -> call.printOne(call.api().post(path(call) + "/undrain", Json.NULL)))
                        .examples("2"),
                Watch.always(Command.of(
                                        "groups recover",
                                        "GROUP",
                                        "Bring the databases of a lost group back from the bucket.",
                                        GroupCommands::recover)
                                .option(
                                        "--force",
                                        "Do it even if the group runs, with Safekeepers that have lost their disks.")
                                .option("-y, --yes", "Do not ask for confirmation."))
                        .examples("2"),
                Command.of(
                                "groups remove",
                                "GROUP",
                                "Remove an empty group whose Safekeepers are stopped.",
                                GroupCommands::remove)
                        .examples("2"));
    }

    public static Command move() {
        return Watch.always(Command.of(
                                "db move",
                                "TENANT/DB",
                                "Move a database to another Safekeeper group. Clients wait meanwhile.",
                                GroupCommands::move)
                        .option("--group GROUP", "The number of the group, as 'spg99 groups' lists it."))
                .examples("acme/shop --group 2");
    }

    public static List<Json> groups(Call call) {
        return call.api().get("/v2/safekeeper-groups").items("items");
    }

    private static void move(Call call) {
        DatabaseName name = call.database();
        Json body = Json.object().with(FIELD, call.required("--group"));
        Json before = call.api().get(name.path());
        Json after = call.api().post(name.path() + "/move", body);
        if (after.isTrue("restoring")) {
            after = RestoreCommands.await(call, name, before, after);
        }
        call.say("%s is in Safekeeper group %s.".formatted(name, after.text(FIELD)));
        DatabaseSummary.print(call.output(), after);
    }

    private static void drain(Call call) {
        awaitEmpty(call, call.api().post(path(call) + "/drain", Json.NULL));
    }

    private static void recover(Call call) {
        Json group = find(call);
        call.confirm(
                ("Recover the databases of Safekeeper group %s on %s (%s in all)? They lose their replication slots, and"
                                + " the commits that are not in the bucket, which are usually those of the group's last seconds.")
                        .formatted(call.argument(0), call.serverUrl(), group.text("databases")));
        awaitEmpty(
                call, call.api().post(path(call) + "/recover" + (call.has("--force") ? "?force=true" : ""), Json.NULL));
    }

    private static void awaitEmpty(Call call, Json accepted) {
        String name = "Safekeeper group " + call.argument(0);
        AtomicReference<String> said = new AtomicReference<>("");
        Json last = Watch.until(call, name, accepted, () -> Optional.of(find(call)), found -> {
                    Json group = found.orElseThrow();
                    String state = group.text("state");
                    if (state.equals("active")) {
                        throw Failure.failed(name + " was undrained during the wait");
                    }
                    String progress = progress(group);
                    if (!progress.equals(said.getAndSet(progress))) {
                        call.say(name + " is " + progress + ".");
                    }
                    return state.equals("drained");
                })
                .orElseThrow();
        call.printOne(last);
    }

    private static String progress(Json group) {
        long left = (long) group.number("databases");
        String state = group.text("state");
        String error = group.isNull("last_error") ? "" : "; " + group.text("last_error");
        return left == 0 ? state : "%s: %s left%s".formatted(state, Plural.of(left, "database"), error);
    }

    private static void remove(Call call) {
        Json removed = call.api().call("DELETE", path(call), Json.NULL);
        call.output().text("Safekeeper group " + call.argument(0) + " was removed.", removed);
    }

    /** @throws Failure if there is no such group */
    private static Json find(Call call) {
        List<Json> groups = groups(call);
        return groups.stream()
                .filter(group -> group.text("group").equals(call.argument(0)))
                .findFirst()
                .orElseThrow(() -> Failure.failed("there is no Safekeeper group '%s'; the groups are %s"
                        .formatted(
                                call.argument(0),
                                Cells.some(groups.stream()
                                        .map(group -> group.text("group"))
                                        .toList()))));
    }

    private static String path(Call call) {
        return Api.path("v2", "safekeeper-groups", find(call).text("group"));
    }
}
