package io.spg99.control.operation;

import com.typesafe.config.Config;
import io.spg99.catalog.database.DeletedRows;
import io.spg99.catalog.tenant.MaintenanceDatabases;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.rule.Refused;
import io.spg99.settings.ByteLimit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The operator's limit for the storage of one tenant's deleted databases. Past it, the tenant gets no new database.
 * An early purge instead would let a leaked key destroy a deleted database, by filling and deleting others.
 */
public record KeptLimit(Optional<Long> bytes) {

    public static final String SETTING = "spg99.lifecycle.max-kept-bytes";

    public static KeptLimit from(Config config) {
        String text = config.getString(SETTING).strip();
        return new KeptLimit(ByteLimit.SIZE.json(ByteLimit.SIZE
                .parse(text)
                .orElseThrow(() -> new IllegalArgumentException(
                        SETTING + " must be " + ByteLimit.SIZE.rule() + ": actual=" + text))));
    }

    /** The maintenance databases are exempt, as they are from the plan. */
    CompletionStage<Void> requireRoom(DeletedRows deletedRows, Tenant tenant, String name) {
        return whyNoRoom(deletedRows, tenant).thenAccept(reason -> {
            if (reason.isPresent() && !MaintenanceDatabases.NAMES.contains(name)) {
                throw Refused.limitExceeded(reason.get());
            }
        });
    }

    CompletionStage<Optional<String>> whyNoRoom(DeletedRows deletedRows, Tenant tenant) {
        if (bytes.isEmpty()) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        return deletedRows
                .keptBytes(tenant.id())
                .thenApply(kept -> bytes.filter(limit -> kept > limit)
                        .map(limit -> ("the tenant's deleted databases take %d MB, and the limit is %s: wait until some"
                                        + " are purged, as 'spg99 db list --deleted' shows, or ask the operator to purge them")
                                .formatted(Math.ceilDiv(kept, 1_000_000), ByteLimit.SIZE.format(limit))));
    }
}
