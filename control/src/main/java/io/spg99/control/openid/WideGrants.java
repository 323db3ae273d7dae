package io.spg99.control.openid;

import io.spg99.catalog.access.Grant;
import io.spg99.catalog.access.GrantRows;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Finds the stored grants that name no owner. An earlier release or other settings have accepted them. They stay, so
 * that an administrator can mend them, but they admit nobody.
 */
public record WideGrants(List<ProviderSettings> providers) {

    /** A grant whose provider this node lacks cannot be judged, and admits nobody here anyway. */
    public boolean include(Grant grant) {
        return providers.stream()
                .anyMatch(provider -> provider.name().equals(grant.terms().provider())
                        && !provider.identifying().anyIn(grant.terms().claims()));
    }

    /** Revokes their keys, and returns their names. */
    public CompletionStage<List<String>> revokeKeys(GrantRows grants) {
        return providers.isEmpty() ? CompletableFuture.completedStage(List.of()) : grants.revokeKeysOf(this::include);
    }
}
