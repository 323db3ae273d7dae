package io.spg99.client.apply;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.apply.PlannedChange.Kind;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.command.database.TenantCommands;
import io.spg99.client.database.DatabaseWaits;
import io.spg99.client.database.KeptDatabases;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.HistoryRetention;
import io.spg99.client.option.IsolationSetting;
import io.spg99.client.option.PointSchedules;
import io.spg99.client.option.PostgresOptions;
import io.spg99.client.option.SettingValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code spg99 apply}: checks a file, prints how the platform differs from it, and makes those changes. */
public final class ApplyCommand {

    private ApplyCommand() {}

    public static Command command() {
        Command command = Command.of(
                "apply", "", "Create and change tenants, databases and grants to match a file.", ApplyCommand::run);
        return Watch.withLongTimeout(command, "Stop waiting for a new branch after this long, with exit code 5")
                .option("-f, --file FILE", "The file, in YAML or JSON; '-' is standard input.")
                .option("--dry-run", "Check the file and print the changes, but do not make them.")
                .option(
                        "--prune",
                        "Also delete the tenants and databases that the file does not name, except branches; with 'grants', also grants.")
                .option("-y, --yes", "Do not ask before databases or history are deleted.")
                .examples("-f platform.yaml", "-f platform.yaml --prune --dry-run");
    }

