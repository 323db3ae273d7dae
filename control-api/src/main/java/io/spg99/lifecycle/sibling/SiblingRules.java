package io.spg99.lifecycle.sibling;

import io.spg99.gateway.login.AddressRanges;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.lifecycle.catalog.SiblingRows;
import io.spg99.lifecycle.catalog.SiblingRows.Entry;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.LimitKind;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.model.ObjectName;
import io.spg99.lifecycle.model.Protection;
import io.spg99.settings.DatabaseSetting;
import io.spg99.storage.agent.AgentSession;
import java.util.Optional;
import java.util.stream.Stream;

/** Decides what a database may do to its siblings. The methods are pure, and those that require something throw. */
final class SiblingRules {

    static final String EMPTY_TEMPLATE = "template0";
    static final String DEFAULT_TEMPLATE = "template1";

    private SiblingRules() {}

    /** Returns the reason why this database may neither see its siblings nor change them. */
    static Optional<String> whyAlone(Entry caller, boolean enabled) {
        if (!enabled) {
            return Optional.of("The operator has turned off the management of databases by SQL.");
        }
        // The server cannot tell which of the two passwords a session has used.
        if (caller.ownPassword()) {
            return Optional.of("This database is a branch with a password of its own, which opens no other database.");
        }
        return caller.importing() ? Optional.of("The import into this database is unfinished.") : Optional.empty();
    }

    /** Otherwise a client could copy or change a database to which it may not connect. */
    static void requireReachable(Entry caller, Entry other, String action) {
        if (!AddressRanges.parse(other.addresses()).allowsAllOf(AddressRanges.parse(caller.addresses()))) {
            throw Refusal.denied(
                    action,
                    "Database \"%s\" does not allow all client addresses that \"%s\" allows."
                            .formatted(other.spec().name(), caller.spec().name()),
                    "Give both databases the same allowed_addresses, or use the API.");
        }
    }

    static boolean isManaged(Entry database) {
        return Boolean.parseBoolean(
                DatabaseSetting.SQL_MANAGED.valueIn(database.view().more()));
    }

    static void requireManaged(Entry database, String action) {
        if (!isManaged(database)) {
            String name = database.spec().name();
            throw Refusal.denied(
                    action,
                    "Database \"" + name + "\" was not created by SQL.",
                    "Allow it with 'spg99 db set %s/%s --sql-managed on', or use the API."
                            .formatted(database.spec().tenant(), name));
        }
    }

    static void requireUnprotected(Entry database, String action) {
        if (Protection.isOn(database.view().more())) {
            throw Refusal.denied(
                    action,
                    "Database \"" + database.spec().name() + "\" is protected.",
                    "Allow it with 'spg99 db set %s/%s --protected off'."
                            .formatted(database.spec().tenant(), database.spec().name()));
        }
    }

    /** Each PostgreSQL server has these databases, so SQL treats their names as taken even before their first login. */
    static boolean isStandardName(String name) {
        return SiblingRows.MAINTENANCE.contains(name) || name.equals(EMPTY_TEMPLATE);
    }

    static void requireNewName(String name) {
        if (isStandardName(name)) {
            throw Refusal.duplicate(name);
        }
        if (name.equals(TenantDirectory.CONSOLE) || name.equals(AgentSession.DATABASE)) {
            throw new Refusal("42939", "database name \"" + name + "\" is reserved", "Choose another name.");
        }
        if (!ObjectName.isValid(name)) {
            throw new Refusal("42602", "invalid database name \"" + name + "\"", "Here " + ObjectName.RULE + ".");
        }
    }

    static boolean isBeingDeleted(Entry database) {
        return database.row().state().equals(Lifecycle.DELETING.word());
    }

    static String localeOf(Entry database) {
        return DatabaseSetting.LOCALE.valueIn(database.view().more());
    }

    /** A copy keeps its template's indexes, so it cannot have another order. */
    static void requireLocaleOf(Entry template, Optional<String> wanted) {
        if (wanted.isPresent() && !wanted.get().equals(localeOf(template))) {
            throw new Refusal(
                    Refusal.INVALID_VALUE,
                    "new collation (%s) is incompatible with the collation of the template database (%s)"
                            .formatted(wanted.get(), localeOf(template)),
                    "Use the same collation as in the template database, or use template0 as template.");
        }
    }

    static Limits lower(Limits one, Limits other) {
        return new Limits(lower(LimitKind.STORAGE, one, other), lower(LimitKind.WAL_RATE, one, other));
    }

    private static Optional<Long> lower(LimitKind kind, Limits one, Limits other) {
        return Stream.of(one, other).flatMap(limits -> kind.of(limits).stream()).min(Long::compare);
    }
}
