package io.spg99.lifecycle.http;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.ApiKeys;
import io.spg99.lifecycle.catalog.BrowserLogins;
import io.spg99.lifecycle.catalog.BrowserLogins.Session;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Finds the API key with which a browser has logged in. */
record SessionKeys(BrowserLogins browsers, ApiKeys keys) {

    /** Returns empty if the session has ended, or its key is no longer valid. */
    CompletionStage<Optional<ApiKey>> of(Session session) {
        return browsers.stillOpen(Set.of(session))
                .thenCompose(open ->
                        open.isEmpty() ? completedStage(Optional.<ApiKey>empty()) : keys.findValid(session.keyId()));
    }
}
