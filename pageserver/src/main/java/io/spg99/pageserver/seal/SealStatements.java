package io.spg99.pageserver.seal;

import static io.spg99.storage.agent.AgentStatements.column;
import static io.spg99.storage.agent.AgentStatements.execute;

import io.spg99.base.text.Quoting;
import io.spg99.snapshot.origin.SealedLogins;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.storage.agent.RoleLogin;
import io.spg99.storage.agent.TenantDatabase;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.SealRequest.Contents;
import io.spg99.storage.history.SharedLogins;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The SQL of a seal. It connects to the tenant's database only to roll prepared transactions back.
 *
 * @param limit for each statement
 */
record SealStatements(Path socket, Duration limit) {

    private static final int MOST_LISTED = 100;

    /** Only a prepared transaction can hold a lock in this server, and it never releases it. */
    private static final String OPTIONS = "-c lock_timeout=1s";

    private static final String PREPARED = "SELECT gid FROM pg_prepared_xacts ORDER BY prepared, gid";

    private static final String LOGINS = "ORDER BY rolname LIMIT " + (SealedLogins.MOST + 1);

    /**
     * A branch would take its parent's changes from the source's slot, and could read the source's password. A restored
     * database would miss the changes between its moment and the slot's position.
     */
    private static final String DETACH_SUBSCRIPTIONS =
            "UPDATE pg_subscription SET subenabled = false, subslotname = NULL, subconninfo = ''";

    private static final String SET_PASSWORD =
            "UPDATE pg_authid SET rolpassword = ?, rolvaliduntil = to_timestamp(?) WHERE NOT rolsuper AND ";

    private static final String MARKED = "oid IN (SELECT role FROM " + RoleLogin.MARKS + " WHERE %s)";

    private static final String SHARED_LOGINS = "SELECT l.*, id FROM (" + RoleLogin.SELECT
            + ") l JOIN pg_authid USING (rolname) JOIN " + RoleLogin.MARKS + " ON role = oid WHERE id <> ''";

    /** The new timeline lacks the WAL of the logical slots, and their consumers may have changes that it lacks. */
    private static final String DROP_SLOTS = "DROP SCHEMA IF EXISTS spg99_slots CASCADE";

    /** A copy belongs to the tenant's user, the only role that may subscribe, until its first writer gives it away. */
    private static final String RESET_OWNER = """
        SELECT format('ALTER DATABASE %I OWNER TO %s', datname, member::regrole) FROM pg_database d, pg_auth_members
        WHERE d.oid = (SELECT min(oid) FROM pg_database) AND datdba <> member
            AND roleid = 'pg_create_subscription'::regrole""";

    /**
     * PostgreSQL does not copy a template's settings, comment, privileges or connection limit. The time zone of the jobs
     * stays, because with the real pg_cron it is a setting of the server.
     */
    private static final String RESET_DATABASE =
            """
            WITH own AS (SELECT min(oid) AS id, 'pg_database'::regclass AS catalog FROM pg_database),
                 zone AS (SELECT pair FROM pg_db_role_setting, own, unnest(setconfig) pair
                          WHERE setdatabase = id AND setrole = 0 AND starts_with(lower(pair), 'cron.timezone=')),
                 kept AS (UPDATE pg_db_role_setting SET setconfig = ARRAY[pair] FROM own, zone
                          WHERE setdatabase = id AND setrole = 0),
                 settings AS (DELETE FROM pg_db_role_setting USING own
                              WHERE setdatabase = id AND (setrole <> 0 OR NOT EXISTS (TABLE zone))),
                 comments AS (DELETE FROM pg_shdescription USING own WHERE classoid = catalog AND objoid = id),
                 grantees AS (DELETE FROM pg_shdepend USING own WHERE classid = catalog AND objid = id AND deptype = 'a')
            """ + TenantDatabase.update("datacl = NULL, datconnlimit = -1, datistemplate = false");

    /**
     * What the new timeline begins with.
     *
     * @param logins empty if there are too many to store
     */
    record Kept(List<String> preparedTransactions, Optional<List<RoleLogin>> logins) {}

