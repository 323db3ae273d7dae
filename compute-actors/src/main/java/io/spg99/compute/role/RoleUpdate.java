package io.spg99.compute.role;

import io.spg99.compute.role.LocalRoles.Mark;
import io.spg99.compute.role.RoleCatalog.Wanted;
import io.spg99.compute.role.RoleRules.InCatalog;
import io.spg99.compute.role.RoleRules.Kind;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Makes a server's roles equal to those that the catalog has for its database, within the caller's transaction. It
 * writes nothing if they are equal already. {@link RoleRules} has the decisions. An instance runs once, and blocks.
 */
final class RoleUpdate {

    private final Connection agent;
    private final RoleStatements statements;
    private final LocalRoles local;
    private final Wanted wanted;

    /** The OID of each role that was read, by its present name. */
    private final Map<String, Long> byName = new HashMap<>();

    private final List<String> hidden = new ArrayList<>();

    RoleUpdate(Connection agent, String tenantUser, LocalRoles local, Wanted wanted) {
        this.agent = agent;
        this.statements = new RoleStatements(agent, tenantUser);
        this.local = local;
        this.wanted = wanted;
        local.roles().forEach((oid, role) -> byName.put(role.name(), oid));
    }

    /**
     * Returns the names of the shared roles that the database does not get, because another role has the name.
     *
     * @param becomesOwn says by its ID whether a role that is no longer shared stays as it is
     */
    List<String> run(Predicate<String> becomesOwn) throws SQLException {
        removeUnwanted(becomesOwn);
        Map<String, Long> marked = local.oidsById();
        for (SharedRole role : wanted.roles()) {
            place(role, Optional.ofNullable(marked.get(role.id())));
        }
        Map<String, Long> oids = local.oidsById();
        List<SharedRole> present = wanted.roles().stream()
                .filter(role -> oids.containsKey(role.id()))
                .toList();
        // All revocations come first, because a grant could otherwise be circular for a moment.
        for (SharedRole role : present) {
            revokeOthers(oidOf(role.id(), oids), role.definition().groups(), oids);
        }
        for (SharedRole role : present) {
            define(oidOf(role.id(), oids), role, oids);
        }
        giveDatabase();
        return hidden;
    }

    private static long oidOf(String id, Map<String, Long> oids) {
        return Optional.ofNullable(oids.get(id)).orElseThrow();
    }

    private void removeUnwanted(Predicate<String> becomesOwn) throws SQLException {
        Set<String> ids = wanted.roles().stream().map(SharedRole::id).collect(Collectors.toSet());
        for (Map.Entry<Long, Mark> entry : local.marks().entrySet()) {
            long oid = entry.getKey();
            String id = entry.getValue().lastId();
            InCatalog inCatalog =
                    ids.contains(id) ? InCatalog.WANTED : becomesOwn.test(id) ? InCatalog.LOST : InCatalog.ENDED;
            switch (RoleRules.fate(local.kind(oid), inCatalog)) {
                case STAYS -> {
                    if (entry.getValue().hasKeptItsName()) {
                        leaveOver(oid, id, local.role(oid).name());
                    }
                }
                case LOSES_MARK -> local.forget(agent, oid);
                case IS_REMOVED -> remove(oid, id);
                case RETURNS -> local.name(oid, id);
            }
        }
    }

    /** A role that cannot be dropped loses its name, its login, its attributes, its members and its shared groups. */
    private void remove(long oid, String id) throws SQLException {
        String name = local.role(oid).name();
        if (statements.drop(name)) {
            local.forget(agent, oid);
            local.roles().remove(oid);
            byName.remove(name);
            return;
        }
        revokeOthers(oid, Map.of(), local.oidsById());
        for (long member : statements.members(oid)) {
            statements.revoke(name, member);
            local.roles()
                    .computeIfPresent(member, (same, role) -> role.withGroup(Long.toString(oid), Optional.empty()));
        }
        alter(oid, RoleStatements.plain(name));
        leaveOver(oid, id, name);
    }

    /** Frees the name, so that no later role or statement can mean the left-over role by mistake. */
    private void leaveOver(long oid, String id, String name) throws SQLException {
        rename(oid, statements.freeName(LocalRoles.DROPPED + oid + "_" + name));
        local.mark(agent, oid, Mark.leftOver(id, local.role(oid).name()));
    }

