package io.spg99.lifecycle.database.history;

import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.storage.history.Preparation;
import java.util.Optional;

/** Decides how a reset is prepared. The actor does this, so that no caller can leave the branch's scripts out. */
final class PreparedResets {

    private PreparedResets() {}

    /** Adds the parts of the branch's preparation that the request does not replace. */
    static Copy complete(DatabaseSpec database, Copy asked) {
        if (isOwnHistory(database, asked) || database.preparation().isEmpty()) {
            return asked;
        }
        Preparation stored = database.preparation().get();
        return asked.with(Optional.of(
                asked.preparation().map(named -> named.orElse(stored)).orElse(stored)));
    }

    private static boolean isOwnHistory(DatabaseSpec database, Copy asked) {
        return asked.source().databaseId().equals(database.databaseId());
    }
}
