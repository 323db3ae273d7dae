package io.spg99.control.http;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * Tells a long request that its connection has ended, so that it can stop. The requests of a connection are handled one
 * after the other.
 */
public final class ClientGone {

    private static final AttributeKey<ClientGone> KEY = AttributeKey.create("client-gone", ClientGone.class);

    private boolean isGone;

    /** Each request gets a new future, so that a long connection does not keep the waiters of earlier requests. */
    private CompletableFuture<Void> gone = new CompletableFuture<>();

    synchronized HttpRequest begin(HttpRequest request) {
        if (!isGone) {
            gone = new CompletableFuture<>();
        }
        return request.addAttribute(KEY, this);
    }

    void tell() {
        CompletableFuture<Void> waiting;
        synchronized (this) {
            isGone = true;
            waiting = gone;
        }
        waiting.complete(null);
    }

    private synchronized CompletionStage<Void> gone() {
        return gone.minimalCompletionStage();
    }

    /** Completes when the client of {@code request} has gone. */
    public static CompletionStage<Void> of(HttpRequest request) {
        return request.getAttribute(KEY).map(ClientGone::gone).orElseGet(CompletableFuture::new);
    }
}
