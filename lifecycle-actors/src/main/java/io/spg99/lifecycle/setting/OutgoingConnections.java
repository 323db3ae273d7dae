package io.spg99.lifecycle.setting;

import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.HistoryView;
import io.spg99.settings.DatabaseSetting;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The setting {@code outgoing_connections}. It is off in a copy, whose foreign tables would change the original's data.
 *
 * <p>A branch of a release before 0.7.0 has no stored value. It counts as off if the branch expires or is prepared. So
 * whatever can change the expiry stores the value first.
 */
public final class OutgoingConnections {

    private static final DatabaseSetting SETTING = DatabaseSetting.OUTGOING_CONNECTIONS;

    /** This stored value means off, like any but "true", and says that no user has chosen that. */
    private static final String OFF_BY_RESET = "reset";

    /** A plain CREATE DATABASE copies this one, and nobody takes the result for a copy. */
    private static final String PLAIN_TEMPLATE = "template1";

    private OutgoingConnections() {}

    static boolean isCopy(DatabaseView view) {
        return isCopyOf(view.history().parent());
    }

    private static boolean isCopy(DatabaseSpec spec) {
        return isCopyOf(spec.from().map(from -> from.source().databaseName()));
    }

    private static boolean isCopyOf(Optional<String> parent) {
        return parent.filter(name -> !name.equals(PLAIN_TEMPLATE)).isPresent();
    }

    /**
     * Removes the value that a plain new database has inherited. No user has chosen it, so a reset must still turn the
     * connections off.
     */
    public static DatabaseSpec withoutUnchosenValue(DatabaseSpec created) {
        return !isCopy(created) && created.from().isPresent() && areAllowed(created)
                ? created.with(store(created.tunables(), Optional.empty()))
                : created;
    }

    public static boolean areAllowed(DatabaseSpec spec) {
        boolean expires = spec.tunables().retention().expiresAt().isPresent();
        return stored(spec.tunables().more())
                .orElse(!isCopy(spec) || (!expires && spec.preparation().isEmpty()));
    }

    public static boolean areAllowed(DatabaseView view) {
        HistoryView history = view.history();
        return stored(view.more())
                .orElse(!isCopy(view)
                        || (history.expiresAt().isEmpty() && history.prepared().isEmpty()));
    }

    public static boolean areOffByReset(DatabaseSpec spec) {
        return OFF_BY_RESET.equals(spec.tunables().more().get(SETTING.field()));
    }

    /**
     * Returns the settings for a new timeline. Until a user sets the value, a database that is no branch has connections
     * with its own data, and none with the data of another database.
     */
    public static Tunables forData(DatabaseSpec spec, boolean ofAnotherDatabase) {
        Tunables tunables = spec.tunables();
        if (isCopy(spec) || (stored(tunables.more()).isPresent() && !areOffByReset(spec))) {
            return tunables;
        }
        return store(tunables, ofAnotherDatabase ? Optional.of(OFF_BY_RESET) : Optional.empty());
    }

    /** Stores the value even if it is the default. */
    public static Tunables with(Tunables tunables, boolean allowed) {
        return store(tunables, Optional.of(String.valueOf(allowed)));
    }

    private static Tunables store(Tunables tunables, Optional<String> value) {
        Map<String, String> more = new HashMap<>(tunables.more());
        value.ifPresentOrElse(text -> more.put(SETTING.field(), text), () -> more.remove(SETTING.field()));
        return tunables.with(tunables.idleTimeout(), tunables.poolMode(), more);
    }

    private static Optional<Boolean> stored(Map<String, String> more) {
        return Optional.ofNullable(more.get(SETTING.field())).map(Boolean::parseBoolean);
    }
}
