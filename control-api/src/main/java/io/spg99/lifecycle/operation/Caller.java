package io.spg99.lifecycle.operation;

import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.SiblingRows;
import io.spg99.lifecycle.catalog.SiblingRows.Entry;
import io.spg99.lifecycle.catalog.Tenant;
import java.net.InetAddress;
import java.util.Optional;

/** Who asks for an operation. */
public sealed interface Caller {

    Audit audit();

    default Optional<ApiKey> apiKey() {
        return this instanceof Key holder ? Optional.of(holder.key()) : Optional.empty();
    }

    default Optional<ApiKey> branchKey() {
        return apiKey().filter(ApiKey::isBranchKey);
    }

    /** @param address the client's, which a database's allowed addresses must admit */
    record Key(ApiKey key, Optional<InetAddress> address, Audit audit) implements Caller {}

    /**
     * A statement of a session.
     *
     * @param database the one that the session is connected to
     * @param repeated whether another control node may have begun the same request, and may have completed it
     */
    record Session(Entry database, String role, String requestId, boolean repeated, Audit audit) implements Caller {

        public Tenant tenant() {
            return database.tenant();
        }
    }

    /** A client that has shown the tenant's password to a maintenance database that does not exist yet. */
    record FirstLogin(SiblingRows.Widest widest, Audit audit) implements Caller {}
}
