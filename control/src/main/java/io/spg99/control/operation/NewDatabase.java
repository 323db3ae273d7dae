package io.spg99.control.operation;

import io.spg99.control.rule.BranchSource;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.settings.DatabaseSetting;
import java.util.Map;
import java.util.Optional;

/**
 * A request for a database.
 *
 * @param settings the others get their defaults, or the values of the database that is copied
 */
public record NewDatabase(
        DatabaseTarget target,
        Map<DatabaseSetting, String> settings,
        Optional<SafekeeperGroup> group,
        Contents contents,
        boolean start,
        PostgresChoice postgres) {

    public static final String GROUP = "safekeeper_group";

    /** The request names no version and no build. */
    public NewDatabase(
            DatabaseTarget target,
            Map<DatabaseSetting, String> settings,
            Optional<SafekeeperGroup> group,
            Contents contents,
            boolean start) {
        this(target, settings, group, contents, start, PostgresChoice.NONE);
    }

    public sealed interface Contents {}

    /** @param importSource if present, an import will fill the database */
    public record Empty(Optional<String> importSource) implements Contents {}

    public record Branch(BranchSource from) implements Contents {}

    /** A branch of a timeline that no database has. */
    public record Adopted(Copy timeline) implements Contents {}

    /** What SQL asks for. Without a name, the template is {@code template1}. Without an owner, that is the caller. */
    public record Template(Optional<String> name, Optional<String> owner, boolean isTemplate, boolean allowsConnections)
            implements Contents {
        public static final Template PLAIN = new Template(Optional.empty(), Optional.empty(), false, true);
    }

    /** @param isNew false if {@link DatabaseOperations#ensure} has found the database */
    public record Created(DatabaseSpec spec, AppliedChange applied, boolean isNew) {}
}
