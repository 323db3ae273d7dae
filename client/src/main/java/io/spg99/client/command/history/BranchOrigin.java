package io.spg99.client.command.history;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.io.Json;
import io.spg99.client.option.MomentArgument;
import io.spg99.client.option.PrepareOptions;

/** Names the database and the moment that a branch or a reset copies. */
public final class BranchOrigin {

    static final String KEEP_PASSWORDS = "Let the parent's other roles log in with their passwords.";

    private BranchOrigin() {}

    /** Returns the field {@code from} of a request for a branch or a reset. */
    public static Json from(Call call, DatabaseName parent, MomentArgument moment) {
        Json from = Json.object()
                .with("database", parent.database())
                .with("at", moment.value())
                .with("keep_passwords", call.has("--keep-passwords"));
        return PrepareOptions.addTo(from, call);
    }
}
