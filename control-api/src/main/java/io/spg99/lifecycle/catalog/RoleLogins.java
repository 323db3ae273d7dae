package io.spg99.lifecycle.catalog;

import static io.spg99.lifecycle.catalog.Queries.query;
import static io.spg99.lifecycle.catalog.Queries.update;

import io.spg99.compute.generation.GenerationEvent.Login;
import io.spg99.compute.generation.LoginScope;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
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
        return sql.ofDatabase(databaseId)
                .<Boolean>transaction(connection -> {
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
        return sql.ofDatabase(databaseId).query(READ_ALL, RoleLogins::login, databaseId);
    }

    /** Returns the logins whose passwords were set in the database itself, oldest first. */
    static CompletionStage<List<Login>> readOwn(Sql sql, String databaseId) {
        return sql.ofDatabase(databaseId)
                .query(
                        READ_ALL + " AND verifier = own_verifier ORDER BY created_at, role",
                        RoleLogins::login,
                        databaseId);
    }

    static Login login(ResultSet row) throws SQLException {
        return new Login(row.getString(1), row.getString(2), Optional.ofNullable(row.getObject(3, Long.class)));
    }

    private static int removeOthers(Connection connection, String databaseId, LoginScope scope, List<Login> logins)
            throws SQLException {
        Conditions others = new Conditions().and("database_id = ? AND role <> ALL (?)", databaseId, roles(logins));
        if (scope.roles().isEmpty()) {
            others.and("role COLLATE \"C\" > ?", scope.after())
                    .andIfPresent("role COLLATE \"C\" <= ?", scope.through());
        } else {
            others.and("role = ANY (?)", scope.roles());
        }
        return update(connection, "DELETE FROM catalog.login" + others.where(), others.values());
    }

    /** Returns the logins that the catalog lacks, or has with other values. */
    private static List<Login> different(Connection connection, String databaseId, List<Login> logins)
            throws SQLException {
        if (logins.isEmpty()) {
            return logins;
        }
        Set<Login> stored = new HashSet<>(query(connection, READ, RoleLogins::login, databaseId, roles(logins)));
        return logins.stream().filter(login -> !stored.contains(login)).toList();
    }

    private static int upsert(Connection connection, String databaseId, List<Login> logins, Sender sender)
            throws SQLException {
        if (logins.isEmpty()) {
            return 0;
        }
        List<String> verifiers = logins.stream().map(Login::verifier).toList();
        Array ends = connection.createArrayOf(
                "int8",
                logins.stream().map(login -> login.validUntil().orElse(null)).toArray());
        return update(connection, WRITE, sender == Sender.WRITER, roles(logins), verifiers, ends, databaseId);
    }

    private static void trackOwn(Connection connection, String databaseId, List<Login> written, Sender sender)
            throws SQLException {
        update(connection, sender == Sender.WRITER ? REMEMBER_OWN : RECOGNISE_OWN, databaseId, roles(written));
        update(connection, FORGET_OLDEST, databaseId);
    }

    private static List<String> roles(List<Login> logins) {
        return logins.stream().map(Login::role).toList();
    }
}
