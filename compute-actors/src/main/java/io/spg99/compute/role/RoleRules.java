package io.spg99.compute.role;

import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Decides what a comparison with the catalog does with one role of a server. The methods are pure. */
final class RoleRules {

    /** What a role of the server is. */
    enum Kind {
        /** There is no such role, or a session has dropped it. */
        MISSING,
        /** Only this database has it. */
        OWN,
        SHARED,
        /** It is no longer shared, and stays without a login because objects or privileges depend on it. */
        LEFT_OVER
    }

    /** What the catalog says about the ID in a role's mark. */
    enum InCatalog {
        WANTED,
        /** The role was dropped, or this database no longer shares it. */
        ENDED,
        /** The catalog has never got the role, or the database is a branch that shares nothing. */
        LOST
    }

    /** What happens to a role that has a mark. */
    enum Fate {
        STAYS,
        /** Only its mark is removed. */
        LOSES_MARK,
        /** It is dropped, or else becomes a left-over role. */
        IS_REMOVED,
        /** The same role is shared again, so it gets its objects back. */
        RETURNS
    }

    /** The next step for a shared role that does not have its name on the server. */
    enum Placement {
        CREATE,
        RENAME,
        /** The shared role that has the name gets a temporary one, because two roles may have exchanged theirs. */
        MOVE_SHARED_ASIDE,
        /** The left-over role gets another name. Its objects and privileges must not pass to a different role. */
        MOVE_LEFT_OVER_ASIDE,
        /** The own role is the shared one, because a restore has returned to a moment before it was shared. */
        ADOPT_OWN,
        /** The own role takes precedence. */
        HIDE
    }

    private RoleRules() {}

    static Fate fate(Kind marked, InCatalog entry) {
        return switch (marked) {
            case MISSING, OWN -> Fate.LOSES_MARK;
            case LEFT_OVER -> entry == InCatalog.WANTED ? Fate.RETURNS : Fate.STAYS;
            case SHARED ->
                switch (entry) {
                    case WANTED -> Fate.STAYS;
                    case ENDED -> Fate.IS_REMOVED;
                    case LOST -> Fate.LOSES_MARK;
                };
        };
    }

    /**
     * Whether the clients of another role, which the Gateway admits under this one's name, would become this role.
     *
     * @param id empty for a role that is not shared
     * @param withItsName the ID of the shared role that has its name in the catalog
     */
    static boolean opensToOtherRole(Optional<String> id, RoleDefinition role, Optional<String> withItsName) {
        return withItsName.isPresent()
                && (id.isPresent() ? !id.equals(withItsName) : role.is("login") && !role.hasUsablePassword());
    }

    /**
     * Whether the catalog has taken an attribute or a membership from a shared role.
     *
     * @param groups those that the database keeps
     */
    static boolean losesRights(RoleDefinition has, RoleDefinition wanted, Set<String> groups) {
        return Stream.of("createdb", "createrole", "bypassrls").anyMatch(right -> has.is(right) && !wanted.is(right))
                || has.groups().entrySet().stream()
                        .anyMatch(group -> !groups.contains(group.getKey())
                                || !group.getValue().equals(wanted.groups().get(group.getKey())));
    }

    /**
     * @param holder the role that has the name now
     * @param exists whether the server has the shared role under another name
     */
    static Placement placement(Kind holder, boolean exists, SharedRole.Way way) {
        return switch (holder) {
            case MISSING -> exists ? Placement.RENAME : Placement.CREATE;
            case SHARED -> Placement.MOVE_SHARED_ASIDE;
            case LEFT_OVER -> Placement.MOVE_LEFT_OVER_ASIDE;
            case OWN -> !exists && way == SharedRole.Way.FIRST ? Placement.ADOPT_OWN : Placement.HIDE;
        };
    }
}
