package io.spg99.control.rule;

import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.SiblingRows.Entry;
import io.spg99.compute.role.SharedRole;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.settings.DatabaseSetting;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Decides what a session may do to the other databases of its tenant. The methods are pure. */
public final class SessionRules {

    private SessionRules() {}

    /** Returns the reason why this database may neither see the others nor change them. */
    public static Optional<String> whyAlone(Entry caller) {
        // The server cannot tell which of the two passwords a session has used.
        if (caller.ownPassword()) {
            return Optional.of("This database is a branch with a password of its own, which opens no other database.");
        }
        return caller.importing() ? Optional.of("The import into this database is unfinished.") : Optional.empty();
    }

    static void require(Caller.Session session, Entry target, DatabaseUse use) {
        requireReachable(session.database(), target, use.verb());
        if (use.is(DatabaseUse.Trait.MANAGED)) {
            requireManaged(target, use);
        }
        CallerRights.requireUnprotected(target.view(), use);
        if (use == DatabaseUse.DELETE && target.attributes().template()) {
            throw new Refused(
                    Refused.Kind.IS_TEMPLATE,
                    "cannot drop a template database",
                    Map.of(),
                    new Refused.Words("", "", "Use ALTER DATABASE ... IS_TEMPLATE false first."));
        }
    }

    /** Whether the role is the owner, or a direct member that inherits its rights. */
    public static boolean owns(Optional<SharedRole> role, Optional<SharedRole> owner) {
        return role.isPresent()
                && owner.isPresent()
                && (role.get().id().equals(owner.get().id())
                        || role.get()
                                .definition()
                                .groups()
                                .getOrDefault(owner.get().id(), "")
                                .contains("INHERIT true"));
    }

    public static Refused notOwner(String message) {
        return new Refused(
                Refused.Kind.FORBIDDEN,
                message,
                Map.of(),
                new Refused.Words(
                        "", "", "Do this as the database's owner, a direct member of it, or the tenant's user."));
    }

    public static Refused inUse(String database, String hint) {
        return new Refused(
                Refused.Kind.IN_USE,
                "database \"" + database + "\" is being accessed by other users",
                Map.of(),
                new Refused.Words(database, "", hint));
    }

    /**
     * Requires that the caller may reach the other database. Otherwise a client could copy or change a database to
     * which it may not connect.
     */
    public static void requireReachable(Entry caller, Entry other, String action) {
        if (!AddressRanges.parse(other.addresses()).allowsAllOf(AddressRanges.parse(caller.addresses()))) {
            throw Refused.denied(
                    action,
                    "Database \"%s\" does not allow all client addresses that \"%s\" allows."
                            .formatted(other.spec().name(), caller.spec().name()),
                    "Give both databases the same allowed_addresses, or use the API.");
        }
    }

    public static boolean isManaged(Entry database) {
        return Boolean.parseBoolean(
                DatabaseSetting.SQL_MANAGED.valueIn(database.view().more()));
    }

    private static void requireManaged(Entry database, DatabaseUse use) {
        if (!isManaged(database)) {
            String name = database.spec().name();
            String allowing = "'spg99 db set %s/%s --sql-managed on'"
                    .formatted(database.spec().tenant(), name);
            throw Refused.denied(
                    use.verb(),
                    "Database \"" + name + "\" was not created by SQL.",
                    use == DatabaseUse.RENAME
                            ? "Run " + renameCommand(database) + ", or allow the statement with " + allowing + "."
                            : "Allow it with " + allowing + ", or use the API.");
        }
    }

    public static String renameCommand(Entry database) {
        return "'spg99 db rename %s/%s NEW_NAME'"
                .formatted(database.spec().tenant(), database.spec().name());
    }

    public static boolean isBeingDeleted(DatabaseRow database) {
        return database.state().equals(Lifecycle.DELETING.word());
    }

    public static String localeOf(Entry database) {
        return DatabaseSetting.LOCALE.valueIn(database.view().more());
    }

    /** A copy keeps its template's indexes, so it cannot have another sort order. */
    public static void requireLocaleOf(Entry template, Map<DatabaseSetting, String> wanted) {
        requireSame(template, wanted, DatabaseSetting.LOCALE, "collation");
        requireSame(template, wanted, DatabaseSetting.LC_CTYPE, "LC_CTYPE");
    }

    public static boolean hasLocaleOf(Entry template, Map<DatabaseSetting, String> wanted) {
        return Stream.of(DatabaseSetting.LOCALE, DatabaseSetting.LC_CTYPE)
                .allMatch(setting -> isSame(template, wanted, setting));
    }

    private static boolean isSame(Entry template, Map<DatabaseSetting, String> wanted, DatabaseSetting setting) {
        return !wanted.containsKey(setting)
                || setting.valueIn(template.view().more()).equals(wanted.get(setting));
    }

    private static void requireSame(
            Entry template, Map<DatabaseSetting, String> wanted, DatabaseSetting setting, String name) {
        String has = setting.valueIn(template.view().more());
        if (!isSame(template, wanted, setting)) {
            throw new Refused(
                    Refused.Kind.INVALID,
                    "new %1$s (%2$s) is incompatible with the %1$s of the template database (%3$s)"
                            .formatted(name, wanted.get(setting), has),
                    Map.of(),
                    new Refused.Words(
                            "",
                            "",
                            "Use the same " + name + " as in the template database, or use template0 as template."));
        }
    }
}
