package io.spg99.control.rule;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.access.Permission;
import io.spg99.lifecycle.setting.Protection;
import io.spg99.lifecycle.view.DatabaseView;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Applies the table in {@link DatabaseUse}. The methods are pure, and throw {@link Refused}. */
public final class CallerRights {

    private CallerRights() {}

    /** Checks what does not depend on the database. */
    public static void require(Caller caller, DatabaseUse use) {
        switch (caller) {
            case Caller.Key holder -> require(holder.key(), use.admitsBranchKeys(), use.permissions());
            case Caller.Session session -> {
                if (!use.is(DatabaseUse.Trait.SESSIONS)) {
                    throw Refused.denied(use.verb(), "SQL cannot do this.", "Use the API.");
                }
                if (use.is(DatabaseUse.Trait.CREATEDB) && !session.createsDatabases()) {
                    throw Refused.denied(use.verb(), "The role lacks CREATEDB.", "");
                }
                SessionRules.whyAlone(session.database()).ifPresent(reason -> {
                    throw Refused.denied(
                            use.verb(), reason, "Connect to the database \"postgres\" with the tenant's password.");
                });
            }
            case Caller.FirstLogin login -> {
                if (use != DatabaseUse.CREATE) {
                    throw Refused.denied(use.verb(), "A login only creates a maintenance database.", "");
                }
            }
        }
    }

    public static void require(ApiKey key, boolean admitsBranchKeys, Set<Permission> needs) {
        if (key.isBranchKey() && !admitsBranchKeys) {
            throw BranchKeyRules.refusal(key, "make this request");
        }
        List<String> missing = needs.stream()
                .filter(permission -> !key.may(permission))
                .map(Permission::word)
                .sorted()
                .toList();
        if (!missing.isEmpty()) {
            throw Refused.forbidden(
                    "this API key lacks a permission: use one with "
                            + needs.stream().map(Permission::word).sorted().collect(Collectors.joining(" and ")),
                    Map.of("missing", missing));
        }
    }

    /** Checks a permission that only some requests need. The message begins with {@code reason}. */
    public static void require(ApiKey key, Permission permission, String reason) {
        if (!key.may(permission)) {
            throw Refused.forbidden(
                    reason + ": use an API key with " + permission.word(),
                    Map.of("missing", List.of(permission.word())));
        }
    }

    /** A stolen key of an application must not be able to do these things. */
    public static void requireGlobal(Caller caller, String message) {
        if (caller.apiKey().filter(key -> key.scope() == KeyScope.GLOBAL).isEmpty()) {
            throw Refused.forbidden(
                    message,
                    caller.apiKey()
                            .map(key -> Map.of("scope", key.scope().word()))
                            .orElse(Map.of()));
        }
    }

    /** The database's actor checks a deletion again, because the protection may begin meanwhile. */
    public static void requireUnprotected(DatabaseView database, DatabaseUse use) {
        if (use.is(DatabaseUse.Trait.UNPROTECTED) && Protection.isOn(database.more())) {
            String refused = use == DatabaseUse.DELETE ? "deleted" : use.verb() + "d";
            throw new Refused(
                    Refused.Kind.PROTECTED,
                    Protection.refusal(database.tenant(), database.name(), refused),
                    Map.of(),
                    new Refused.Words(
                            use.verb(),
                            "Database \"" + database.name() + "\" is protected.",
                            "Allow it with 'spg99 db set %s/%s --protected off'."
                                    .formatted(database.tenant(), database.name())));
        }
    }
}
