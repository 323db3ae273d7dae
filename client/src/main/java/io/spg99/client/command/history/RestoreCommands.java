package io.spg99.client.command.history;

import io.spg99.base.time.Durations;
import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.command.operation.Losses;
import io.spg99.client.command.operation.OperationCommands;
import io.spg99.client.database.BroughtBackText;
import io.spg99.client.database.DatabaseSummary;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.HistoryRetention;
import io.spg99.client.option.MomentArgument;
import io.spg99.client.option.PostgresOptions;
import io.spg99.client.option.PrepareOptions;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/** {@code spg99 db restore} and {@code db reset}. Both replace the contents of a database, and keep its DSN. */
public final class RestoreCommands {

    private static final String YES = "Do not ask for confirmation.";

    /** The server keeps the state before a restore for this long, however short the retention is. */
    private static final Duration UNDO_TIME = Duration.ofMinutes(10);

    private RestoreCommands() {}

    public static Command restore() {
        Command command = Command.of(
                        "db restore",
                        "TENANT/DB",
                        "Return a database to an earlier moment, or bring one table back.",
                        RestoreCommands::restore)
                .option("--at MOMENT", "The moment to return to: " + MomentArgument.FORMS + ".")
                .option("--undo", "Return to the state just before the last restore or reset.")
                .option("-y, --yes", YES);
        return Watch.always(TableRestoreCommand.withOptions(command))
                .examples(
                        "acme/shop --at '10 minutes ago'",
                        "acme/shop --at 0/1A2B3C8 --table orders",
                        "acme/shop --undo");
    }

    public static Command reset() {
        return Watch.always(PrepareOptions.addTo(Command.of(
                                        "db reset",
                                        "TENANT/DB",
                                        "Replace the contents of a branch with its parent's. Its DSN stays.",
                                        RestoreCommands::reset)
                                .option(
                                        "--at MOMENT",
                                        "The parent's moment: " + MomentArgument.FORMS + " (default: now).")
                                .option("--keep-passwords", BranchOrigin.KEEP_PASSWORDS))
                        .option("-y, --yes", YES))
                .examples("acme/preview", "acme/preview --at 'yesterday 14:05 local' --yes");
    }

    private static void restore(Call call) {
        if (TableRestoreCommand.isMeant(call)) {
            TableRestoreCommand.run(call);
            return;
        }
        if (call.has("--at") == call.has("--undo")) {
            throw Failure.wrongCall(
                    "give either --at MOMENT or --undo; 'spg99 db history %s' shows the possible moments"
                            .formatted(call.database()));
        }
        Json database = read(call);
        if (call.has("--undo")) {
            Json last = lastRestore(call);
            String target = "to its state before the %s of %s"
                    .formatted(last.text("kind"), new MomentArgument(Cells.text("at", last.get("at"))));
            replace(call, database, Kind.RESTORE, at -> target, Json.object().with("at", last.get("undo_lsn")));
        } else {
            MomentArgument moment = MomentArgument.of(call);
            replace(
                    call,
                    database,
                    Kind.RESTORE,
                    at -> "to " + moment.resolved(at),
                    Json.object().with("at", moment.value()));
        }
    }

    private static Json lastRestore(Call call) {
        DatabaseName name = call.database();
        List<Json> restores = call.api()
                .get(Api.query(name.path() + "/history", "limit", "1"))
                .items("restores");
        if (restores.isEmpty()) {
            throw Failure.failed("the history of %s has no restore or reset to undo".formatted(name));
        }
        Json last = restores.getFirst();
        if (last.isNull("undo_lsn")) {
            // Going back further than the user expects would discard more, so only the command is named.
            String earlier = restores.stream()
                    .filter(one -> !one.isNull("undo_lsn"))
                    .findFirst()
                    .map(one -> "'spg99 db restore %s --at %s' undoes the %s before it"
                            .formatted(name, one.text("undo_lsn"), one.text("kind")))
                    .orElse("'spg99 db history %s' shows what is".formatted(name));
            throw Failure.failed(
                    "the state before the last %s is not in the history: %s".formatted(last.text("kind"), earlier));
        }
        return last;
    }

    private static void reset(Call call) {
        DatabaseName name = call.database();
        Json database = read(call);
        if (database.isNull("parent")) {
            throw Failure.failed("%s is not a branch: 'spg99 db restore %s --at MOMENT' returns it to its own past"
                    .formatted(name, name));
        }
        DatabaseName parent = new DatabaseName(name.tenant(), database.text("parent"));
        if (isDeleted(call, parent, database.get("parent_id"))) {
            throw Failure.failed(
                    "%s cannot be reset, because its parent %s was deleted: 'spg99 db undelete' brings it back if it is still kept"
                            .formatted(name, parent));
        }
        MomentArgument moment = MomentArgument.of(call);
        Json body = Json.object().with("from", BranchOrigin.from(call, parent, moment));
        replace(call, database, Kind.RESET, at -> "to %s as of %s".formatted(parent, moment.resolved(at)), body);
    }

