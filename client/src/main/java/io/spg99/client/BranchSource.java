package io.spg99.client;

/** Names the database and the moment that a branch or a reset copies. */
final class BranchSource {

    static final String KEEP_PASSWORDS = "Let the parent's other roles log in with their passwords.";

    private BranchSource() {}

    /** Returns the field {@code from} of a request for a branch or a reset. */
    static Json from(Call call, DatabaseName parent, Moment moment) {
        Json from = Json.object()
                .with("database", parent.database())
                .with("at", moment.value())
                .with("keep_passwords", call.has("--keep-passwords"));
        return PrepareOptions.addTo(from, call);
    }
}