    /** Creates the role, or gives it its name. */
    private void place(SharedRole role, Optional<Long> marked) throws SQLException {
        Optional<Long> holder = Optional.ofNullable(byName.get(role.name()));
        if (holder.isPresent() && holder.equals(marked)) {
            return;
        }
        switch (RoleRules.placement(holder.map(local::kind).orElse(Kind.MISSING), marked.isPresent(), role.way())) {
            case CREATE -> {
                long oid = statements.create(role.name());
                local.roles().put(oid, RoleStatements.plain(role.name()));
                byName.put(role.name(), oid);
                local.name(oid, role.id());
            }
            case RENAME -> rename(marked.orElseThrow(), role.name());
            case MOVE_SHARED_ASIDE -> {
                rename(holder.orElseThrow(), LocalRoles.RENAMED + holder.orElseThrow());
                place(role, marked);
            }
            case MOVE_LEFT_OVER_ASIDE -> {
                leaveOver(holder.orElseThrow(), local.lastId(holder.orElseThrow()), role.name());
                place(role, marked);
            }
            case ADOPT_OWN -> local.name(holder.orElseThrow(), role.id());
            case HIDE -> hide(holder.orElseThrow());
        }
    }

    /**
     * The Gateway knows only the roles that have a usable password. So it may have admitted a client of the shared role,
     * who must not become a role of this name that has none.
     */
    private void hide(long holder) throws SQLException {
        RoleDefinition own = local.role(holder);
        hidden.add(own.name());
        if (!own.hasUsablePassword()) {
            alter(holder, own.with("login", Optional.of("false")));
        }
    }

    private void rename(long oid, String name) throws SQLException {
        RoleDefinition before = local.role(oid);
        alter(oid, before.with("name", Optional.of(name)));
        byName.remove(before.name());
        byName.put(name, oid);
    }

    /** The memberships stay as they are. */
    private void alter(long oid, RoleDefinition to) throws SQLException {
        RoleDefinition before = local.role(oid);
        RoleDefinition after = to.withGroups(group -> Optional.empty());
        for (Map.Entry<String, String> group : before.groups().entrySet()) {
            after = after.withGroup(group.getKey(), Optional.of(group.getValue()));
        }
        statements.alter(oid, before, after);
        local.roles().put(oid, after);
    }

    private void revokeOthers(long oid, Map<String, String> kept, Map<String, Long> oids) throws SQLException {
        for (Map.Entry<String, String> group : local.shared(oid).groups().entrySet()) {
            if (!group.getValue().equals(kept.get(group.getKey()))) {
                revoke(nameOf(group.getKey(), oids), keyOf(group.getKey(), oids), oid);
            }
        }
    }

    private void revoke(String group, String key, long member) throws SQLException {
        statements.revoke(group, member);
        local.roles().put(member, local.role(member).withGroup(key, Optional.empty()));
    }

    private void define(long oid, SharedRole role, Map<String, Long> oids) throws SQLException {
        String name = local.role(oid).name();
        alter(oid, role.definition().with("name", Optional.of(name)));
        Set<String> granted = local.shared(oid).groups().keySet();
        for (Map.Entry<String, String> group : role.definition().groups().entrySet()) {
            String id = group.getKey();
            boolean exists = oids.containsKey(id) || LocalRoles.PREDEFINED.contains(id);
            if (exists && !granted.contains(id) && statements.grant(nameOf(id, oids), name, group.getValue())) {
                local.roles().put(oid, local.role(oid).withGroup(keyOf(id, oids), Optional.of(group.getValue())));
            }
        }
        local.mark(agent, oid, new Mark(role.id(), local.shared(oid)));
    }

    private String nameOf(String group, Map<String, Long> oids) {
        return oids.containsKey(group) ? local.role(oidOf(group, oids)).name() : group;
    }

    private static String keyOf(String group, Map<String, Long> oids) {
        return oids.containsKey(group) ? Long.toString(oidOf(group, oids)) : group;
    }

    private void giveDatabase() throws SQLException {
        for (SharedRole role : wanted.roles()) {
            if (wanted.status().newOwner().equals(Optional.of(role.id()))) {
                statements.giveDatabaseTo(role.name());
            }
        }
    }
}
