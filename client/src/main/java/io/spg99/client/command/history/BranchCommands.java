package io.spg99.client.command.history;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.command.operation.OperationCommands;
import io.spg99.client.database.BroughtBackText;
import io.spg99.client.database.DatabaseSummary;
import io.spg99.client.database.DatabaseWaits;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.MomentArgument;
import io.spg99.client.option.PostgresOptions;
import io.spg99.client.option.PrepareOptions;
import io.spg99.client.option.SettingOptions;
import java.util.List;
import java.util.Optional;

/** {@code spg99 db branch} and {@code db rotate}. */
public final class BranchCommands {

    /** The answer to a creation has these fields beyond those of a database. */
    static final List<String> LOGIN_FIELDS = List.of("pg_user", "pg_password", "dsn", "read_dsn", "connect", "login");

    private BranchCommands() {}

    public static Command branch() {
        Command command = Command.of(
                        "db branch",
                        "TENANT/DB NAME",
                        "Create a writable copy of a database, as it is now or was earlier.",
                        BranchCommands::branch)
                .option("--if-not-exists", "If the branch exists, keep its data and apply the given settings.")
                .option("--reset", "If the branch exists, replace its data without asking, and apply the settings.")
                .option("--at MOMENT", "The moment to copy: " + MomentArgument.FORMS + " (default: now).")
                .option("--keep-passwords", BranchOrigin.KEEP_PASSWORDS);
        return Watch.always(SettingOptions.addTo(PrepareOptions.addTo(PostgresOptions.addTo(command, "its parent's"))))
                .examples(
                        "acme/shop preview",
                        "acme/shop pr-42 --reset --expires 12h",
                        "acme/shop staging --prepare mask.sql",
                        "acme/shop trial --postgres 18",
                        "acme/shop preview --at '10 minutes ago' --expires 2d",
                        "acme/shop before --at '2026-12-26 14:05 Europe/Berlin'");
    }

    public static Command rotate() {
        return Command.of("db rotate", "TENANT/DB", "Give a branch a new password.", BranchCommands::rotate)
                .option("-y, --yes", "Do not ask for confirmation.")
                .examples("acme/preview");
    }

    private static void branch(Call call) {
        DatabaseName parent = call.database();
        DatabaseName name = branchName(parent, call.argument(1));
        if (call.has("--if-not-exists") && call.has("--reset")) {
            throw Failure.wrongCall("give either --if-not-exists to keep an existing branch, or --reset");
        }
        Optional<Json> source = call.api().getIfAllowed(parent.path());
        MomentArgument moment = MomentArgument.of(call);
        Json body = SettingOptions.read(call)
                .with("name", name.database())
                .with("from", BranchOrigin.from(call, parent, moment));
        if (!call.has("--at")) {
            // The server then waits for a parent that is being migrated.
            body.get("from").remove(List.of("at"));
        }
        PostgresOptions.addTo(body, call, "--postgres");
        Optional<Json> existing = Optional.empty();
        Json made;
        if (RepeatedBranch.isWanted(call)) {
            existing = RepeatedBranch.existing(call, name);
            existing.ifPresent(found -> PostgresOptions.requireSame(found, body));
            if (existing.isPresent() && call.has("--reset")) {
                RepeatedBranch.reset(call, name, existing.get(), source, body.get("from"));
            }
            body.remove(List.of("name"));
            made = call.api().call("PUT", name.path(), body);
        } else {
            made = call.api().post(name.listPath(), body);
        }
        Json dsn = made.get("dsn");
        made.remove(LOGIN_FIELDS);
        // The record of a branch on another build names the objects that this affects.
        Optional<Json> record = !DatabaseWaits.isCreated(made) || call.has("--postgres") || call.has("--postgres-build")
                ? OperationCommands.awaitSuccess(call, name.toString(), made)
                : Optional.empty();
        Json branch = DatabaseWaits.isCreated(made) ? made : Watch.database(call, name, made, DatabaseWaits::isCreated);
        String done = existing.isPresent() && !call.has("--reset")
                ? name + " already exists, and keeps its data"
                : "%s %s from %s as of %s"
                        .formatted(
                                existing.isPresent() ? "Reset" : "Created",
                                name,
                                parent,
                                moment.resolved(branch.get("branched_at")));
        call.say("%s. 'spg99 dsn %s' prints its connection string.".formatted(done, name));
        made.items("losses").stream()
                .filter(loss -> loss.text("kind").equals("jobs"))
                .forEach(loss -> call.say(loss.text("message")));
        record.ifPresent(operation -> OperationCommands.sayLosses(call, operation));
        BroughtBackText.sentences(branch).forEach(call::say);
        DatabaseSummary.sayLimits(call, name, branch);
        Json shown = call.output().isTable() ? DatabaseSummary.summary(branch) : branch;
        // A table that does not go to a terminal usually goes to a job's log, where no password belongs.
        if (!call.output().isTable() || call.caller().terminal().isPresent()) {
            shown.with("dsn", dsn);
        }
        call.printOne(shown);
    }

    private static DatabaseName branchName(DatabaseName parent, String text) {
        DatabaseName name = text.contains("/") ? DatabaseName.parse(text) : new DatabaseName(parent.tenant(), text);
        if (!name.tenant().equals(parent.tenant())) {
            throw Failure.wrongCall("a branch belongs to the tenant of its parent: name it %s/%s"
                    .formatted(parent.tenant(), name.database()));
        }
        return name;
    }

    private static void rotate(Call call) {
        DatabaseName name = call.database();
        if (call.api().get(name.path()).isNull("parent")) {
            throw Failure.failed(
                    "%s is not a branch, so it has the tenant's password: 'spg99 tenant rotate %s' changes that"
                            .formatted(name, name.tenant()));
        }
        call.confirm("Give branch %s on %s a new password? New connections with the old one are refused."
                .formatted(name, call.serverUrl()));
        Json login = call.api().post(name.path() + "/credentials/rotate", Json.NULL);
        if (login.has("login")) {
            call.printOne(Json.object().with("tenant", name.tenant()).with("name", name.database()));
            call.say("Only a lasting key can see the new password.");
            return;
        }
        call.printOne(Json.object()
                .with("tenant", name.tenant())
                .with("name", name.database())
                .with("pg_user", login.get("pg_user")));
        call.say("'spg99 dsn %s' shows the new password.".formatted(name));
    }
}
