package io.spg99.client.apply;

import static io.spg99.client.apply.PresentState.living;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.apply.PlannedChange.Kind;
import io.spg99.client.command.database.TenantCommands;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.PostgresOptions;
import io.spg99.client.option.SettingValues;
import io.spg99.client.option.SettingsChange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How a platform differs from a file.
 *
 * @param changes deletions come last, so that nothing is lost if an earlier change fails
 * @param keptBranches the lasting branches that the file does not name, and that no change deletes
 */
record ApplyPlan(List<PlannedChange> changes, List<String> keptBranches) {

    /** @param templates the databases whose branches are deleted if the file does not name them */
    static ApplyPlan of(Api api, DesiredState wanted, boolean prune, List<DatabaseName> templates) {
        Map<String, Json> tenants = PresentState.tenants(api);
        Set<String> named =
                wanted.tenants().stream().map(DesiredState.Tenant::name).collect(Collectors.toSet());
        templates.stream().filter(name -> !named.contains(name.tenant())).forEach(name -> {
            throw Failure.failed("the file does not name its tenant").about("--prune-branches-of " + name);
        });
        Map<String, Map<String, Json>> present = PresentState.databases(
                api, tenants.keySet().stream().filter(named::contains).toList());
        Map<String, Json> defaults = wanted.resetsAny() ? SettingValues.defaults(api) : Map.of();
        List<PlannedChange> changes = new ArrayList<>();
        List<PlannedChange> deletions = new ArrayList<>();
        List<String> keptBranches = new ArrayList<>();
        for (DesiredState.Tenant tenant : wanted.tenants()) {
            difference(tenant, tenants.remove(tenant.name())).ifPresent(changes::add);
            Map<String, Json> databases = present.getOrDefault(tenant.name(), new LinkedHashMap<>());
            changes.addAll(PlannedRenames.plan(tenant, databases));
            requireParents(tenant, databases);
            Set<String> templateIds = templates.stream()
                    .filter(name -> name.tenant().equals(tenant.name()))
                    .flatMap(name -> templateId(name, tenant, databases).stream())
                    .collect(Collectors.toSet());
            for (DesiredState.Database database : tenant.databases()) {
                difference(tenant.name(), withDefaults(database, defaults), databases.remove(database.name()))
                        .ifPresent(changes::add);
            }
            tenant.databases().forEach(database -> database.parent().ifPresent(databases::remove));
            for (Json database : living(databases)) {
                String name = tenant.name() + "/" + database.text("name");
                if (PresentState.isTemporary(database) || PresentState.isPrepared(database)) {
                    continue;
                }
                if (templateIds.contains(database.text("parent_id"))) {
                    deletions.add(deletion(name, "branch of " + database.text("parent"), database));
                } else if (!database.isNull("parent")) {
                    // Most branches are previews that no file declares, so --prune alone deletes none.
                    keptBranches.add(name);
                } else if (prune) {
                    deletions.add(deletion(name, "", database));
                }
            }
        }
        // A file with only grants prunes no tenant.
        if (prune && !named.isEmpty() && !wanted.partial()) {
            living(tenants).forEach(tenant -> deletions.add(tenantDeletion(api, tenant)));
        }
        // A grant needs its tenant or database, and ends with it.
        List<PlannedChange> others =
                Stream.concat(changes.stream(), deletions.stream()).toList();
        Predicate<Json> prunesGrant = grant -> prune && (!wanted.partial() || named.contains(grant.text("tenant")));
        wanted.grants().ifPresent(grants -> changes.addAll(GrantChanges.of(api, grants, prunesGrant, others)));
        changes.addAll(deletions);
        return new ApplyPlan(List.copyOf(changes), List.copyOf(keptBranches));
    }

    /** Returns empty if the file creates the template. A list that a script has left empty must not delete everybody. */
    private static Optional<String> templateId(
            DatabaseName template, DesiredState.Tenant tenant, Map<String, Json> existing) {
        Optional<String> id =
                Optional.ofNullable(existing.get(template.database())).map(found -> found.text("id"));
        Predicate<DesiredState.Database> isBranch =
                database -> database.parent().equals(Optional.of(template.database()))
                        || id.equals(Optional.of(existing.getOrDefault(database.name(), Json.NULL)
                                .text("parent_id")));
        if (tenant.databases().stream().noneMatch(isBranch)) {
            throw Failure.failed("the file names no branch of it: check the name and the file")
                    .about("--prune-branches-of " + template);
        }
        return id;
    }

    private static PlannedChange deletion(String name, String details, Json database) {
        return new PlannedChange(Kind.DELETE_DATABASE, name, details, DatabaseName.pathById(database), Json.NULL);
    }

    private static Optional<PlannedChange> difference(DesiredState.Tenant wanted, @Nullable Json found) {
        Json body = Json.object();
        wanted.locale().ifPresent(locale -> body.with("locale", locale));
        String after = body.text("locale");
        if (found == null) {
            String details = after.isEmpty() ? "" : "locale " + after;
            return Optional.of(new PlannedChange(
                    Kind.CREATE_TENANT, wanted.name(), details, "/v2/tenants", body.with("name", wanted.name())));
        }
        requireNotDeleting(wanted.name(), found);
        String before = (found.isNull("locale") ? SettingValues.RESET : found.get("locale")).text();
        return after.isEmpty() || after.equals(before)
                ? Optional.empty()
                : Optional.of(new PlannedChange(
                        Kind.CHANGE_TENANT,
                        wanted.name(),
                        "locale %s -> %s".formatted(before, after),
                        Api.path("v2", "tenants", wanted.name()),
                        body));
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
        return new DesiredState.Database(database.name(), database.parent(), database.formerName(), settings);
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
        // The checks before the first change must find a database that is about to be renamed.
        boolean renamed = found != null && !found.text("name").equals(wanted.name());
        String name = tenant + "/" + (found == null ? wanted.name() : found.text("name"));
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
            String path = renamed ? DatabaseName.pathById(found) : list + Api.path(wanted.name());
            return Optional.of(settings.differences())
                    .filter(details -> !details.isEmpty())
                    .map(details -> new PlannedChange(Kind.CHANGE_DATABASE, name, details, path, settings.body()));
        } catch (Failure e) {
            throw e.about(name);
        }
    }

    private static void requireNotDeleting(String name, Json object) {
        if (PresentState.isDeleting(object)) {
            throw Failure.failed(name + " is still being deleted: try again when it is gone");
        }
    }
}
