package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.secret.Credentials;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.secret.SealedColumn;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.tenant.LoginCache;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.gateway.login.ScramVerifier;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Stores the passwords of branches. Each lets the tenant's user log in to one branch, and to nothing else.
 *
 * <p>SCRAM sends one salt before the client proves its password, so a branch's verifier has the salt of the tenant's.
 * That salt never changes: see {@link TenantRows#rotate}.
 */
public final class BranchPasswords {

    private final CatalogSql sql;
    private final MasterKey masterKey;
    private final Secrets secrets;
    private final LoginCache logins;

    public BranchPasswords(CatalogSql sql, MasterKey masterKey, Secrets secrets, LoginCache logins) {
        this.sql = sql;
        this.masterKey = masterKey;
        this.secrets = secrets;
        this.logins = logins;
    }

    /** Gives a new branch its password, in the transaction that adds its row. */
    void add(Connection connection, DatabaseSpec branch) throws SQLException {
        write(
                connection,
                branch,
                "INSERT INTO catalog.branch_password (sealed_password, verifier, database_id) VALUES (?, ?, ?)");
    }

    /** Returns empty if the database is not a branch, or is gone. */
    public CompletionStage<Optional<Credentials>> find(DatabaseSpec database) {
        return sql.ofTenant(database.tenantId())
                .first(
                        "SELECT sealed_password FROM catalog.branch_password WHERE database_id = ?",
                        row -> new Credentials(
                                database.roleName(),
                                masterKey.open(
                                        row.getBytes(1), SealedColumn.BRANCH_PASSWORD.placeOf(database.databaseId()))),
                        database.databaseId());
    }

    /** Replaces the password for new logins. Returns empty if the database is not a branch, or is gone. */
    public CompletionStage<Optional<Credentials>> rotate(DatabaseSpec database) {
        String command = "UPDATE catalog.branch_password SET sealed_password = ?, verifier = ? WHERE database_id = ?";
        return logins.transaction(
                sql.ofTenant(database.tenantId()), connection -> write(connection, database, command));
    }

    /** Makes a password and stores it with {@code command}. Returns empty if that has changed no row. */
    private Optional<Credentials> write(Connection connection, DatabaseSpec branch, String command)
            throws SQLException {
        Optional<ScramVerifier> ofTenant = TenantRows.verifier(connection, branch.tenantId());
        if (ofTenant.isEmpty()) {
            return Optional.empty();
        }
        String password = secrets.password();
        byte[] sealed = masterKey.seal(connection, password, SealedColumn.BRANCH_PASSWORD.placeOf(branch.databaseId()));
        String verifier = ofTenant.get().withPassword(password).toStored();
        return update(connection, command, sealed, verifier, branch.databaseId()) == 0
                ? Optional.empty()
                : Optional.of(new Credentials(branch.roleName(), password));
    }
}