    private static void run(Call call) throws IOException {
        DesiredState wanted = DesiredState.read(call.caller(), call.required("--file"));
        if (call.has("--prune") && wanted.tenants().isEmpty() && wanted.grants().isEmpty()) {
            throw Failure.failed("the file names no tenant: --prune would delete all tenants and databases");
        }
        String server = call.serverUrl();
        List<PlannedChange> changes;
        try {
            changes = differencesWithGrants(call.api(), wanted, call.has("--prune"));
            ApplyPreflight.check(call.api(), changes);
        } catch (Failure e) {
            throw e.with("nothing was changed");
        }
        call.printList(
                changes.stream().map(PlannedChange::row).toList(),
                "CHANGE=change",
                "OBJECT=object",
                "NAME=name",
                "SETTINGS=settings");
        call.caller().out().flush();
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

    /** A grant needs its tenant or database, and ends with it. A file with only grants prunes no tenant. */
    private static List<PlannedChange> differencesWithGrants(Api api, DesiredState wanted, boolean prune) {
        List<PlannedChange> others =
                differences(api, wanted, prune && !wanted.tenants().isEmpty());
        List<PlannedChange> changes = new ArrayList<>(others);
        int firstDeletion =
                (int) others.stream().filter(change -> !change.deletes()).count();
        wanted.grants().ifPresent(grants -> changes.addAll(firstDeletion, GrantChanges.of(api, grants, prune, others)));
        return changes;
    }

    /** Deletions come last, so that nothing is lost if an earlier change fails. */
    private static List<PlannedChange> differences(Api api, DesiredState wanted, boolean prune) {
        Map<String, Json> tenants = Json.byName(api.all("/v2/tenants"));
        List<PlannedChange> changes = new ArrayList<>();
        Map<String, Json> defaults = wanted.resetsAny() ? SettingValues.defaults(api) : Map.of();
        List<PlannedChange> deletions = new ArrayList<>();
        for (DesiredState.Tenant tenant : wanted.tenants()) {
            String path = Api.path("v2", "tenants", tenant.name(), "dbs");
            Json found = tenants.remove(tenant.name());
            Map<String, Json> databases = new LinkedHashMap<>();
            if (found == null) {
                Json body = Json.object().with("name", tenant.name());
                changes.add(new PlannedChange(Kind.CREATE_TENANT, tenant.name(), "", "/v2/tenants", body));
            } else {
                requireNotDeleting(tenant.name(), found);
                databases.putAll(Json.byName(api.all(path)));
            }
            requireParents(tenant, databases);
            for (DesiredState.Database database : tenant.databases()) {
                difference(tenant.name(), withDefaults(database, defaults), databases.remove(database.name()))
                        .ifPresent(changes::add);
            }
            tenant.databases().forEach(database -> database.parent().ifPresent(databases::remove));
            // Most branches are previews that no file declares, so a branch is not pruned when the file omits it.
            databases.values().removeIf(database -> !database.isNull("parent"));
            for (Json database : living(databases)) {
                deletions.add(new PlannedChange(
                        Kind.DELETE_DATABASE,
                        tenant.name() + "/" + database.text("name"),
                        "",
                        DatabaseName.pathById(database),
                        Json.NULL));
            }
        }
        if (prune) {
            changes.addAll(deletions);
            living(tenants).forEach(tenant -> changes.add(tenantDeletion(api, tenant)));
        }
        return changes;
    }

    /** An existing branch needs no parent any more, because it outlives its parent. */
    private static void requireParents(DesiredState.Tenant tenant, Map<String, Json> existing) {
        Set<String> known = new HashSet<>();
        living(existing).forEach(database -> known.add(database.text("name")));
        for (DesiredState.Database database : tenant.databases()) {
            String name = tenant.name() + "/" + database.name();
            Json found = existing.get(database.name());
            database.parent().ifPresent(parent -> {
                if (found == null && !known.contains(parent)) {
                    throw Failure.failed("its parent '%s' is neither in the file nor on the server".formatted(parent))
                            .about(name);
                }
                if (found != null && !found.text("parent").equals(parent)) {
                    throw Failure.failed("it exists, and is not a branch of '%s': remove 'from', or delete it first"
                                    .formatted(parent))
                            .about(name);
                }
            });
            known.add(database.name());
        }
    }

    /** Replaces each "default" with its value, so that a second run finds nothing to change. */
    private static DesiredState.Database withDefaults(DesiredState.Database database, Map<String, Json> defaults) {
        Map<String, Json> settings = new LinkedHashMap<>(database.settings());
        settings.replaceAll(
                (field, value) -> value.equals(SettingValues.RESET) ? defaults.getOrDefault(field, value) : value);
        return new DesiredState.Database(database.name(), database.parent(), settings);
    }

    private static PlannedChange tenantDeletion(Api api, Json tenant) {
        String name = tenant.text("name");
        List<String> lost = living(Json.byName(api.all(Api.path("v2", "tenants", name, "dbs")))).stream()
                .map(database -> database.text("name"))
                .toList();
        String details = lost.isEmpty() ? "" : "with " + String.join(", ", lost);
        return new PlannedChange(
                Kind.DELETE_TENANT, name, details, TenantCommands.pathById(tenant) + "?cascade=true", Json.NULL);
    }

    private static Optional<PlannedChange> difference(
            String tenant, DesiredState.Database wanted, @Nullable Json found) {
        String name = tenant + "/" + wanted.name();
        String list = Api.path("v2", "tenants", tenant, "dbs");
        if (found != null) {
            requireNotDeleting(name, found);
        }
        try {
            if (found == null) {
                SettingsChange settings = SettingsChange.ofNew(wanted.settings());
                Json body = settings.body().with("name", wanted.name());
                wanted.parent()
                        .ifPresent(parent -> body.with("from", Json.object().with("database", parent)));
                String details = Stream.concat(
                                wanted.parent().map(parent -> "branch of " + parent).stream(),
                                Stream.of(settings.description()).filter(text -> !text.isEmpty()))
                        .collect(Collectors.joining(", "));
                return Optional.of(new PlannedChange(Kind.CREATE_DATABASE, name, details, list, body));
            }
            SettingsChange settings = SettingsChange.of(found, wanted.settings());
            PostgresOptions.requireSame(found, settings.body());
            String path = list + Api.path(wanted.name());
            return Optional.of(settings.differences())
                    .filter(details -> !details.isEmpty())
                    .map(details -> new PlannedChange(Kind.CHANGE_DATABASE, name, details, path, settings.body()));
        } catch (Failure e) {
            throw e.about(name);
        }
    }

    private static void requireNotDeleting(String name, Json object) {
        if (isDeleting(object)) {
            throw Failure.failed(name + " is still being deleted: try again when it is gone");
        }
    }

    private static boolean isDeleting(Json object) {
        return object.text("state").equals("deleting");
    }

    private static List<Json> living(Map<String, Json> objects) {
        return objects.values().stream().filter(object -> !isDeleting(object)).toList();
    }
}