    /** Gives the tenant's database its name, and returns what is kept. Blocks. */
    Kept run(String name, Contents contents) throws IOException {
        try (Connection agent = AgentSession.open(socket, AgentSession.DATABASE, OPTIONS, limit)) {
            String database = column(agent, TenantDatabase.NAME).getFirst();
            List<String> prepared = column(agent, PREPARED);
            boolean keepsPrepared = !contents.isBranch();
            // This comes first, because they may have locked the rows of the database and of roles.
            if (!keepsPrepared && !prepared.isEmpty()) {
                rollBack(database, prepared);
            }
            if (!database.equals(name)) {
                execute(agent, TenantDatabase.rename(name));
            }
            if (contents == Contents.BRANCH) {
                execute(agent, "UPDATE pg_authid SET rolpassword = NULL WHERE rolpassword IS NOT NULL");
            }
            if (contents == Contents.COPY_OF_TEMPLATE) {
                for (String command : column(agent, RESET_OWNER)) {
                    execute(agent, command);
                }
                execute(agent, RESET_DATABASE);
            }
            if (contents == Contents.MOVED) {
                refuseSlots(agent);
            } else {
                execute(agent, DETACH_SUBSCRIPTIONS);
            }
            execute(agent, DROP_SLOTS);
            // In a branch with passwords, the shared roles become its own, also after a restore to its beginning.
            String logins = contents == Contents.BRANCH_WITH_PASSWORDS || contents == Contents.UNCHANGED
                    ? RoleLogin.SELECT
                    : RoleLogin.selectOwn(agent);
            return new Kept(
                    keepsPrepared ? prepared.stream().limit(MOST_LISTED).toList() : List.of(), logins(agent, logins));
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    /** The Database actor checks this first, but it may not have heard of the newest slot. */
    private static void refuseSlots(Connection agent) throws SQLException, SealRefusedException {
        if (column(agent, "SELECT nspname FROM pg_namespace WHERE nspname = 'spg99_slots'")
                .isEmpty()) {
            return;
        }
        List<String> slots = column(agent, "SELECT name FROM spg99_slots.slot ORDER BY name");
        if (!slots.isEmpty()) {
            throw new SealRefusedException(SealRequest.slotsCannotMove(slots));
        }
    }

    /** Removes the passwords of all shared roles, unless they can log in exactly as in the parent now. Blocks. */
    void removeOutdatedPasswords(SharedLogins now) throws IOException {
        try (Connection agent = AgentSession.open(socket, AgentSession.DATABASE, OPTIONS, limit)) {
            if (!RoleLogin.hasMarks(agent)) {
                return;
            }
            Map<String, RoleLogin> stored = new HashMap<>();
            AgentStatements.rows(agent, SHARED_LOGINS, row -> Map.entry(row.getString(4), RoleLogin.of(row)))
                    .forEach(login -> stored.put(login.getKey(), login.getValue()));
            if (!SharedLogins.digestOf(stored).equals(now.digest())) {
                execute(agent, "UPDATE pg_authid SET rolpassword = NULL WHERE " + MARKED.formatted("id <> ''"));
            }
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    /**
     * Sets the passwords of those roles that exist. Reads the logins again, which a script may also have changed. Blocks.
     *
     * @param sharedIds a shared role is found by its ID, because an earlier role may still have its name
     */
    Kept finishBranch(List<RoleLogin> passwords, Map<String, String> sharedIds) throws IOException {
        try (Connection agent = AgentSession.open(socket, AgentSession.DATABASE, OPTIONS, limit);
                PreparedStatement byName = agent.prepareStatement(SET_PASSWORD + "rolname = ?");
                PreparedStatement byId = agent.prepareStatement(SET_PASSWORD + MARKED.formatted("id = ?"))) {
            boolean hasMarks = RoleLogin.hasMarks(agent);
            for (RoleLogin login : passwords) {
                String id = sharedIds.get(login.role());
                if (id == null) {
                    setPassword(byName, login, login.role());
                } else if (hasMarks) {
                    setPassword(byId, login, id);
                }
            }
            return new Kept(List.of(), logins(agent, RoleLogin.SELECT));
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    private static void setPassword(PreparedStatement update, RoleLogin login, String key) throws SQLException {
        update.setString(1, login.verifier());
        update.setObject(2, login.validUntil().orElse(null), Types.BIGINT);
        update.setString(3, key);
        update.executeUpdate();
    }

    private static IOException failed(SQLException cause) {
        return new IOException("a statement of the seal failed: " + cause.getMessage(), cause);
    }

    private static Optional<List<RoleLogin>> logins(Connection connection, String select) throws SQLException {
        List<RoleLogin> logins = AgentStatements.rows(connection, select + LOGINS, RoleLogin::of);
        return logins.size() > SealedLogins.MOST ? Optional.empty() : Optional.of(logins);
    }

    /** PostgreSQL ends a prepared transaction only from its own database. */
    private void rollBack(String database, List<String> prepared) throws SQLException {
        try (Connection tenant = AgentSession.open(socket, database, OPTIONS, limit)) {
            for (String name : prepared) {
                execute(tenant, "ROLLBACK PREPARED " + Quoting.literal(name));
            }
        }
    }
}
