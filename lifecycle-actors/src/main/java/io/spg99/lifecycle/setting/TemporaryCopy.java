package io.spg99.lifecycle.setting;

import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Retention;
import io.spg99.settings.TemporaryName;

/**
 * Recognizes the branch of an export, a schema diff, a table restore, a rehearsal or an agent's trial. Its deletion is
 * final, because it would otherwise keep its parent's rows after a purge of the parent.
 */
public final class TemporaryCopy {

    private TemporaryCopy() {}

    /** A user who removes the expiry or gives the branch a history makes it an ordinary one. */
    public static boolean is(DatabaseSpec database) {
        Retention retention = database.tunables().retention();
        return retention.expiresAt().isPresent() && retention.history().isZero() && hasNameOfOne(database);
    }

    /** A command names the parent as its user did, which can be by the ID. */
    public static boolean hasNameOfOne(DatabaseSpec database) {
        return database.from()
                .map(Copy::source)
                .filter(parent -> TemporaryName.matches(database.name(), parent.databaseName())
                        || TemporaryName.matches(database.name(), parent.databaseId()))
                .isPresent();
    }
}
