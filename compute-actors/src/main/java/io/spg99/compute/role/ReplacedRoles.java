package io.spg99.compute.role;

import io.spg99.storage.agent.Statements;
import io.spg99.storage.postgres.OsUser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;

/**
 * Closes the roles that a lock keeps on a server, although the catalog has given their names to other roles. The Gateway
 * already admits the new role's clients, who would otherwise get the old role's rights. The library spg99_databases
 * refuses a login while the role's file exists. The methods block, and only one comparison at a time calls them.
 */
final class ReplacedRoles {

    private final Path pgdata;
    private final OsUser user;
    private volatile Set<Long> closed = Set.of();

    ReplacedRoles(Path pgdata, OsUser user) {
        this.pgdata = pgdata;
        this.user = user;
    }

    boolean hasClosedRoles() {
        return !closed.isEmpty();
    }

    /** Opens all other roles again. It ends the sessions too, because the Gateway pools them by the role's name. */
    void closeOnly(Connection agent, Set<Long> oids) throws IOException, SQLException {
        for (long oid : closed) {
            if (!oids.contains(oid)) {
                Files.deleteIfExists(fileOf(oid));
            }
        }
        closed = Set.copyOf(oids);
        for (long oid : oids) {
            if (Files.notExists(fileOf(oid))) {
                user.writePrivate(fileOf(oid), new byte[0]);
            }
            Statements.column(
                    agent, "SELECT pg_terminate_backend(pid, 1000) FROM pg_stat_activity WHERE usesysid = " + oid);
        }
    }

    private Path fileOf(long oid) {
        return pgdata.resolve("spg99_replaced_role." + oid);
    }
}
