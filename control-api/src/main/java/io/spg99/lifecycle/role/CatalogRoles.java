package io.spg99.lifecycle.role;

import io.spg99.compute.role.RoleCatalog;
import io.spg99.compute.role.RoleCatalog.Changes;
import io.spg99.compute.role.RoleCatalog.Wanted;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.http.KeyRotation.Status;
import io.spg99.lifecycle.operation.Applied;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** What a compute node's agents need of the catalog and of the other nodes. */
public record CatalogRoles(Catalog catalog, RoleServers servers) implements RoleCatalog {

    @Override
    public CompletionStage<Map<String, Status>> status(Collection<String> databaseIds) {
        return catalog.roles().status(databaseIds);
    }

    @Override
    public CompletionStage<Optional<Wanted>> wanted(String databaseId) {
        return catalog.roles().wanted(databaseId);
    }

    @Override
    public CompletionStage<Set<String>> known(Collection<String> roleIds) {
        return catalog.roles().known(roleIds);
    }

    @Override
    public CompletionStage<?> change(String databaseId, Changes changes) {
        return catalog.roles().change(databaseId, changes);
    }

    @Override
    public CompletionStage<?> applied(String databaseId, Applied applied) {
        return catalog.roles().applied(databaseId, applied);
    }

    @Override
    public CompletionStage<?> replaced(String databaseId, Collection<Long> outdatedLogins) {
        return catalog.roles().replaced(databaseId, outdatedLogins);
    }

    @Override
    public CompletionStage<?> announce(String tenantUser) {
        return servers.refresh(tenantUser);
    }
}
