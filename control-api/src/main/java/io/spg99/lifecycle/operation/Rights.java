package io.spg99.lifecycle.operation;

import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.catalog.Scope;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Protection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Applies the table in {@link Use}. The methods are pure, and throw {@link Refused}. */
public final class Rights {

    private Rights() {}

    /** Checks what does not depend on the database. */
    static void require(Caller caller, Use use) {
        switch (caller) {
            case Caller.Key holder -> require(holder.key(), use.admitsBranchKeys(), use.permissions());
            case Caller.Session session -> {
                if (!use.is(Use.Trait.SESSIONS)) {
                    throw Refused.denied(use.verb(), "SQL cannot do this.", "Use the API.");
                }
                if (use.is(Use.Trait.CREATEDB) && !session.createsDatabases()) {
                    throw Refused.denied(use.verb(), "The role lacks CREATEDB.", "");
                }
                SessionRules.whyAlone(session.database()).ifPresent(reason -> {
                    throw Refused.denied(
                            use.verb(), reason, "Connect to the database \"postgres\" with the tenant's password.");
                });
            }
            case Caller.FirstLogin login -> {
                if (use != Use.CREATE) {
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
    static void require(ApiKey key, Permission permission, String reason) {
        if (!key.may(permission)) {
            throw Refused.forbidden(
                    reason + ": use an API key with " + permission.word(),
                    Map.of("missing", List.of(permission.word())));
        }
    }

    /** A stolen key of an application must not be able to do these things. */
    public static void requireGlobal(Caller caller, String message) {
        if (caller.apiKey().filter(key -> key.scope() == Scope.GLOBAL).isEmpty()) {
            throw Refused.forbidden(
                    message,
                    caller.apiKey()
                            .map(key -> Map.of("scope", key.scope().word()))
                            .orElse(Map.of()));
        }
    }

    /** The database's actor checks a deletion again, because the protection may begin meanwhile. */
    static void requireUnprotected(DatabaseView database, Use use) {
        if (use.is(Use.Trait.UNPROTECTED) && Protection.isOn(database.more())) {
            String refused = use == Use.DELETE ? "deleted" : use.verb() + "d";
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
