package io.spg99.lifecycle.http;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Keeps the features of format 5 and the nodes of earlier releases apart. Such a node would ignore a reader's hold, a
 * branch's script or a key's scope. The upgrades page lists the features.
 */
final class FeatureGate {

    private FeatureGate() {}

    /**
     * Fails with a conflict while an older node is a member. Otherwise it raises the catalog's version, which keeps
     * older nodes out from then on. Call it before anything of the feature is stored.
     *
     * @param feature its name for users, such as "restore points"
     */
    static CompletionStage<Void> require(ApiServices services, String feature) {
        Runnable check = () -> refuseOlderMembers(services.nodes().olderMembers(), feature);
        // The second check finds a node that joined, and read the old version, between the first check and the change.
        return CompletableFuture.runAsync(check, Runnable::run)
                .thenCompose(checked -> services.catalog().requireFormat5())
                .thenRun(check);
    }

    private static void refuseOlderMembers(List<String> older, String feature) {
        if (!older.isEmpty()) {
            throw ApiError.conflict(feature + " cannot be used until the upgrade is complete: upgrade or stop the nodes"
                    + " that run an older version (" + String.join(", ", older) + ")");
        }
    }
}
