package io.spg99.tests.sql;

import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.SourceServer;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The stock server of {@link RoleDifferentialIT}, and which of its roles each database of SPG99 must have. */
final class StockRoles implements AutoCloseable {

    static final String POSTGRES = "postgres";
    static final String APP = "app";

    /** The names of the roles that are created in {@code postgres}, and so exist in every database. */
    static final List<String> OF_POSTGRES = List.of("ann", "bob", "cy");

    /** The names of the roles that are created in {@code app}, and reach another database by OWNER or GRANT. */
    static final List<String> OF_APP = List.of("web", "job");

    /** A role of {@code postgres} with {@code CREATEROLE}, which no step changes. */
    static final String MANAGER = "manager";

    record Login(String role, String password, String database) {}

    private record Share(long role, long database) {}

    private record Database(long oid, String owner, Set<String> withRights) {}

    /** {@code drop_role} leaves a role as SPG99 does, if only objects and privileges in other databases need it. */
    private static final String MODEL = """
            CREATE SCHEMA model;
            GRANT USAGE ON SCHEMA model TO PUBLIC;
            CREATE PROCEDURE model.nothing() LANGUAGE plpgsql AS 'BEGIN END';
            CREATE PROCEDURE model.retire(gone regrole) LANGUAGE plpgsql SECURITY DEFINER AS $$
            DECLARE command text;
            BEGIN
                FOR command IN
                    SELECT format('REVOKE %s FROM %s GRANTED BY %s CASCADE', roleid::regrole, member::regrole, grantor::regrole)
                    FROM pg_auth_members WHERE gone IN (roleid, member)
                LOOP EXECUTE command; END LOOP;
                EXECUTE format('GRANT %s TO %I', gone, (SELECT rolname FROM pg_roles WHERE rolname LIKE 'tnt%'));
                EXECUTE format('ALTER ROLE %s NOLOGIN', gone);
                EXECUTE format('ALTER ROLE %s RENAME TO dropped_%s', gone, gone::oid);
            END $$;
            CREATE PROCEDURE model.drop_role(gone text) LANGUAGE plpgsql AS $$
            DECLARE here oid := (SELECT oid FROM pg_database WHERE datname = current_database());
            BEGIN
                EXECUTE 'DROP ROLE ' || gone;
            EXCEPTION WHEN dependent_objects_still_exist THEN
                IF EXISTS (SELECT FROM pg_shdepend WHERE refobjid = gone::regrole AND (
                        dbid = here OR (classid = 'pg_database'::regclass AND (objid = here OR deptype = 'o')))) THEN
                    RAISE;
                END IF;
                CALL model.retire(gone::regrole);
            END $$""";

    private static final String DATABASES = """
            SELECT datname, oid, datdba::regrole::text,
                   ARRAY(SELECT grantee::regrole::text FROM aclexplode(datacl) UNION SELECT datdba::regrole::text)
            FROM pg_database WHERE datdba >= 16384""";

    private final SourceServer server;
    private final Connection superuser;
    private final Map<String, Long> roles = new TreeMap<>();
    private final Map<String, Database> databases = new TreeMap<>();
    private final Set<Share> shares = new HashSet<>();
    private boolean managerHasCreatedRoles;
    private String tenantUser = "";

    StockRoles() throws IOException, SQLException {
        server = SourceServer.start(StockBuilds.TESTED, "createrole_self_grant='set, inherit'", "autovacuum=off");
        server.execute("template1", MODEL);
        server.execute(POSTGRES, "CREATE DATABASE control");
        superuser = server.connect("control");
        execute("DROP DATABASE postgres");
        execute("SET scram_iterations = 1");
    }

    /** Leaves only a tenant's user, with the databases {@code postgres} and {@code app}. */
    void reset(String user, String password) throws SQLException {
        refresh();
        for (String database : databases.keySet()) {
            execute("DROP DATABASE " + database + " WITH (FORCE)");
        }
        // A role's grants must go before it, and older roles grant younger ones.
        for (String role : FirstColumn.strings(
                superuser, "SELECT rolname FROM pg_roles WHERE oid >= 16384 ORDER BY rolcreaterole, oid DESC")) {
            execute("DROP ROLE " + role);
        }
        tenantUser = user;
        managerHasCreatedRoles = false;
        shares.clear();
        execute("CREATE USER %s CREATEDB CREATEROLE PASSWORD '%s'".formatted(user, password));
        execute("CREATE DATABASE postgres OWNER " + user);
        execute("CREATE DATABASE app OWNER " + user);
        refresh();
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = superuser.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Reads what a step has changed. */
    void refresh() throws SQLException {
        roles.clear();
        databases.clear();
        try (Statement statement = superuser.createStatement()) {
            for (ResultSet row = statement.executeQuery("SELECT rolname, oid FROM pg_roles"); row.next(); ) {
                roles.put(row.getString(1), row.getLong(2));
            }
            for (ResultSet row = statement.executeQuery(DATABASES); row.next(); ) {
                Set<String> withRights = Set.of((String[]) row.getArray(4).getArray());
                databases.put(row.getString(1), new Database(row.getLong(2), row.getString(3), withRights));
            }
        }
        databases.forEach((name, database) -> roles.forEach((role, oid) -> {
            if (!name.equals(APP) && database.withRights().contains(role)) {
                shares.add(new Share(oid, database.oid()));
            }
        }));
        managerHasCreatedRoles |= FirstColumn.number(
                        superuser, "SELECT count(*) FROM pg_auth_members WHERE member = to_regrole('manager')")
                > 0;
    }

    Connection connect(Login login) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://127.0.0.1:%d/%s?sslmode=disable&%s"
                        .formatted(server.port(), login.database(), RoleComparison.DRIVER_OPTIONS),
                login.role(),
                login.password());
    }

    String tenantUser() {
        return tenantUser;
    }

    List<String> databases() {
        return List.copyOf(databases.keySet());
    }

    boolean exists(String role) {
        return roles.containsKey(role);
    }

    boolean owns(String role, String database) {
        return databases.containsKey(database)
                && databases.get(database).owner().equals(role);
    }

    boolean hasRightsOnOtherDatabase(String role, String than) {
        return databases.entrySet().stream()
                .anyMatch(one -> !one.getKey().equals(than)
                        && one.getValue().withRights().contains(role));
    }

    boolean managerHasCreatedRoles() {
        return managerHasCreatedRoles;
    }

    /** Whether SPG99 must admit the role there as this server does. A template or a predecessor can give it more roles. */
    boolean isIn(String database, String role) {
        return !OF_APP.contains(role)
                || database.equals(APP)
                || shares.contains(new Share(
                        roles.getOrDefault(role, 0L),
                        databases.containsKey(database)
                                ? databases.get(database).oid()
                                : 0));
    }

    /** Whether the name means the same in that database of SPG99 as here. {@code postgres} lists all shared roles. */
    boolean meansTheSameIn(String database, String role) {
        long oid = roles.getOrDefault(role, 0L);
        return !exists(role)
                || isIn(database, role)
                || (database.equals(POSTGRES) && shares.stream().anyMatch(share -> share.role() == oid));
    }

    @Override
    public void close() throws SQLException {
        try (server) {
            superuser.close();
        }
    }
}
