package io.spg99.control.rule;

import static io.spg99.catalog.access.Permission.CAN_CREATE_DB;
import static io.spg99.catalog.access.Permission.CAN_DELETE;
import static io.spg99.catalog.access.Permission.CAN_SCALE;
import static io.spg99.control.rule.DatabaseUse.Trait.BRANCH_KEYS;
import static io.spg99.control.rule.DatabaseUse.Trait.MANAGED;
import static io.spg99.control.rule.DatabaseUse.Trait.SESSIONS;
import static io.spg99.control.rule.DatabaseUse.Trait.UNPROTECTED;

import io.spg99.catalog.access.Permission;
import java.util.Set;

/** The table of rights: what each use of a database asks of a key, of a session and of the database. */
public enum DatabaseUse {
    READ("read", Set.of(), BRANCH_KEYS),
    CREATE("create", Set.of(CAN_CREATE_DB), BRANCH_KEYS, SESSIONS, Trait.CREATEDB),
    CHANGE("alter", Set.of(CAN_SCALE), BRANCH_KEYS),
    START_OR_STOP("alter", Set.of(CAN_SCALE)),
    /** A statement runs in the database as its owner, or changes its flags. */
    ALTER("alter", Set.of(CAN_CREATE_DB), SESSIONS),
    /** The connection limit becomes 0. */
    LOCK_OUT("close", Set.of(CAN_CREATE_DB), SESSIONS, UNPROTECTED),
    CLOSE("close", Set.of(CAN_DELETE), SESSIONS, MANAGED, UNPROTECTED),
    DISCONNECT("end the sessions of", Set.of(CAN_SCALE), SESSIONS, MANAGED),
    RENAME("rename", Set.of(CAN_CREATE_DB, CAN_DELETE), SESSIONS, Trait.CREATEDB, MANAGED, UNPROTECTED),
    DELETE("drop", Set.of(CAN_DELETE), BRANCH_KEYS, SESSIONS, MANAGED, UNPROTECTED),
    DELETE_TENANT("drop", Set.of(CAN_DELETE)),
    ERASE("drop", Set.of(CAN_DELETE)),
    UNDELETE("undelete", Set.of(CAN_CREATE_DB)),
    RESTORE("restore", Set.of(CAN_DELETE), BRANCH_KEYS),
    UPGRADE("upgrade", Set.of(CAN_SCALE, CAN_DELETE));

    enum Trait {
        /** A branch key may do this to its own branches. */
        BRANCH_KEYS,
        /** A session of the tenant's user may do this, and one of the role that owns the database. */
        SESSIONS,
        /** The session's role needs {@code CREATEDB}. */
        CREATEDB,
        /** A session may do this only to a database with {@code sql_managed}. */
        MANAGED,
        /** Nobody may do this to a protected database. */
        UNPROTECTED
    }

    private final String verb;

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is unmodifiable.
    private final Set<Permission> permissions;

    @SuppressWarnings("ImmutableEnumChecker")
    private final Set<Trait> traits;

    DatabaseUse(String verb, Set<Permission> permissions, Trait... traits) {
        this.verb = verb;
        this.permissions = permissions;
        this.traits = Set.of(traits);
    }

    /** Completes PostgreSQL's "permission denied to". */
    String verb() {
        return verb;
    }

    public Set<Permission> permissions() {
        return permissions;
    }

    public boolean admitsBranchKeys() {
        return is(BRANCH_KEYS);
    }

    boolean is(Trait trait) {
        return traits.contains(trait);
    }
}
