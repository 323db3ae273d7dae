package io.spg99.gateway.login;

import io.spg99.base.share.Shares;
import io.spg99.pgwire.SqlError;
import java.net.SocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Port: looks up who may log in, that is the tenants with their databases, and the administrators. It wakes no
 * database.
 */
@FunctionalInterface
public interface TenantDirectory {

    /** A client that connects to this database gets the admin console. No tenant's database has this name. */
    String CONSOLE = "spg99";

    /** A client appends this to a database's name to use its replicas. No database has a dot in its name. */
    String READ_SUFFIX = ".read";

    /**
     * Returns for whom a login counts while only its names are known. Only the catalog knows the tenant of a role whose
     * name does not end with the tenant's user, so all those roles count as one tenant.
     */
    static Shares.Holder holderOf(String user, String database) {
        String tenant = user.substring(user.lastIndexOf('.') + 1);
        String name = database.endsWith(READ_SUFFIX)
                ? database.substring(0, database.length() - READ_SUFFIX.length())
                : database;
        return tenant.startsWith("tnt_")
                ? new Shares.Holder(tenant, name)
                : new Shares.Holder("roles", user + " in " + name);
    }

    /**
     * Returns empty if there is no such tenant. It fails if the directory is unavailable, and the client then gets
     * 57P03.
     */
    CompletionStage<Optional<Tenant>> find(String pgUser);

    /**
     * Looks up a user who wants a certain database. The user may also be a role that the tenant has created there.
     * {@link Tenant#databases} need not have any other database. It is empty for a role of another database.
     */
    default CompletionStage<Optional<Tenant>> find(String user, String database) {
        return find(user);
    }

    /**
     * Creates a missing database for a tenant that has proved its password, if a login creates a database of this name.
     * The result is the client's error if that has failed. Otherwise {@link #find} tells whether the database exists.
     */
    default CompletionStage<Optional<SqlError>> create(String pgUser, String database, SocketAddress client) {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /**
     * Like {@link #create}, for a role that has proved its password, and that the database lacks. The result is the
     * client's error unless {@link #find} then has the database. Without one, the database does not exist.
     */
    default CompletionStage<Optional<SqlError>> open(Tenant role, String database, SocketAddress client) {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /** Notes that a login under the name {@code user} has succeeded. It must not block. */
    default void admitted(String user, Tenant role, String database) {}

    /** Returns those IDs of {@link TemporaryLogin}s that have not ended. Fails if that cannot be asked. */
    default CompletionStage<Set<String>> validLogins(Set<String> ids) {
        return CompletableFuture.completedFuture(Set.of());
    }

    /** Whether {@code apiKey} lets somebody use the admin console. Fails if that cannot be asked. */
    default CompletionStage<Boolean> isAdministrator(String apiKey) {
        return CompletableFuture.completedFuture(false);
    }

    /**
     * @param verifier of a branch's own password, which lets the owner log in to this database and to no other. It has
     *     the salt and the iteration count of {@link Tenant#verifier}.
     * @param importing whether an import into it is unfinished
     * @param logicalReplication whether it accepts replication connections
     * @param rolePoolMode with {@code SESSION}, every role but the owner gets session mode; with {@code TRANSACTION},
     *     all roles get the mode that the owner would get
     * @param hasOtherLogins whether any role but the owner can log in
     * @param closed whether it has {@code ALLOW_CONNECTIONS false}
     */
    record Database(
            String id,
            PoolMode poolMode,
            Optional<String> verifier,
            AddressRanges allowed,
            boolean importing,
            boolean logicalReplication,
            PoolMode rolePoolMode,
            boolean hasOtherLogins,
            boolean closed) {

        /**
         * Whether a client with this {@code application_name} may connect. The name is no secret: it keeps
         * applications from using a partly filled database by mistake.
         */
        public boolean admits(String applicationName) {
            return !importing || applicationName.equals("spg99-import-" + id);
        }

        @Override
        public String toString() {
            return "Database[id=" + id + " poolMode=" + poolMode + "]";
        }
    }

    /**
     * @param pgUser    name of the role in PostgreSQL
     * @param verifier  in PostgreSQL's form, {@code SCRAM-SHA-256$<iterations>:<salt>$<StoredKey>:<ServerKey>}
     * @param databases by name
     * @param owner     the role that owns the databases; it differs from {@code pgUser} for a role that the tenant has
     *     created
     * @param temporary present if the user is a temporary login. {@code pgUser} is then the role that it uses, and
     *     {@code databases} has its only database, whichever the client has named.
     */
    record Tenant(
            String pgUser,
            String verifier,
            Map<String, Database> databases,
            String owner,
            Optional<TemporaryLogin> temporary) {
        public Tenant {
            databases = Map.copyOf(databases);
        }

        public Tenant(String pgUser, String verifier, Map<String, Database> databases, String owner) {
            this(pgUser, verifier, databases, owner, Optional.empty());
        }

        public boolean isOwner() {
            return pgUser.equals(owner);
        }

        @Override
        public String toString() {
            return "Tenant[pgUser=" + pgUser + "]";
        }
    }
}
