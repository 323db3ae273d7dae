package io.spg99.catalog.schema;

import io.spg99.catalog.sql.CatalogConflict;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Keeps a feature apart from the nodes whose release does not know it.
 *
 * @param membersWithout returns the members that lack a format
 */
public record UpgradeGate(FormatRows formats, Function<StoredFormat, List<String>> membersWithout) {

    /**
     * Fails with a {@link CatalogConflict} while a node without the format is a member. Otherwise it raises the
     * catalog's version, which keeps such nodes out from then on. Call it before anything of the feature is stored.
     *
     * @param feature its name for users
     */
    public CompletionStage<Void> require(String feature, StoredFormat format) {
        Runnable check = () -> {
            List<String> older = membersWithout.apply(format);
            if (!older.isEmpty()) {
                throw new CatalogConflict(feature + " cannot be used until the upgrade is complete: upgrade or stop the"
                        + " nodes that run an older version (" + String.join(", ", older) + ")");
            }
        };
        // The second check finds a node that joined, and read the old version, between the first check and the change.
        return CompletableFuture.runAsync(check, Runnable::run)
                .thenCompose(checked -> formats.require(format).thenRun(check));
    }
}
