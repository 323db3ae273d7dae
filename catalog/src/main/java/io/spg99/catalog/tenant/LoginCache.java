package io.spg99.catalog.tenant;

import io.spg99.catalog.sql.CatalogSql;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * The tables see the Gateways' cache of logins through this interface, and tell it of each write that can change a
 * login.
 */
public interface LoginCache {

    /**
     * Makes every later login see a write of this node.
     *
     * @param failure null if the write has succeeded. Otherwise the last answers still serve while the catalog is away
     */
    void written(@Nullable Throwable failure);

    /** Completes when the Gateways of other nodes no longer use an answer that they have cached before this call. */
    CompletionStage<Done> expiredEverywhere();

    /** Runs a transaction that can change the answer to a login. */
    default <T> CompletionStage<T> transaction(CatalogSql queue, CatalogSql.Work<T> work) {
        return queue.transaction(work).whenComplete((done, failure) -> written(failure));
    }

    /** Does the same for a transaction without a result. */
    default CompletionStage<Done> change(CatalogSql queue, CatalogSql.Change change) {
        return queue.change(change).whenComplete((done, failure) -> written(failure));
    }
}
