package io.spg99.client.command.database;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.database.DatabaseSummary;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;

/** {@code spg99 db rename}. */
public final class RenameCommand {

    private RenameCommand() {}

    public static Command command() {
        return Command.of(
                        "db rename",
                        "TENANT/DB NEW_NAME",
                        "Give a database another name. Its applications need the new connection string.",
                        RenameCommand::run)
                .option("--force", "Rename it also if it has clients, whose sessions then end.")
                .examples("acme/shop store");
    }

    private static void run(Call call) {
        DatabaseName old = call.database();
        DatabaseName wanted = newName(old, call.argument(1));
        Json database = call.api().find(old.path()).orElseGet(() -> {
            // Only the audit log could tell whether that is the same database.
            if (call.api().find(wanted.path()).isPresent()) {
                throw Failure.failed("there is no database %s, and %s exists: it may have been renamed already"
                        .formatted(old, wanted));
            }
            return call.api().get(old.path());
        });
        String path = DatabaseName.pathById(database) + "/rename";
        Json renamed = call.api()
                .post(
                        call.has("--force") ? Api.query(path, "force", "true") : path,
                        Json.object().with("name", wanted.database()));
        call.say(
                database.text("name").equals(wanted.database())
                        ? "%s has that name already.".formatted(wanted)
                        : "Renamed %1$s to %2$s. 'spg99 dsn %2$s' prints its new connection string."
                                .formatted(old, wanted));
        DatabaseSummary.print(call.output(), renamed);
    }

    private static DatabaseName newName(DatabaseName old, String typed) {
        DatabaseName wanted = typed.contains("/") ? DatabaseName.parse(typed) : new DatabaseName(old.tenant(), typed);
        if (!wanted.tenant().equals(old.tenant())) {
            throw Failure.wrongCall(
                    "a rename keeps the tenant: 'spg99 db import %s --from DSN --follow' moves a database"
                            .formatted(wanted));
        }
        return wanted;
    }
}