    /** Another database may have taken the name. A branch key may not read its parent, but ends with it. */
    private static boolean isDeleted(Call call, DatabaseName parent, Json id) {
        Api.Answer answer = call.api().send("GET", parent.path(), "");
        return switch (answer.status()) {
            case HttpURLConnection.HTTP_OK ->
                !Json.parse(answer.text()).get("id").equals(id);
            case HttpURLConnection.HTTP_NOT_FOUND -> true;
            case HttpURLConnection.HTTP_FORBIDDEN -> false;
            default -> throw call.api().failure(parent.path(), answer);
        };
    }

    /** {@code db set --postgres-build}. A move replaces the timeline as a restore does, but keeps every commit. */
    public static void moveToBuild(Call call, Json otherSettings) {
        if (!otherSettings.fields().isEmpty()) {
            throw Failure.wrongCall("--postgres-build cannot be combined with other settings");
        }
        DatabaseName name = call.database();
        String build = call.value("--postgres-build").orElseThrow();
        if (call.has("--check")) {
            UpgradeCommand.checkBuild(call, call.api().get(name.path()));
            return;
        }
        Json before = read(call);
        Json request = PostgresOptions.withMaxPause(Json.object().with("postgres_build", build), call);
        List<Json> losses = before.text("postgres_build").equals(build)
                ? List.of()
                : OperationCommands.losses(call, "build_change");
        if (!losses.isEmpty()) {
            call.confirm("Move %s to the build %s?%s".formatted(name, build, OperationCommands.sentences(losses)));
        }
        Json after = Losses.accepting(losses, call.api(), "PATCH", name.path(), request);
        if (after.isTrue("restoring")) {
            after = await(call, name, before, after);
        }
        call.say("%s runs on the PostgreSQL build %s.".formatted(name, build));
        OperationCommands.sayLosses(call, after);
        DatabaseSummary.print(call.output(), after);
    }

    private static Json read(Call call) {
        return call.api().get(call.database().path());
    }

    private enum Kind {
        RESTORE("Restore", "Restored", "Roles are replaced too, but keep their present passwords."),
        RESET("Reset", "Reset", "Roles are replaced too, but keep the passwords that were set in the branch.");

        final String verb;
        final String done;
        final String roles;

        Kind(String verb, String done, String roles) {
            this.verb = verb;
            this.done = done;
            this.roles = roles;
        }
    }

    /** @param target the words for the moment, given the time that the server has found for it, or null */
    private static void replace(Call call, Json before, Kind kind, Function<Json, String> target, Json body) {
        DatabaseName name = call.database();
        String undo = howToUndo(name, before);
        String losses = call.has("--yes")
                ? ""
                : OperationCommands.sentences(
                        OperationCommands.losses(call, kind.name().toLowerCase(Locale.ROOT)));
        call.confirm("%s %s on %s %s? Its open transactions can fail.%s %s %s"
                .formatted(kind.verb, name, call.serverUrl(), target.apply(Json.NULL), losses, kind.roles, undo));
        Json accepted = call.api().post(name.path() + "/restore", body);
        Json after = isOver(name, before, accepted) ? accepted : await(call, name, before, accepted);
        call.say("%s %s %s. %s".formatted(kind.done, name, target.apply(accepted.get("at")), undo));
        if (!after.get(PostgresOptions.VERSION).equals(before.get(PostgresOptions.VERSION))) {
            call.say("It now runs on PostgreSQL %s instead of %s."
                    .formatted(after.text(PostgresOptions.VERSION), before.text(PostgresOptions.VERSION)));
        }
        OperationCommands.sayLosses(call, after);
        BroughtBackText.sentences(after).forEach(call::say);
        DatabaseSummary.print(
                call.output(), after.with("at", accepted.get("at")).with("at_lsn", accepted.get("at_lsn")));
    }

    private static String howToUndo(DatabaseName name, Json database) {
        String retention = database.text(HistoryRetention.FIELD);
        boolean isShorter = Durations.parse(retention)
                .filter(time -> time.compareTo(UNDO_TIME) < 0)
                .isPresent();
        return "'spg99 db restore %s --undo' undoes this within %s."
                .formatted(name, isShorter ? UNDO_TIME.toMinutes() + "m" : retention);
    }

    /** Returns the database after its restore or move, with the operation's ID and losses if it has a record. */
    public static Json await(Call call, DatabaseName name, Json before, Json accepted) {
        Optional<Json> operation = OperationCommands.awaitSuccess(call, name.toString(), accepted);
        if (operation.isPresent()) {
            return call.api()
                    .get(name.path())
                    .with("operation_id", operation.get().get("id"))
                    .with("losses", operation.get().get("losses"));
        }
        return Watch.until(
                        call,
                        name.toString(),
                        accepted,
                        () -> call.api().find(name.path()),
                        now -> isOver(name, before, now.orElse(Json.NULL)))
                .orElseThrow();
    }

    /** @throws Failure if the restore has failed, which leaves the database on its timeline */
    private static boolean isOver(DatabaseName name, Json before, Json now) {
        if (!now.get("id").equals(before.get("id"))) {
            throw Failure.failed(name + " was deleted during the wait");
        }
        if (now.isTrue("restoring")) {
            return false;
        }
        if (now.get("timeline_id").equals(before.get("timeline_id"))) {
            Json error = now.get("last_error");
            throw Failure.failed("%s is unchanged: %s"
                    .formatted(name, error.isNull() ? "the restore has failed; try again" : error.text()));
        }
        return true;
    }
}
