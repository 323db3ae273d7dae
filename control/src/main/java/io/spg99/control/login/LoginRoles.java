package io.spg99.control.login;

import io.spg99.control.http.ApiError;
import io.spg99.control.job.OwnerSession;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.sql.OwnerJobs;
import java.net.InetAddress;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Finds the role for a new temporary login. Only the database knows its roles, so this wakes it. */
public record LoginRoles(OwnerJobs sessions, Duration timeLimit) {

    private static final String FIND = """
            SELECT oid::bigint, CASE WHEN NOT rolcanlogin THEN 'cannot log in: give it LOGIN with ALTER ROLE'
                                     WHEN rolvaliduntil < now() THEN 'has expired: extend its VALID UNTIL with ALTER ROLE' END
            FROM pg_roles WHERE rolname = ?""";

    private record Role(long oid, Optional<String> obstacle) {}

    /** Returns the OID of the role, and fails if no login could use it. */
    CompletionStage<Long> oidOf(FoundDatabase database, String name, Optional<InetAddress> client) {
        return sessions.read(database, client, timeLimit, session -> find(session, name))
                .exceptionally(failure -> {
                    ApiError error = OwnerJobs.error(failure);
                    throw error.withMessage("cannot look up the role: " + error.getMessage());
                })
                .thenApply(found -> usable(found, name));
    }

    private static List<Role> find(OwnerSession session, String name) throws SQLException {
        return session.list(FIND, row -> new Role(row.getLong(1), Optional.ofNullable(row.getString(2))), name);
    }

    private static long usable(List<Role> found, String name) {
        Optional<String> obstacle = found.isEmpty()
                ? Optional.of("does not exist in this database: create it first")
                : found.getFirst().obstacle();
        if (obstacle.isPresent()) {
            throw ApiError.conflict("the role \"" + name + "\" " + obstacle.get());
        }
        return found.getFirst().oid();
    }
}
