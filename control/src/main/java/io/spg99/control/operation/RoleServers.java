package io.spg99.control.operation;

import io.spg99.compute.role.SharedRoles;
import java.util.concurrent.CompletionStage;

/** Port: reaches the awake databases on all compute nodes. It wakes none, and its results never fail. */
public interface RoleServers {

    /** Returns true if the database's writer has served the request, and agrees with the catalog. */
    CompletionStage<Boolean> sync(String databaseId, SharedRoles.Request request);

    /** Completes when the tenant's databases have applied what the catalog has, or have had their time. */
    CompletionStage<?> refresh(String tenantUser);
}
