package io.spg99.compute.role;

import static io.spg99.base.text.Quoting.literal;
import static io.spg99.storage.agent.AgentStatements.column;
import static io.spg99.storage.agent.AgentStatements.execute;

import io.spg99.compute.role.RoleRules.Kind;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.storage.agent.RoleLogin;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The roles of a server, and the marks that say which of them are shared. The marks are a table in the agent's
 * database, so they follow the roles through a restore or a copy. All methods that take a connection block.
 */
final class LocalRoles {

    /** The tenant's user may grant only these. */
    static final Set<String> PREDEFINED = Set.of("pg_monitor", "pg_read_all_data", "pg_write_all_data");

    /** A shared role whose name has to wait for another role has this prefix meanwhile. */
    static final String RENAMED = "spg99_renamed_";

    /** A left-over role has this prefix. It is not the platform's, so that a dump with that role can be restored. */
    static final String DROPPED = "dropped_";

    /** {@code CREATE ROLE} leaves this label on a received role that becomes the database's own: see {@code roles.c}. */
    private static final String OWN_LABEL = "classoid = 'pg_authid'::regclass AND provider = 'spg99'";

    /**
     * @param id is empty for a role that was shared, and stays without a login because objects depend on it
     * @param agreed what the role was when it last agreed with the catalog
     */
    record Mark(String id, RoleDefinition agreed) {

        private static final String FORMER_ID = "former_id";

        static Mark leftOver(String formerId, String name) {
            return new Mark("", RoleStatements.plain(name).with(FORMER_ID, Optional.of(formerId)));
        }

        /** Returns the role's ID, or the one that a left-over role has had. It is empty if that is unknown. */
        String lastId() {
            return agreed.get(FORMER_ID).orElse(id);
        }

        /** A mark that release 0.3.0 has stored leaves a role over under its own name. */
        boolean hasKeptItsName() {
            return id.isEmpty() && agreed.get(FORMER_ID).isEmpty();
        }
    }

    /** A role can store any number of defaults of any length, so only those within these limits are shared. */
    static final String SHARED_DEFAULT = "octet_length(setting) <= 4096 AND position <= 100";

    private static final String READ = """
            WITH ordinary AS (
                SELECT * FROM pg_authid WHERE oid >= 16384 AND NOT rolsuper AND rolname <> ?)
            SELECT oid, jsonb_strip_nulls(jsonb_build_object(
                    'name', rolname, 'login', rolcanlogin::text, 'inherit', rolinherit::text,
                    'createdb', rolcreatedb::text, 'createrole', rolcreaterole::text, 'bypassrls', rolbypassrls::text,
                    'connection_limit', rolconnlimit::text,
                    'password', CASE WHEN octet_length(rolpassword) <= 512 THEN rolpassword END,
                    'valid_until', rolvaliduntil AT TIME ZONE 'UTC'))
                || (SELECT coalesce(jsonb_object_agg(
                            'set ' || split_part(setting, '=', 1), substr(setting, strpos(setting, '=') + 1)), '{}')
                    FROM pg_db_role_setting, unnest(setconfig) WITH ORDINALITY one (setting, position)
                    WHERE setdatabase = 0 AND setrole = r.oid AND %s)
                || (SELECT coalesce(jsonb_object_agg('in ' || name, options), '{}') FROM (
                        SELECT CASE WHEN roleid < 16384 THEN roleid::regrole::text ELSE roleid::text END AS name,
                               concat('ADMIN ', bool_or(admin_option)::text, ', INHERIT ', bool_or(inherit_option)::text,
                                      ', SET ', bool_or(set_option)::text) AS options
                        FROM pg_auth_members WHERE member = r.oid GROUP BY roleid) one),
                EXISTS (SELECT FROM pg_shseclabel WHERE objoid = r.oid AND %s)
            FROM ordinary r
            WHERE oid IN (SELECT unnest(?::oid[]) UNION ALL (SELECT oid FROM ordinary ORDER BY oid LIMIT ?)
                          UNION ALL SELECT oid FROM ordinary WHERE rolname IN (SELECT unnest(?::name[])))
            ORDER BY oid""".formatted(SHARED_DEFAULT, OWN_LABEL);

    /** By OID. Their groups are OIDs or predefined roles. */
    private final Map<Long, RoleDefinition> roles = new LinkedHashMap<>();

    private final Map<Long, Mark> marks = new HashMap<>();
    private final Set<Long> labelled = new HashSet<>();
    private boolean hasTable;

    /** Whether a role has become shared, or has ceased to be. */
    private boolean marksChanged;

    private LocalRoles() {}

    static LocalRoles readMarks(Connection agent) throws SQLException {
        LocalRoles local = new LocalRoles();
        local.hasTable = RoleLogin.hasMarks(agent);
        if (local.hasTable) {
            AgentStatements.rows(
                            agent,
                            "SELECT role, id, agreed FROM " + RoleLogin.MARKS,
                            row -> Map.entry(
                                    row.getLong(1), new Mark(row.getString(2), RoleDefinition.parse(row.getString(3)))))
                    .forEach(mark -> local.marks.put(mark.getKey(), mark.getValue()));
        }
        return local;
    }

