package io.spg99.gateway.cancel;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Delivers cancel requests and signals to their session, at this Gateway or at another one. Any thread may call it.
 *
 * @param keys finds the sessions of this Gateway
 */
public record CancelRouter(CancelKeys keys, Peers cluster) {

    /** The other Gateways of the cluster. */
    public interface Peers {
        /** Returns false if no session has this key. */
        CompletionStage<Boolean> cancel(int processId, int secret);

        CompletionStage<SignalRelay.Outcome> signal(SignalRelay.Signal signal);
    }

    /** Cancels the statement of a session of this Gateway. Returns false if none has this key. */
    public CompletionStage<Boolean> cancelHere(int processId, int secret) {
        return keys.find(processId, secret)
                .<CompletionStage<Boolean>>map(session -> session.cancel().thenApply(done -> true))
                .orElseGet(() -> CompletableFuture.completedFuture(false));
    }

    /** Cancels the session's statement, at whichever Gateway has the session. */
    public CompletionStage<Boolean> cancel(int processId, int secret) {
        boolean here = processId < 0 || keys.find(processId, secret).isPresent();
        return here ? cancelHere(processId, secret) : cluster.cancel(processId, secret);
    }

    public CompletionStage<SignalRelay.Outcome> signalHere(SignalRelay.Signal signal) {
        return keys.withId(signal.processId())
                .map(session -> session.signal(signal))
                .orElseGet(() -> CompletableFuture.completedFuture(SignalRelay.Outcome.NOT_FOUND));
    }

    /** Delivers the signal at whichever Gateway has the session. */
    public CompletionStage<SignalRelay.Outcome> signal(SignalRelay.Signal signal) {
        return signalHere(signal)
                .thenCompose(here -> here.found() ? CompletableFuture.completedFuture(here) : cluster.signal(signal));
    }
}
