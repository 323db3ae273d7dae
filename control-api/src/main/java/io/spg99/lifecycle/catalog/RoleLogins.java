package io.spg99.lifecycle.catalog;

import io.spg99.compute.generation.GenerationEvent;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Roles with a password that owners have made, by database. {@link TenantLogins} reads them. */
final class RoleLogins {

    /** A database that is being deleted may be gone already. */
    private static final String WRITE = """
            INSERT INTO catalog.login (database_id, role, verifier, valid_until)
            SELECT id, ?, ?, to_timestamp(?) FROM catalog.database WHERE id = ?
            ON CONFLICT (database_id, role) DO UPDATE SET verifier = excluded.verifier, valid_until = excluded.valid_until
            WHERE (login.verifier, login.valid_until) IS DISTINCT FROM (excluded.verifier, excluded.valid_until)""";

    private static final Logger LOG = LoggerFactory.getLogger(RoleLogins.class);

    private RoleLogins() {}

    /** These, and no others. Says whether it was different before: each generation says what it has. */
    static CompletionStage<Boolean> write(Sql sql, String databaseId, List<GenerationEvent.Login> logins) {
        return sql.<Boolean>transaction(connection -> {
                    int changed = removeOthers(connection, databaseId, logins);
                    try (PreparedStatement write = connection.prepareStatement(WRITE)) {
                        for (GenerationEvent.Login login : logins) {
                            write.setString(1, login.role());
                            write.setString(2, login.verifier());
                            write.setObject(
                                    3, login.validUntil().map(Long::doubleValue).orElse(null), java.sql.Types.DOUBLE);
                            write.setString(4, databaseId);
                            write.addBatch();
                        }
                        changed += IntStream.of(write.executeBatch()).sum();
                    }
                    return changed > 0;
                })
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        LOG.warn(
                                "logins of roles are not known to Gateways: database={} reason={}",
                                databaseId,
                                failure.toString());
                    }
                });
    }

    private static int removeOthers(Connection connection, String databaseId, List<GenerationEvent.Login> logins)
            throws SQLException {
        try (PreparedStatement delete =
                connection.prepareStatement("DELETE FROM catalog.login WHERE database_id = ? AND role <> ALL (?)")) {
            delete.setString(1, databaseId);
            delete.setArray(
                    2,
                    connection.createArrayOf(
                            "text",
                            logins.stream().map(GenerationEvent.Login::role).toArray()));
            return delete.executeUpdate();
        }
    }
}
