package io.spg99.client.apply;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.apply.PlannedChange.Kind;
import io.spg99.client.command.access.KeyCommands;
import io.spg99.client.command.connect.LimitedKey;
import io.spg99.client.command.database.DeletionCommands;
import io.spg99.client.database.KeptDatabases;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.PostgresOptions;
import io.spg99.client.option.SettingValues;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Plural;
import io.spg99.settings.Rule.Trait;
import java.util.List;

/**
 * Finds, before {@code spg99 apply} changes anything, what the server would refuse because of the key, the plan,
 * protection or open connections. A check is left out if the server does not tell what it needs.
 */
final class ApplyPreflight {

    private ApplyPreflight() {}

    /** @throws Failure naming the first change that would be refused */
    static void check(Api api, List<PlannedChange> changes) {
        if (changes.isEmpty()) {
            return;
        }
        Json key = api.get("/v2/keys/current");
        changes.forEach(change -> checkRights(api, key, change));
        checkPlan(api, changes);
        checkVersions(api, changes);
        changes.stream()
                .filter(change -> change.kind() == Kind.CREATE_DATABASE)
                .map(change -> DatabaseName.parse(change.name()).tenant())
                .distinct()
                .forEach(tenant -> KeptDatabases.whyNoRoom(api, tenant).ifPresent(reason -> {
                    throw Failure.failed(reason).about(tenant);
                }));
        changes.stream().filter(PlannedChange::deletes).forEach(change -> checkUnprotected(api, change));
        changes.stream()
                .filter(change -> change.kind() == Kind.DELETE_DATABASE)
                .forEach(change -> checkUnused(api, change));
        changes.stream()
                .filter(change -> change.kind() == Kind.RENAME_DATABASE)
                .forEach(change -> checkRename(api, key, change));
    }

    private static void checkRights(Api api, Json key, PlannedChange change) {
        if (change.kind() == Kind.CREATE_TENANT && key.text("scope").equals("tenant")) {
            throw api.forbidden("this API key is limited to tenant '%s'".formatted(key.text("tenant")))
                    .about(change.title());
        }
        require(api, key, change, change.kind().permission);
        if (change.isOfGrant()) {
            checkGrant(api, key, change);
            return;
        }
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            if (change.body().has(setting.field())) {
                checkSetting(api, key, change, setting);
            }
        }
    }

    private static void checkRename(Api api, Json key, PlannedChange change) {
        require(api, key, change, "can_create_db");
        Json database = api.get(change.path().replaceFirst("/rename$", ""));
        if (database.isTrue("protected")) {
            throw Failure.failed("the database is protected: turn that off first")
                    .about(change.title());
        }
        if (database.number("active_connections") > 0) {
            throw Failure.failed("the database has clients: close them, or use 'spg99 db rename --force'")
                    .about(change.title());
        }
    }

    private static void checkGrant(Api api, Json key, PlannedChange change) {
        if (!key.text("scope").equals("global")) {
            throw api.forbidden("only a global API key can change grants").about(change.title());
        }
        KeyCommands.permissions("all", false)
                .items()
                .forEach(permission -> require(api, key, change, permission.text()));
        if (change.kind() != Kind.DELETE_GRANT && LimitedKey.of(api).isPresent()) {
            throw api.forbidden("this API key is limited, and a grant would outlive it: use a lasting key")
                    .about(change.title());
        }
    }

    private static void checkSetting(Api api, Json key, PlannedChange change, DatabaseSetting setting) {
        String field = setting.field();
        String scope = key.text("scope");
        if (scope.equals("branches") && !setting.is(Trait.FOR_BRANCH_KEYS)) {
            throw api.forbidden("a branch key cannot set " + field).about(change.title());
        }
        boolean exists = change.kind() == Kind.CHANGE_DATABASE;
        if (!exists) {
            setting.guardAtCreation(change.body().text(field))
                    .ifPresent(guard -> require(api, key, change, guard.permission()));
        }
        boolean onlyLowers =
                setting.is(Trait.TENANTS_ONLY_LOWER) && (scope.equals("tenant") || scope.equals("branches"));
        if (!onlyLowers && !(exists && setting.isGuarded())) {
            return;
        }
        String before = (exists
                        ? api.get(change.path()).get(field)
                        : SettingValues.defaults(api).getOrDefault(field, Json.NULL))
                .text();
        String after = change.body().text(field);
        if (onlyLowers && setting.type().isLower(before, after)) {
            throw api.forbidden("this API key can only lower %s: raising it needs a key with scope account"
                            .formatted(field))
                    .about(change.title());
        }
        if (exists) {
            SettingValues.guard(field, before, after).ifPresent(guard -> require(api, key, change, guard.permission()));
            SettingValues.accessGuard(setting, before, after)
                    .ifPresent(guard -> require(api, key, change, guard.permission()));
        }
    }

    private static void require(Api api, Json key, PlannedChange change, String permission) {
        if (!key.items("permissions").contains(Json.of(permission))) {
            throw api.forbidden("this API key lacks a permission: use one with " + permission)
                    .about(change.title());
        }
    }

    private static void checkVersions(Api api, List<PlannedChange> changes) {
        if (count(changes, Kind.CREATE_DATABASE) > 0) {
            Json offered = api.get("/v2/database-settings");
            changes.stream()
                    .filter(change -> change.kind() == Kind.CREATE_DATABASE)
                    .forEach(change -> PostgresOptions.requireInstalled(offered, change.body()));
        }
    }

    private static void checkPlan(Api api, List<PlannedChange> changes) {
        long tenants = count(changes, Kind.CREATE_TENANT);
        long databases = count(changes, Kind.CREATE_DATABASE);
        if (tenants + databases == 0) {
            return;
        }
        // A key for one tenant cannot see the plan.
        Json usage = api.find("/v2/account/usage?limit=1").orElse(Json.NULL);
        if (usage.get("limits").isObject()) {
            checkRoom(api, usage, "tenants", "/v2/tenants", tenants);
            checkRoom(api, usage, "databases", "/v2/dbs", databases);
        }
    }

    /** Objects that are being deleted, or are about to be, still count, because a deletion takes time. */
    private static void checkRoom(Api api, Json usage, String what, String list, long added) {
        long limit = (long) usage.get("limits").get(what).number();
        long existing = (long) api.get(list + "?limit=1").number("total");
        if (added > 0 && existing + added > limit) {
            throw Failure.failed("the plan %s limits %s to %d, but the file needs %d: delete some, or change the plan"
                    .formatted(usage.text("plan"), what, limit, existing + added));
        }
    }

    private static long count(List<PlannedChange> changes, Kind kind) {
        return changes.stream().filter(change -> change.kind() == kind).count();
    }

    private static void checkUnprotected(Api api, PlannedChange change) {
        List<Json> doomed = change.kind() == Kind.DELETE_TENANT
                ? api.all(Api.path("v2", "tenants", change.name(), "dbs"))
                : api.find(change.path()).stream().toList();
        doomed.forEach(DeletionCommands::requireUnprotected);
    }

    private static void checkUnused(Api api, PlannedChange change) {
        Json connections = api.find(change.path()).orElse(Json.NULL).get("active_connections");
        if (connections.number() > 0) {
            throw Failure.failed("the database has %s: close %s, or use 'spg99 db delete --force'"
                            .formatted(
                                    Plural.of((long) connections.number(), "active connection"),
                                    connections.number() == 1 ? "it" : "them"))
                    .about(change.title());
        }
    }
}
