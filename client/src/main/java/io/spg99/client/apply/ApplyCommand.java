package io.spg99.client.apply;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.apply.PlannedChange.Kind;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.database.DatabaseWaits;
import io.spg99.client.database.KeptDatabases;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.HistoryRetention;
import io.spg99.client.option.IsolationSetting;
import io.spg99.client.option.PointSchedules;
import io.spg99.settings.Plural;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** {@code spg99 apply}: checks a file, prints how the platform differs from it, and makes those changes. */
public final class ApplyCommand {

    private ApplyCommand() {}

    public static Command command() {
        Command command = Command.of(
                "apply", "", "Create and change tenants, databases and grants to match a file.", ApplyCommand::run);
        return Watch.withLongTimeout(command, "Stop waiting for a new branch after this long, with exit code 5")
                .option("-f, --file FILE", "The file, in YAML or JSON; '-' is standard input.")
                .option("--dry-run", "Check the file and print the changes, but do not make them.")
                .option("--exit-code", "With --dry-run, exit with 3 if there are changes. Errors have other codes.")
                .option(
                        "--prune",
                        "Also delete the tenants and databases that the file does not name, except branches; with 'grants', also grants.")
                .option(
                        "--prune-branches-of LIST",
                        "Delete the branches of each TENANT/DB that the file does not name, unless they expire or are masked.")
                .option("-y, --yes", "Do not ask before databases or history are deleted.")
                .examples(
                        "-f platform.yaml",
                        "-f platform.yaml --prune --dry-run --exit-code",
                        "-f customers.yaml --prune-branches-of shop/customer_template");
    }

    private static void run(Call call) throws IOException {
        if (call.has("--exit-code") && !call.has("--dry-run")) {
            throw Failure.wrongCall("--exit-code needs --dry-run");
        }
        List<DatabaseName> templates = call.value("--prune-branches-of").stream()
                .flatMap(list -> Stream.of(list.split(",", -1)))
                .map(name -> DatabaseName.parse(name.strip()))
                .toList();
        DesiredState wanted = DesiredState.read(call.caller(), call.required("--file"));
        if (call.has("--prune") && wanted.tenants().isEmpty() && wanted.grants().isEmpty()) {
            throw Failure.failed("the file names no tenant: --prune would delete all tenants and databases");
        }
        String server = call.serverUrl();
        ApplyPlan plan;
        try {
            plan = ApplyPlan.of(call.api(), wanted, call.has("--prune"), templates);
            ApplyPreflight.check(call.api(), plan.changes());
        } catch (Failure e) {
            throw e.with("nothing was changed");
        }
        List<PlannedChange> changes = plan.changes();
        call.printList(
                changes.stream().map(PlannedChange::row).toList(),
                "CHANGE=change",
                "OBJECT=object",
                "NAME=name",
                "SETTINGS=settings");
        call.caller().out().flush();
        if (call.has("--prune") && !plan.keptBranches().isEmpty()) {
            call.say("--prune keeps the branches that the file does not name: %s. See --prune-branches-of."
                    .formatted(Cells.some(plan.keptBranches())));
        }
        if (changes.isEmpty()) {
            call.say("Nothing to change on " + server + ".");
            return;
        }
        remindOfDeleted(call, changes);
        List<PlannedChange> ofSettings = changes.stream()
                .filter(change -> change.kind() == Kind.CHANGE_DATABASE)
                .toList();
        if (call.has("--dry-run")) {
            ofSettings.forEach(
                    change -> PointSchedules.loss(call.api(), DatabaseName.parse(change.name()), change.body())
                            .ifPresent(call::say));
            call.say("Nothing was changed on " + server + ": this is a dry run.");
            if (call.has("--exit-code")) {
                throw Failure.different(
                        "the platform needs %s to match the file".formatted(Plural.of(changes.size(), "change")));
            }
            return;
        }
        List<String> doomed = changes.stream()
                .filter(PlannedChange::deletes)
                .map(PlannedChange::name)
                .toList();
        if (!doomed.isEmpty()) {
            call.confirm("Delete %s on %s and all their data?".formatted(String.join(", ", doomed), server));
        }
        List<String> grants = changes.stream()
                .filter(change -> change.kind() == Kind.DELETE_GRANT)
                .map(PlannedChange::name)
                .toList();
        if (!grants.isEmpty()) {
            call.confirm(
                    "Delete the grants %s on %s, and revoke their keys?".formatted(String.join(", ", grants), server));
        }
        for (PlannedChange change : ofSettings) {
            HistoryRetention.askBeforeShortening(call, DatabaseName.parse(change.name()), change.body());
            PointSchedules.askBeforeShortening(call, DatabaseName.parse(change.name()), change.body());
            IsolationSetting.askBefore(call, DatabaseName.parse(change.name()), change.body());
        }
        make(call, changes);
        call.say("Changes made on %s: %d.".formatted(server, changes.size()));
    }

    /** A file that names a deleted database gets a new one, which its user may not expect. */
    private static void remindOfDeleted(Call call, List<PlannedChange> changes) {
        Map<String, List<Json>> byTenant = new HashMap<>();
        for (PlannedChange change : changes) {
            if (change.kind() == Kind.CREATE_DATABASE) {
                DatabaseName name = DatabaseName.parse(change.name());
                List<Json> kept =
                        byTenant.computeIfAbsent(name.tenant(), tenant -> KeptDatabases.of(call.api(), tenant));
                KeptDatabases.reminder(kept, name, change.createsBranch()).ifPresent(call::say);
            }
        }
    }

    private static void make(Call call, List<PlannedChange> changes) {
        int made = 0;
        for (PlannedChange change : changes) {
            try {
                Json answer = call.api().call(change.kind().method, change.path(), change.body());
                if (change.createsBranch() && !DatabaseWaits.isCreated(answer)) {
                    // A later change may branch it, and its creation can still fail.
                    Watch.database(call, DatabaseName.parse(change.name()), answer, DatabaseWaits::isCreated);
                } else if (change.kind() == Kind.DELETE_DATABASE) {
                    KeptDatabases.sayHowLong(call, DatabaseName.parse(change.name()), answer);
                } else if (change.kind() == Kind.DELETE_TENANT
                        && !change.details().isEmpty()) {
                    KeptDatabases.sayHowLong(call, answer);
                }
            } catch (Failure e) {
                throw e.about(change.title())
                        .with("%d of %d changes were made; run the command again for the rest"
                                .formatted(made, changes.size()));
            }
            made++;
        }
    }
}
