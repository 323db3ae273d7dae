package io.spg99.client.command.history;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.command.operation.Losses;
import io.spg99.client.command.operation.OperationCommands;
import io.spg99.client.database.DatabaseSummary;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.PostgresOptions;
import io.spg99.settings.Plural;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** {@code spg99 db upgrade}. */
public final class UpgradeCommand {

    private static final String TRIAL = "trial";
    private static final String TRIAL_ID = "trial_id";

    private UpgradeCommand() {}

    public static Command command() {
        return Watch.always(Command.of(
                                "db upgrade",
                                "TENANT/DB",
                                "Upgrade a database to a higher major version of PostgreSQL.",
                                UpgradeCommand::run)
                        .option("--to VERSION", "The major version, such as 18.")
                        .option("--check", "Only try it on a hidden branch, and list obstacles and losses.")
                        .option("--postgres-build NAME", "The build of that version (default: the one added last).")
                        .option("--max-pause DURATION", "Give up if the database is closed for longer, such as 30s.")
                        .option("-y, --yes", "Do not ask for confirmation."))
                .examples("acme/shop --to 18 --check", "acme/shop --to 18 --max-pause 30s");
    }

    private static void run(Call call) {
        DatabaseName name = call.database();
        String to = call.required("--to");
        Json report =
                call.has("--check") ? check(call, request(call)) : checkWithoutTrial(call, path(call), request(call));
        List<Json> obstacles = report.items("obstacles");
        if (call.has("--check") || !obstacles.isEmpty()) {
            print(call, report);
        }
        if (!obstacles.isEmpty()) {
            throw Failure.failed("%s cannot be upgraded to PostgreSQL %s, because of %s; nothing was changed"
                    .formatted(name, to, Plural.of(obstacles.size(), "obstacle")));
        }
        if (report.get("from_version").equals(report.get(PostgresOptions.VERSION))) {
            if (!report.isNull(TRIAL)) {
                throw Failure.failed("%s has PostgreSQL %s already: 'spg99 db set --postgres-build' changes its build"
                        .formatted(name, to));
            }
            call.say("%s runs on PostgreSQL %s already. Nothing was changed.".formatted(name, to));
            if (!call.has("--check")) {
                DatabaseSummary.print(call.output(), call.api().get(name.path()));
            }
        } else if (call.has("--check")) {
            call.say("The check has found no obstacle. 'spg99 db branch %s trial --postgres %s' rehearses the upgrade."
                    .formatted(name, to));
        } else {
            upgrade(call, report);
        }
    }

    /** {@code db set --postgres-build NAME --check}. */
    static void checkBuild(Call call, Json database) {
        String build = call.required("--postgres-build");
        Json report = check(
                call,
                Json.object()
                        .with(PostgresOptions.VERSION, database.get(PostgresOptions.VERSION))
                        .with("postgres_build", build));
        print(call, report);
        int obstacles = report.items("obstacles").size();
        if (obstacles > 0) {
            throw Failure.failed("%s cannot move to the build %s, because of %s; nothing was changed"
                    .formatted(call.database(), build, Plural.of(obstacles, "obstacle")));
        }
        call.say("The check has found no obstacle.");
    }

    /** The server waits for a running trial before each answer. */
    private static Json check(Call call, Json request) {
        Json report = post(call, request.with("check", true));
        while (!report.isNull(TRIAL_ID)) {
            call.say(call.database() + ": the trial on a hidden branch is still running");
            report = post(call, request.with("check", true).with(TRIAL_ID, report.text(TRIAL_ID)));
        }
        return report;
    }

    /** The upgrade makes a whole trial anyway. */
    public static Json checkWithoutTrial(Call call, String path, Json request) {
        return call.api().post(path, request.with("check", true).with(TRIAL, false));
    }

    private static String path(Call call) {
        return call.database().path() + "/upgrade";
    }

    private static Json request(Call call) {
        return PostgresOptions.addTo(PostgresOptions.withMaxPause(Json.object(), call), call, "--to");
    }

    private static Json post(Call call, Json request) {
        return call.api().post(path(call), request);
    }

    private static void print(Call call, Json report) {
        if (call.output().isTable()) {
            report.items("obstacles")
                    .forEach(obstacle -> call.output().raw("Obstacle: " + Cells.message(obstacle.text()) + "\n"));
            Stream.concat(report.items("losses").stream(), report.items("affected").stream())
                    .forEach(loss -> call.output()
                            .raw((call.has("--to") ? "In an upgrade: " : "In the move: ")
                                    + Cells.message(loss.text("message")) + "\n"));
        } else {
            call.printOne(report);
        }
        call.caller().out().flush();
    }

    /** An upgrade keeps every commit, so a script needs {@code --yes} only if something would be lost. */
    private static void upgrade(Call call, Json report) {
        DatabaseName name = call.database();
        String to = report.text(PostgresOptions.VERSION);
        report.items("affected").forEach(object -> call.say(object.text("message")));
        String losses = OperationCommands.sentences(report.items("losses"));
        if (call.caller().terminal().isPresent() || !losses.isEmpty()) {
            call.confirm("Upgrade %s on %s to PostgreSQL %s? Its clients wait, and long transactions fail.%s"
                    .formatted(name, call.serverUrl(), to, losses));
        }
        Json accepted = Losses.accepting(
                report.items("losses"),
                call.api(),
                "POST",
                path(call),
                request(call).with("check", false));
        Json operation = OperationCommands.awaitWithProgress(call, name.toString(), accepted)
                .orElseThrow(() -> Failure.failed(
                        "the upgrade has no record: 'spg99 db show %s' shows the version".formatted(name)));
        call.say("Upgraded %s to PostgreSQL %s.".formatted(name, to));
        Json lost = Json.list(Stream.concat(accepted.items("losses").stream(), operation.items("losses").stream())
                .distinct()
                .toList());
        OperationCommands.sayLosses(call, Json.object().with("losses", lost));
        awaitPoint(call, operation.get("upgrade").text("restore_point"));
        OperationCommands.sayUpgradeResult(call, operation);
        DatabaseSummary.print(
                call.output(),
                call.api()
                        .get(name.path())
                        .with("operation_id", operation.get("id"))
                        .with("losses", lost)
                        .with("upgrade", operation.get("upgrade")));
    }

    /** The command that goes back should work as soon as it is printed. */
    private static void awaitPoint(Call call, String point) {
        Json creating = Json.object().with("state", "creating");
        String path = call.database().path() + Api.path("restore-points", point);
        Optional<Json> ready = Watch.until(
                call,
                "the restore point " + point,
                creating,
                Watch.despiteOutages(() -> call.api().find(path), creating),
                now -> now.filter(found -> found.text("state").equals("creating"))
                        .isEmpty());
        if (ready.isEmpty()) {
            throw Failure.failed(
                    "the upgrade has succeeded, but its restore point is missing: 'spg99 operations %1$s' shows why, and 'spg99 db restore %1$s --undo' goes back"
                            .formatted(call.database()));
        }
    }
}
