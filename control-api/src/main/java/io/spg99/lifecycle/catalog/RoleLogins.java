package io.spg99.lifecycle.catalog;

import io.spg99.compute.generation.GenerationEvent.Login;
import io.spg99.compute.generation.LoginScope;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The catalog's copy of the logins that owners have created, by database. {@link TenantLogins} reads it. */
final class RoleLogins {

    /** A new verifier from a writer was set in that database. One from a seal has come with the copied data. */
    enum Sender {
        WRITER,
        SEAL
    }

    private static final String REMOVE = "DELETE FROM catalog.login WHERE database_id = ? AND role <> ALL (?)";

    private static final String READ_ALL =
            "SELECT role, verifier, extract(epoch FROM valid_until)::bigint FROM catalog.login WHERE database_id = ?";

    private static final String READ = READ_ALL + " AND role = ANY (?)";

    /** A database that is being deleted may be gone already. */
    private static final String WRITE = """
            INSERT INTO catalog.login AS old (database_id, role, verifier, valid_until, own_verifier)
            SELECT d.id, sent.role, sent.verifier, to_timestamp(sent.valid_until), CASE WHEN ? THEN sent.verifier END
            FROM catalog.database d, unnest(?, ?, ?) sent (role, verifier, valid_until) WHERE d.id = ?
            ON CONFLICT (database_id, role)
                DO UPDATE SET verifier = excluded.verifier, valid_until = excluded.valid_until,
                    own_verifier = coalesce(nullif(excluded.own_verifier, old.verifier), old.own_verifier)""";

    private static final String REMEMBER_OWN = """
            INSERT INTO catalog.own_password
            SELECT database_id, sha256(convert_to(verifier, 'UTF8')) FROM catalog.login
            WHERE database_id = ? AND role = ANY (?) AND verifier = own_verifier ON CONFLICT DO NOTHING""";

    /** A restore can bring back a password that was set in the database earlier, and a reset must keep that one too. */
    private static final String RECOGNISE_OWN = """
            UPDATE catalog.login l SET own_verifier = verifier WHERE database_id = ? AND role = ANY (?)
            AND EXISTS (SELECT FROM catalog.own_password
                        WHERE database_id = l.database_id AND sha256 = sha256(convert_to(l.verifier, 'UTF8')))""";

    private static final String FORGET_OLDEST = """
            DELETE FROM catalog.own_password WHERE (database_id, sha256) IN (
                SELECT database_id, sha256 FROM catalog.own_password WHERE database_id = ?
                ORDER BY set_at DESC OFFSET 1000)""";

    private static final Logger LOG = LoggerFactory.getLogger(RoleLogins.class);

    private RoleLogins() {}

    /**
     * Makes these the only logins in the scope. Rows that are right are only read, because each wake sends them again.
     *
     * @return whether anything has changed
     */
    static CompletionStage<Boolean> write(
            Sql sql, String databaseId, LoginScope scope, List<Login> logins, Sender sender) {
        return sql.<Boolean>transaction(connection -> {
                    int removed = removeOthers(connection, databaseId, scope, logins);
                    List<Login> different = different(connection, databaseId, logins);
                    int written = upsert(connection, databaseId, different, sender);
                    if (written > 0) {
                        trackOwn(connection, databaseId, different, sender);
                    }
                    return removed + written > 0;
                })
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        LOG.warn(
                                "cannot save the logins of roles for the Gateways: database={} reason={}",
                                databaseId,
                                failure.toString());
                    }
                });
    }

    static CompletionStage<List<Login>> read(Sql sql, String databaseId) {
        return read(sql, READ_ALL, databaseId);
    }

    /** Returns the logins whose passwords were set in the database itself, oldest first. */
    static CompletionStage<List<Login>> readOwn(Sql sql, String databaseId) {
        return read(sql, READ_ALL + " AND verifier = own_verifier ORDER BY created_at, role", databaseId);
    }

    private static CompletionStage<List<Login>> read(Sql sql, String query, String databaseId) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(query)) {
                select.setString(1, databaseId);
                return logins(select);
            }
        });
    }

    private static List<Login> logins(PreparedStatement select) throws SQLException {
        List<Login> logins = new ArrayList<>();
        try (ResultSet rows = select.executeQuery()) {
            while (rows.next()) {
                Optional<Long> validUntil = Optional.ofNullable(rows.getObject(3, Long.class));
                logins.add(new Login(rows.getString(1), rows.getString(2), validUntil));
            }
        }
        return logins;
    }

    private static int removeOthers(Connection connection, String databaseId, LoginScope scope, List<Login> logins)
            throws SQLException {
        boolean named = !scope.roles().isEmpty();
        String inScope = named
                ? " AND role = ANY (?)"
                : " AND role COLLATE \"C\" > ?" + (scope.through().isPresent() ? " AND role COLLATE \"C\" <= ?" : "");
        try (PreparedStatement delete = connection.prepareStatement(REMOVE + inScope)) {
            delete.setString(1, databaseId);
            delete.setArray(2, roles(connection, logins));
            if (named) {
                delete.setArray(
                        3, connection.createArrayOf("text", scope.roles().toArray()));
            } else {
                delete.setString(3, scope.after());
                if (scope.through().isPresent()) {
                    delete.setString(4, scope.through().get());
                }
            }
            return delete.executeUpdate();
        }
    }

    /** Returns the logins that the catalog lacks, or has with other values. */
    private static List<Login> different(Connection connection, String databaseId, List<Login> logins)
            throws SQLException {
        if (logins.isEmpty()) {
            return logins;
        }
        try (PreparedStatement select = connection.prepareStatement(READ)) {
            select.setString(1, databaseId);
            select.setArray(2, roles(connection, logins));
            Set<Login> stored = new HashSet<>(logins(select));
            return logins.stream().filter(login -> !stored.contains(login)).toList();
        }
    }

    private static int upsert(Connection connection, String databaseId, List<Login> logins, Sender sender)
            throws SQLException {
        if (logins.isEmpty()) {
            return 0;
        }
        Object[] verifiers = logins.stream().map(Login::verifier).toArray();
        Object[] ends =
                logins.stream().map(login -> login.validUntil().orElse(null)).toArray();
        try (PreparedStatement insert = connection.prepareStatement(WRITE)) {
            insert.setBoolean(1, sender == Sender.WRITER);
            insert.setArray(2, roles(connection, logins));
            insert.setArray(3, connection.createArrayOf("text", verifiers));
            insert.setArray(4, connection.createArrayOf("int8", ends));
            insert.setString(5, databaseId);
            return insert.executeUpdate();
        }
    }

    private static void trackOwn(Connection connection, String databaseId, List<Login> written, Sender sender)
            throws SQLException {
        try (PreparedStatement track =
                        connection.prepareStatement(sender == Sender.WRITER ? REMEMBER_OWN : RECOGNISE_OWN);
                PreparedStatement forget = connection.prepareStatement(FORGET_OLDEST)) {
            track.setString(1, databaseId);
            track.setArray(2, roles(connection, written));
            track.executeUpdate();
            forget.setString(1, databaseId);
            forget.executeUpdate();
        }
    }

    private static Array roles(Connection connection, List<Login> logins) throws SQLException {
        return connection.createArrayOf("text", logins.stream().map(Login::role).toArray());
    }
}
