package io.spg99.control.operation;

import io.spg99.control.rule.DatabaseTarget;
import io.spg99.lifecycle.model.Profile;
import io.spg99.postgres.PostgresMajor;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Labels;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A request to change a database that exists. */
public sealed interface ChangeRequest {

    String BUILD = "postgres_build";
    String MAX_PAUSE = "max_pause";
    String DROP_SLOTS = "drop_slots";

    DatabaseTarget target();

    /**
     * @param tags if present, the change applies only while the database has one of these {@linkplain SettingsTag tags}
     * @param required the change applies only while the database has these labels
     * @param version if present, the database must have it already
     */
    record Settings(
            DatabaseTarget target,
            Map<DatabaseSetting, String> values,
            Optional<Build> build,
            Optional<List<String>> tags,
            Labels required,
            Optional<PostgresMajor> version)
            implements ChangeRequest {}

    /** @param alone whether the request names nothing else */
    record Build(String name, boolean alone, Optional<Duration> maxPause, boolean dropsSlots) {}

    record Scale(DatabaseTarget target, Profile profile) implements ChangeRequest {}

    record Start(DatabaseTarget target) implements ChangeRequest {}

    record Stop(DatabaseTarget target) implements ChangeRequest {}

    record Restart(DatabaseTarget target) implements ChangeRequest {}

    record SleepIfUnused(DatabaseTarget target) implements ChangeRequest {}

    /** The options of {@code ALTER DATABASE}. An empty one stays as it is. */
    record Flags(
            DatabaseTarget target,
            Optional<Boolean> isTemplate,
            Optional<Boolean> allowsConnections,
            Optional<Integer> connectionLimit)
            implements ChangeRequest {}

    /**
     * A statement that must run in the database itself.
     *
     * @param grantees the roles of the caller's database to which it gives rights
     */
    record Statement(DatabaseTarget target, String sql, List<String> grantees) implements ChangeRequest {}

    /** Fails as the statement would, and changes nothing. */
    record Trial(Statement statement) implements ChangeRequest {
        @Override
        public DatabaseTarget target() {
            return statement.target();
        }
    }

    record Disconnect(DatabaseTarget target) implements ChangeRequest {}
}
