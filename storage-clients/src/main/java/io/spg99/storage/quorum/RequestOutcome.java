package io.spg99.storage.quorum;

import org.jspecify.annotations.Nullable;

/** What one acceptor has answered to the owner's request that is in progress. Each request begins with a new one. */
final class RequestOutcome {

    /** The acceptor has answered Create or Delete. */
    private boolean answered;

    /** This is the acceptor's last error, which becomes part of the reason if the request fails. */
    private @Nullable String trouble;

    /** A message to the acceptor or from it was too large. */
    private boolean tooLarge;

    void onAnswered() {
        answered = true;
    }

    /** The answer of a store that was replaced does not count for its successor. */
    void forgetAnswer() {
        answered = false;
    }

    void onTooLarge() {
        tooLarge = true;
    }

    void setTrouble(String error) {
        trouble = error;
    }

    boolean hasAnswered() {
        return answered;
    }

    @Nullable
    String trouble() {
        return trouble;
    }

    boolean wasTooLarge() {
        return tooLarge;
    }
}
