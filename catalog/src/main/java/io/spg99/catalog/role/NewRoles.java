package io.spg99.catalog.role;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.update;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.compute.role.RoleDefinition;
import io.spg99.compute.role.SharedRole;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The shared roles of a database that SQL creates: those that the statement names, those of its template, and those of
 * the database of the same name that the same role has dropped. Among roles of one name, the first in this order
 * counts.
 *
 * @param named the owner and the creator
 * @param creatorId empty for the tenant's user
 * @param fromBranch whether the holder of a branch's password may have made the template's roles
 * @param mayInherit whether a session creates the database, which alone can inherit from a dropped one
 */
public record NewRoles(
        List<SharedRole> named,
        Optional<String> owner,
        Optional<String> creatorId,
        Optional<String> templateId,
        boolean fromBranch,
        boolean mayInherit) {

    public static final NewRoles NONE =
            new NewRoles(List.of(), Optional.empty(), Optional.empty(), Optional.empty(), false, false);

    /** The statement names an owner that neither its own database nor a dropped one has. */
    public static final class UnknownOwner extends RuntimeException {
        UnknownOwner(String role) {
            super("role \"" + role + "\" does not exist", null, false, false);
        }
    }

    private static final String PREDECESSOR = """
            SELECT d.id, s.dropped_by, s.own FROM catalog.database d LEFT JOIN catalog.role_state s ON s.database_id = d.id
            WHERE d.name IS NULL AND d.spec ->> 'tenant' = ? AND d.spec ->> 'name' = ? AND d.tenant_id = ?
                AND d.view ->> 'purge_at' IS NOT NULL
            ORDER BY (d.view ->> 'deleted_at')::timestamptz DESC LIMIT 1""";

    private static final String OWN_NAMES = """
            SELECT role FROM catalog.login WHERE database_id = ?
            UNION ALL
            SELECT value ->> 'name' FROM catalog.role_state, jsonb_each(own) WHERE database_id = ? AND key NOT LIKE '%/%'""";

    private record Predecessor(String id, Optional<String> droppedBy, Optional<String> own) {}

    /** Stores them in the transaction that adds the database. Returns the names of those that users should hear of. */
    public List<String> insert(Connection connection, DatabaseSpec database) throws SQLException {
        Map<String, String> ids = new LinkedHashMap<>();
        named.forEach(role -> ids.put(role.name(), role.id()));
        Set<String> unmentioned = new HashSet<>();
        named.stream().filter(SharedRole::everywhere).forEach(role -> unmentioned.add(role.name()));
        if (templateId.isPresent()) {
            OutdatedLogins.passOn(connection, templateId.get(), database.databaseId());
            for (SharedRole role : givenTo(connection, templateId.get())) {
                if (ids.putIfAbsent(role.name(), role.id()) == null) {
                    unmentioned.add(role.name());
                }
            }
        }
        if (mayInherit) {
            inherit(connection, database, ids);
        }
        Optional<String> ownerId =
                owner.map(name -> Optional.ofNullable(ids.get(name)).orElseThrow(() -> new UnknownOwner(name)));
        if (!ids.isEmpty() || fromBranch) {
            SharedRoleRows.share(connection, database.databaseId(), ids.values());
            update(
                    connection,
                    "INSERT INTO catalog.role_state (database_id, owner_id, owner_is_new, from_branch) VALUES (?, ?, ?, ?)",
                    database.databaseId(),
                    ownerId,
                    ownerId.isPresent(),
                    fromBranch);
        }
        return ids.keySet().stream().filter(name -> !unmentioned.contains(name)).toList();
    }

    /** The roles of {@code postgres} come with the setting, and go with it. */
    private static List<SharedRole> givenTo(Connection connection, String databaseId) throws SQLException {
        return query(
                connection,
                DatabaseRoleView.OF_DATABASE
                        + "WHERE way IN (%d, %d) AND NOT everywhere AND %s"
                                .formatted(
                                        DatabaseRoleView.number(SharedRole.Way.FIRST),
                                        DatabaseRoleView.number(SharedRole.Way.RECEIVED),
                                        DatabaseRoleView.IS_NOT_HIDDEN),
                DatabaseRoleView::role,
                databaseId);
    }

    /** Passes on a dropped database's roles, but not to a database that somebody else creates under the same name. */
    private void inherit(Connection connection, DatabaseSpec database, Map<String, String> ids) throws SQLException {
        Optional<Predecessor> dropped = first(
                        connection,
                        PREDECESSOR,
                        row -> new Predecessor(
                                row.getString(1),
                                Optional.ofNullable(row.getString(2)),
                                Optional.ofNullable(row.getString(3))),
                        database.tenant(),
                        database.name(),
                        database.tenantId())
                .filter(found -> found.droppedBy().equals(Optional.of(creatorId.orElse(""))));
        if (dropped.isEmpty()) {
            return;
        }
        Set<String> ofTemplate = new HashSet<>(query(connection, OWN_NAMES, TEXT, templateId, templateId));
        for (SharedRole role : givenTo(connection, dropped.get().id())) {
            if (!ofTemplate.contains(role.name())) {
                ids.putIfAbsent(role.name(), role.id());
            }
        }
        Map<String, RoleDefinition> own = new HashMap<>();
        ApiJson.read(dropped.get().own().orElseThrow(), JsonNode.class)
                .properties()
                .forEach(role -> own.put(
                        role.getKey(), RoleDefinition.parse(role.getValue().toString())));
        // The dropped database has reported these roles before their logins changed.
        Set<String> outdated = new HashSet<>();
        OutdatedLogins.of(connection, dropped.get().id()).forEach(login -> outdated.add(login.role()));
        own.entrySet()
                .removeIf(role -> !role.getKey().contains("/")
                        && outdated.contains(role.getValue().name()));
        Map<String, String> newIds = new HashMap<>();
        own.forEach((oid, role) -> {
            if (!oid.contains("/") && !ofTemplate.contains(role.name()) && !ids.containsKey(role.name())) {
                newIds.put(oid, dropped.get().id() + "/" + UUID.randomUUID());
            }
        });
        if (!newIds.isEmpty()) {
            shareOwn(connection, database, own, newIds);
            newIds.forEach(
                    (oid, id) -> ids.put(Objects.requireNonNull(own.get(oid)).name(), id));
        }
    }

    /** Makes shared roles of a dropped database's own ones, with the memberships that any role had in them. */
    private static void shareOwn(
            Connection connection, DatabaseSpec database, Map<String, RoleDefinition> own, Map<String, String> newIds)
            throws SQLException {
        for (Map.Entry<String, RoleDefinition> entry : own.entrySet()) {
            RoleDefinition role = entry.getValue()
                    .withGroups(group ->
                            group.matches("\\d+") ? Optional.ofNullable(newIds.get(group)) : Optional.of(group));
            if (newIds.containsKey(entry.getKey())) {
                update(
                        connection,
                        "INSERT INTO catalog.shared_role (id, tenant_id, name, definition, everywhere) VALUES (?, ?, ?, ?::jsonb, false)",
                        newIds.get(entry.getKey()),
                        database.tenantId(),
                        role.name(),
                        role.json());
            } else if (entry.getKey().contains("/")) {
                RoleDefinition before =
                        role.withGroups(group -> Optional.of(group).filter(id -> !newIds.containsValue(id)));
                SharedRoleRows.merge(connection, entry.getKey(), shared -> shared.merge(before, role));
            }
        }
    }
}
