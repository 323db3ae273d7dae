package io.spg99.lifecycle.operation;

import io.spg99.lifecycle.model.Profile;
import io.spg99.settings.DatabaseSetting;
import io.spg99.storage.postgres.PostgresMajor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A request to change a database that exists. */
public sealed interface Change {

    String BUILD = "postgres_build";
    String MAX_PAUSE = "max_pause";
    String DROP_SLOTS = "drop_slots";

    Target target();

    /**
     * @param tags if present, the change applies only while the database has one of these {@linkplain SettingsTag tags}
     * @param version if present, the database must have it already
     */
    record Settings(
            Target target,
            Map<DatabaseSetting, String> values,
            Optional<Build> build,
            Optional<List<String>> tags,
            Optional<PostgresMajor> version)
            implements Change {}

    /** @param alone whether the request names nothing else */
    record Build(String name, boolean alone, Optional<Duration> maxPause, boolean dropsSlots) {}

    record Scale(Target target, Profile profile) implements Change {}

    record Start(Target target) implements Change {}

    record Stop(Target target) implements Change {}

    record Restart(Target target) implements Change {}

    record SleepIfUnused(Target target) implements Change {}

    /** The options of {@code ALTER DATABASE}. An empty one stays as it is. */
    record Flags(
            Target target,
            Optional<Boolean> isTemplate,
            Optional<Boolean> allowsConnections,
            Optional<Integer> connectionLimit)
            implements Change {}

    /**
     * A statement that must run in the database itself.
     *
     * @param grantees the roles of the caller's database to which it gives rights
     */
    record Statement(Target target, String sql, List<String> grantees) implements Change {}

    /** Fails as the statement would, and changes nothing. */
    record Trial(Statement statement) implements Change {
        @Override
        public Target target() {
            return statement.target();
        }
    }

    record Disconnect(Target target) implements Change {}
}
