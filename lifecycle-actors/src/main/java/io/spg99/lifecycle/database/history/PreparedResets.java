package io.spg99.lifecycle.database.history;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.storage.history.Preparation;
import io.spg99.storage.wal.Lsn;
import java.util.Optional;

/** Decides how a reset is prepared. The actor does this, so that no caller can leave the branch's scripts out. */
final class PreparedResets {

    private PreparedResets() {}

    /** Returns why the database cannot take the preparation that the request names. */
    static Optional<String> refusal(DatabaseSpec database, Copy asked) {
        if (asked.preparation().isEmpty()) {
            return Optional.empty();
        }
        if (isOwnHistory(database, asked)) {
            return Optional.of("a restore to the database's own history cannot be prepared: create a branch instead");
        }
        // A parent can begin to demand a script when it has branches already. Their keys cannot use the history.
        boolean demanded = database.from().isPresent()
                && asked.preparation().get().demanded().isPresent();
        return database.preparation().isPresent() || demanded
                ? Optional.empty()
                : Optional.of("the database was created without \"prepare\" and \"schema_only\", so its history would"
                        + " still have the unmasked rows: create a new branch instead");
    }

    /** Refuses to bring back rows that the required script has not masked, because a branch key could read them. */
    static Optional<String> unmasks(Existing database, Copy asked) {
        Lsn moment = asked.source().pointLsn().orElse(asked.source().limit());
        return database.timelines()
                .maskedFrom()
                .filter(from -> isOwnHistory(database.spec(), asked) && moment.isBefore(from))
                .map(from ->
                        "that moment is from before the branch was masked with the script that its parent requires:"
                                + " choose a later one, or create a new branch at that moment");
    }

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
