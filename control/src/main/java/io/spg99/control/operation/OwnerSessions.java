package io.spg99.control.operation;

import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.job.OwnerSession;
import java.net.InetAddress;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Port: runs SQL in a database as the tenant's user, through the Gateway. */
public interface OwnerSessions {

    interface Work<T> {
        T run(OwnerSession session) throws SQLException;
    }

    /**
     * Completing the result ends the work.
     *
     * @param client the address that the Gateway checks against those that the database allows
     */
    <T> CompletableFuture<T> run(Tenant tenant, String database, Optional<InetAddress> client, Work<T> work);
}
