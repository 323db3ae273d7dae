package io.spg99.lifecycle.catalog;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Keeps a feature apart from the nodes whose release does not know it. */
public final class UpgradeGate {

    private UpgradeGate() {}

    /**
     * Fails with a {@link CatalogConflict} while an older node is a member, and otherwise raises the catalog's version.
     *
     * @param feature its name for users, such as "restore points"
     * @param olderMembers returns the members that do not know the feature
     * @param raiseVersion records the version that keeps such nodes from starting
     */
    public static CompletionStage<Void> require(
            String feature, Supplier<List<String>> olderMembers, Supplier<CompletionStage<?>> raiseVersion) {
        Runnable check = () -> whyNot(feature, olderMembers.get()).ifPresent(reason -> {
            throw new CatalogConflict(reason);
        });
        // The second check finds a node that joined, and read the old version, between the first check and the change.
        return CompletableFuture.runAsync(check, Runnable::run)
                .thenCompose(checked -> raiseVersion.get().thenRun(check));
    }

    /** Returns the reason for users, if there are older members. */
    public static Optional<String> whyNot(String feature, List<String> older) {
        return older.isEmpty()
                ? Optional.empty()
                : Optional.of(feature + " cannot be used until the upgrade is complete: upgrade or stop the"
                        + " nodes that run an older version (" + String.join(", ", older) + ")");
    }
}
