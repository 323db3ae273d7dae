package io.spg99.control.access;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.ApiKeyRows;
import io.spg99.catalog.access.BrowserLogins;
import io.spg99.catalog.access.BrowserLogins.Session;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Finds the API key with which a browser has logged in. */
public record SessionKeys(BrowserLogins browsers, ApiKeyRows keys) {

    /** Returns empty if the session has ended, or its key is no longer valid. */
    public CompletionStage<Optional<ApiKey>> of(Session session) {
        return browsers.stillOpen(Set.of(session))
                .thenCompose(open ->
                        open.isEmpty() ? completedStage(Optional.<ApiKey>empty()) : keys.findValid(session.keyId()));
    }
}