    /** Reads the marked roles, those with these names, and the {@code oldest} of all, at one moment. */
    void readRoles(Connection agent, String tenantUser, Collection<String> names, int oldest) throws SQLException {
        try (PreparedStatement query = agent.prepareStatement(READ)) {
            query.setString(1, tenantUser);
            query.setArray(2, agent.createArrayOf("int8", marks.keySet().toArray(Long[]::new)));
            query.setInt(3, oldest);
            query.setArray(4, agent.createArrayOf("text", names.toArray(String[]::new)));
            try (ResultSet rows = query.executeQuery()) {
                while (rows.next()) {
                    roles.put(rows.getLong(1), RoleDefinition.parse(rows.getString(2)));
                    if (rows.getBoolean(3)) {
                        labelled.add(rows.getLong(1));
                    }
                }
            }
        }
    }

    /** The caller keeps this map equal to what it changes in the server. */
    Map<Long, RoleDefinition> roles() {
        return roles;
    }

    Map<Long, Mark> marks() {
        return Map.copyOf(marks);
    }

    boolean marksChanged() {
        return marksChanged;
    }

    /** Returns empty unless the role exists and is shared. */
    Optional<String> idOf(long oid) {
        return Optional.ofNullable(marks.get(oid)).map(Mark::id).filter(id -> !id.isEmpty() && roles.containsKey(oid));
    }

    /** Returns the OID of each shared role that exists, by its ID. */
    Map<String, Long> oidsById() {
        Map<String, Long> oids = new HashMap<>();
        marks.keySet().forEach(oid -> idOf(oid).ifPresent(id -> oids.put(id, oid)));
        return oids;
    }

    /** Whether the role only stays because objects depend on it. A login or a new name makes it an ordinary role. */
    boolean isLeftOver(long oid) {
        Mark mark = marks.get(oid);
        return mark != null
                && mark.id().isEmpty()
                && !role(oid).is("login")
                && role(oid).name().equals(mark.agreed().name());
    }

    Kind kind(long oid) {
        if (!roles.containsKey(oid)) {
            return Kind.MISSING;
        }
        return idOf(oid).isPresent() ? Kind.SHARED : isLeftOver(oid) ? Kind.LEFT_OVER : Kind.OWN;
    }

    String lastId(long oid) {
        return Optional.ofNullable(marks.get(oid)).orElseThrow().lastId();
    }

    /** Returns the roles that a committed {@code CREATE ROLE} has made the database's own. */
    Set<Long> labelled() {
        return Set.copyOf(labelled);
    }

    /** Treats the role as the database's own. {@link #storeOwn} must follow. */
    void makeOwn(long oid) {
        marks.remove(oid);
        marksChanged = true;
    }

    /** Removes the role's label and its mark with that ID, both or neither. */
    void storeOwn(Connection agent, long oid, Optional<String> formerId) throws SQLException {
        execute(
                agent,
                "DELETE FROM pg_shseclabel WHERE objoid = %d AND %s".formatted(oid, OWN_LABEL)
                        + formerId.map(id -> "; DELETE FROM %s WHERE role = %d AND id = %s"
                                        .formatted(RoleLogin.MARKS, oid, literal(id)))
                                .orElse(""));
    }

    RoleDefinition role(long oid) {
        return Optional.ofNullable(roles.get(oid)).orElseThrow();
    }

    /** Returns the role with only the groups that other databases can have too. */
    RoleDefinition shared(long oid) {
        return role(oid).withGroups(this::sharedName);
    }

    /** Returns the role with all its groups, of which the shared ones have their IDs. */
    RoleDefinition withIds(long oid) {
        return role(oid).withGroups(group -> sharedName(group).or(() -> Optional.of(group)));
    }

    private Optional<String> sharedName(String group) {
        return group.startsWith("pg_") ? Optional.of(group).filter(PREDEFINED::contains) : idOf(Long.parseLong(group));
    }

    /** Gives a role its ID for the definitions that refer to it. {@link #mark} must follow. */
    void name(long oid, String id) {
        marks.put(oid, new Mark(id, new RoleDefinition(Map.of("name", ""))));
        marksChanged = true;
    }

    void mark(Connection agent, long oid, Mark mark) throws SQLException {
        Mark before = marks.put(oid, mark);
        if (mark.equals(before)) {
            return;
        }
        marksChanged |= before == null || !before.id().equals(mark.id());
        if (!hasTable) {
            execute(
                    agent,
                    "CREATE SCHEMA IF NOT EXISTS spg99_roles; CREATE TABLE IF NOT EXISTS " + RoleLogin.MARKS
                            + " (role oid PRIMARY KEY, id text NOT NULL, agreed text NOT NULL)");
            hasTable = true;
        }
        execute(
                agent,
                "INSERT INTO %s VALUES (%d, %s, %s) ON CONFLICT (role) DO UPDATE SET id = excluded.id, agreed = excluded.agreed"
                        .formatted(
                                RoleLogin.MARKS,
                                oid,
                                literal(mark.id()),
                                literal(mark.agreed().json())));
    }

    void forget(Connection agent, long oid) throws SQLException {
        marks.remove(oid);
        marksChanged = true;
        execute(agent, "DELETE FROM " + RoleLogin.MARKS + " WHERE role = " + oid);
    }

    /** Returns the name of the database's owner, unless that is the tenant's user. */
    static Optional<String> otherOwner(Connection agent, String tenantUser) throws SQLException {
        return column(agent, "SELECT pg_get_userbyid(datdba) FROM pg_database ORDER BY oid LIMIT 1").stream()
                .findFirst()
                .filter(name -> !name.equals(tenantUser));
    }

    static long databaseOwner(Connection agent) throws SQLException {
        return Long.parseLong(column(agent, "SELECT datdba FROM pg_database ORDER BY oid LIMIT 1")
                .getFirst());
    }
}
