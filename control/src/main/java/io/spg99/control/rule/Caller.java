package io.spg99.control.rule;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.database.SiblingRows;
import io.spg99.catalog.database.SiblingRows.Entry;
import io.spg99.catalog.tenant.Tenant;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Who asks for an operation. */
public sealed interface Caller {

    AuditTrail audit();

    default Optional<ApiKey> apiKey() {
        return this instanceof Key holder ? Optional.of(holder.key()) : Optional.empty();
    }

    /** @param address the client's address, which a database's allowed addresses must admit */
    record Key(ApiKey key, Optional<InetAddress> address, AuditTrail audit) implements Caller {}

    /**
     * A statement of a session.
     *
     * @param database the one that the session is connected to
     * @param createsDatabases whether its role has {@code CREATEDB}
     * @param repeated whether another control node may have begun the same request, and may have completed it
     * @param shared takes the names of the roles that the statement has shared with its database
     */
    record Session(
            Entry database,
            String role,
            boolean createsDatabases,
            String requestId,
            boolean repeated,
            AuditTrail audit,
            Consumer<List<String>> shared)
            implements Caller {
        public Tenant tenant() {
            return database.tenant();
        }

        public boolean isTenant() {
            return role.equals(database.spec().roleName());
        }
    }

    /** A client that has shown the tenant's password to a maintenance database that does not exist yet. */
    record FirstLogin(SiblingRows.Widest widest, AuditTrail audit) implements Caller {}
}
