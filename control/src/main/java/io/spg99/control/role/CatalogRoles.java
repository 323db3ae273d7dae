package io.spg99.control.role;

import io.spg99.catalog.role.SharedRoleRows;
import io.spg99.compute.role.RoleCatalog;
import io.spg99.compute.role.RoleCatalog.Changes;
import io.spg99.compute.role.RoleCatalog.Wanted;
import io.spg99.control.cluster.KeyRotation.Status;
import io.spg99.control.operation.RoleServers;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Gives a compute node's agents the catalog's shared roles, and tells the other nodes of a change. */
public record CatalogRoles(SharedRoleRows rows, RoleServers servers) implements RoleCatalog {

    @Override
    public CompletionStage<Map<String, Status>> status(Collection<String> databaseIds) {
        return rows.status(databaseIds);
    }

    @Override
    public CompletionStage<Optional<Wanted>> wanted(String databaseId) {
        return rows.wanted(databaseId);
    }

    @Override
    public CompletionStage<Set<String>> known(Collection<String> roleIds) {
        return rows.known(roleIds);
    }

    @Override
    public CompletionStage<?> change(String databaseId, Changes changes) {
        return rows.change(databaseId, changes);
    }

    @Override
    public CompletionStage<?> applied(String databaseId, Applied applied) {
        return rows.applied(databaseId, applied);
    }

    @Override
    public CompletionStage<?> replaced(String databaseId, Collection<Long> outdatedLogins) {
        return rows.replaced(databaseId, outdatedLogins);
    }

    @Override
    public CompletionStage<?> announce(String tenantUser) {
        return servers.refresh(tenantUser);
    }
}
