package io.spg99.client.transfer.export;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.ClientPrograms;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.ExportedRoles;
import io.spg99.client.transfer.OwnerInheritance;
import io.spg99.client.transfer.SourceJobs;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Dumps a temporary branch. The owner is no superuser, so it first gives itself access to all rows there. The dump
 * shows none of these changes.
 */
public final class Export {

    /**
     * What the user should know about a dump.
     *
     * @param roles those that own something in it, or have a privilege or a setting
     * @param unloggedTables they are empty in a branch
     */
    public record Result(List<String> roles, List<String> unloggedTables) {}

    private static final String ROLES_IN_DUMP = """
            SELECT DISTINCT rolname FROM pg_shdepend JOIN pg_roles ON pg_roles.oid = refobjid
            WHERE refclassid = 'pg_authid'::regclass AND rolname !~ '^(pg|spg99)_'
              AND dbid = (SELECT oid FROM pg_database WHERE datname = current_database())
            UNION
            SELECT rolname FROM pg_db_role_setting JOIN pg_roles ON pg_roles.oid = setrole
            WHERE setdatabase <> 0 AND rolname !~ '^(pg|spg99)_'
            ORDER BY 1
            """;

    private static final String UNLOGGED_TABLES =
            "SELECT oid::regclass::text FROM pg_class WHERE relkind = 'r' AND relpersistence = 'u' ORDER BY 1";

    private static final String FORCED_ROW_SECURITY =
            "SELECT oid::regclass::text FROM pg_class WHERE relforcerowsecurity";

    private static final String BEGIN = "BEGIN ISOLATION LEVEL REPEATABLE READ";

    /** The other rows came from a dump, and belong to other databases. */
    private static final String OWN_JOBS = "(active OR jobid IN (SELECT jobid FROM cron.job_plan))";

    private static final int ATTEMPTS = 10;

    private Export() {}

    /** @param database the name of the branch's parent, which the dump's jobs get */
    public static Result run(
            ClientPrograms programs, Endpoint branch, String database, NewFile file, Progress progress) {
        try (Connection changes = branch.connect();
                Connection before = branch.connect()) {
            // The owner's sessions can be set to begin as another role.
            SmallQueries.execute(changes, "SET ROLE NONE");
            SmallQueries.execute(before, "SET ROLE NONE");
            // Keeps the database's event triggers from firing.
            SmallQueries.execute(changes, "SET session_replication_role = replica");
            String roles = ExportedRoles.write(changes, branch.role());
            OwnerInheritance.takeAll(changes);
            // A table's owner can have revoked its own right to read it.
            SmallQueries.execute(changes, "GRANT pg_read_all_data TO CURRENT_USER WITH INHERIT TRUE");
            DumpedProperties.store(changes, branch, roles);
            begin(changes, before, database);
            String snapshot = SmallQueries.text(before, "SELECT pg_export_snapshot()");
            // pg_dump reads FORCE from the snapshot, while the server applies the table's present setting.
            for (String table : SmallQueries.strings(changes, FORCED_ROW_SECURITY)) {
                SmallQueries.execute(changes, "ALTER TABLE " + table + " NO FORCE ROW LEVEL SECURITY");
            }
            if (SmallQueries.number(changes, "SELECT count(*) FROM pg_user_mappings") > 0) {
                progress.say("The dump has the user mappings without their passwords. 'spg99 pg_dump' includes those.");
            }
            Result result = new Result(
                    SmallQueries.strings(changes, ROLES_IN_DUMP), SmallQueries.strings(changes, UNLOGGED_TABLES));
            List<String> arguments = List.of(
                    "--format=custom",
                    "--snapshot=" + snapshot,
                    "--role=" + branch.role(),
                    "--no-subscriptions",
                    "--no-sync",
                    "--file=" + file.partial());
            progress.step("Dumping", 0, file.partial().toFile()::length)
                    .during(() -> programs.run("pg_dump", Optional.of(branch), arguments, line -> {}));
            return result;
        } catch (SQLException e) {
            throw TransferFailure.of("cannot read the temporary branch", e);
        }
    }

    /**
     * Begins the dump's transaction, in which the jobs name the exported database. Stock pg_cron would otherwise run
     * them in a database with the temporary branch's name. The agent puts that name back whenever it reads the jobs,
     * which it does a few times after a wake or a change.
     */
    private static void begin(Connection changes, Connection before, String database) throws SQLException {
        if (SmallQueries.number(changes, "SELECT count(*) FROM pg_extension WHERE extname = ?", SourceJobs.EXTENSION)
                == 0) {
            SmallQueries.execute(before, BEGIN);
            return;
        }
        SmallQueries.execute(changes, "ALTER TABLE cron.job DISABLE TRIGGER USER");
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            SmallQueries.strings(
                    changes, "UPDATE cron.job SET database = ? WHERE " + OWN_JOBS + " RETURNING jobid", database);
            SmallQueries.execute(before, BEGIN);
            if (SmallQueries.number(
                            before, "SELECT count(*) FROM cron.job WHERE database <> ? AND " + OWN_JOBS, database)
                    == 0) {
                return;
            }
            SmallQueries.execute(before, "ROLLBACK");
        }
        throw new TransferFailure("the jobs of the temporary branch keep changing: run the export again");
    }
}
