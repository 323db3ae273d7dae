package io.spg99.client.command.history;

import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.command.operation.OperationCommands;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.MomentArgument;
import io.spg99.client.option.PointSchedules;
import io.spg99.client.option.SettingOptions;
import java.util.ArrayList;
import java.util.List;

/** {@code spg99 point …}: the restore points of a database. */
public final class PointCommands {

    private static final String ARGUMENTS = "TENANT/DB NAME";
    private static final String EXAMPLE = "acme/shop before_migration";
    private static final String EXPIRES = "Delete the point at this time, after this long, or never";

    private PointCommands() {}

    public static List<Command> all() {
        return List.of(
                Watch.always(Command.of(
                                        "point create",
                                        ARGUMENTS,
                                        "Name a moment of a database, and keep it beyond the history.",
                                        PointCommands::create)
                                .option("--at MOMENT", "The moment: " + MomentArgument.FORMS + " (default: now).")
                                .option("--expires TIME", EXPIRES + " (default: never)."))
                        .examples(EXAMPLE, "acme/shop release-1.2 --at '10 minutes ago' --expires 90d"),
                Command.of(
                                "point list",
                                "TENANT/DB",
                                "List the restore points of a database, and what they cost.",
                                PointCommands::list)
                        .examples("acme/shop"),
                Command.of(
                                "point set",
                                ARGUMENTS,
                                "Change when a restore point expires, or keep a scheduled one.",
                                PointCommands::set)
                        .option("--expires TIME", EXPIRES + ".")
                        .examples(EXAMPLE + " --expires 30d", "acme/shop end-of-2026-12-31 --expires never"),
                Command.of("point delete", ARGUMENTS, "Delete a restore point.", PointCommands::delete)
                        .option("-y, --yes", "Do not ask for confirmation.")
                        .examples(EXAMPLE));
    }

    private static void create(Call call) {
        Json body = Json.object()
                .with("name", call.argument(1))
                .with("at", MomentArgument.of(call).value());
        call.value("--expires").ifPresent(text -> body.with("expires_at", SettingOptions.expiry(call, text)));
        Json point = call.api().post(listPath(call), body);
        String name = point.text("name");
        if (!isReady(point)) {
            OperationCommands.awaitSuccess(call, call.database().toString(), point);
            point = Watch.until(
                            call,
                            name,
                            point,
                            () -> call.api().find(path(call)),
                            now -> now.map(PointCommands::isReady).orElse(true))
                    .orElseThrow(() -> Failure.failed(
                            "the restore point %s was deleted or could not be created; the server's log has the cause"
                                    .formatted(name)));
        }
        call.say("Created the restore point. 'spg99 db restore %s --at %s' returns to it."
                .formatted(call.database(), name));
        print(call, point);
    }

    private static boolean isReady(Json point) {
        return point.text("state").equals("ready");
    }

    private static void list(Call call) {
        List<Json> points = call.api().get(listPath(call)).items("items");
        List<String> columns = new ArrayList<>(
                List.of("NAME=name", "STATE=state", "AT=at", "LSN=lsn", "EXPIRES=expires_at", "STORAGE=stored_bytes"));
        if (points.stream().anyMatch(point -> !point.items("stands_for").isEmpty())) {
            columns.add("STANDS FOR=stands_for");
        }
        call.printList(points.stream().map(point -> shown(call, point)).toList(), columns.toArray(String[]::new));
        if (points.isEmpty()) {
            call.say("%s has no restore point.".formatted(call.database()));
        }
    }

    private static void set(Call call) {
        String text = call.value("--expires")
                .orElseThrow(() -> Failure.wrongCall("give --expires with a time, a duration like 30d, or never"));
        print(
                call,
                call.api()
                        .call(
                                "PATCH",
                                path(call),
                                Json.object().with("expires_at", SettingOptions.expiry(call, text))));
    }

    private static void delete(Call call) {
        call.confirm("Delete the restore point %s of %s on %s? Its moment is lost once it is outside the history."
                .formatted(call.argument(1), call.database(), call.serverUrl()));
        Json point = call.api().call("DELETE", path(call), Json.NULL);
        call.say("Deleted the restore point %s.".formatted(point.text("name")));
        if (!call.output().isTable()) {
            call.printOne(point);
        }
    }

    private static void print(Call call, Json point) {
        call.printOne(shown(call, point));
    }

    private static Json shown(Call call, Json point) {
        return call.output().isTable() ? PointSchedules.inWords(point) : point;
    }

    private static String listPath(Call call) {
        return call.database().path() + "/restore-points";
    }

    private static String path(Call call) {
        return listPath(call) + Api.path(call.argument(1));
    }
}
