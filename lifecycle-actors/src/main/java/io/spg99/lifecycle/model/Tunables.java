package io.spg99.lifecycle.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.gateway.login.PoolMode;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.LibraryNames;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The settings of a database, as its journal stores them.
 *
 * @param idleTimeout time without activity after which the writer is stopped; zero for never
 * @param poolMode the default for clients that choose no mode
 * @param minProfileChosen a user has set {@code minProfile}; otherwise it is a default that follows the size
 * @param maxProfileChosen the same for {@code maxProfile}
 * @param more the settings without a field of their own; read one with {@code DatabaseSetting.valueIn}
 */
public record Tunables(
        Duration idleTimeout,
        boolean autoscale,
        Profile minProfile,
        Profile maxProfile,
        PoolMode poolMode,
        Boolean minProfileChosen,
        Boolean maxProfileChosen,
        Retention retention,
        Readers readers,
        Limits limits,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, String> more) {

    public Tunables {
        // Earlier releases stored no pool mode.
        poolMode = Objects.requireNonNullElse(poolMode, PoolMode.TRANSACTION);
        // Earlier releases did not store who set the limits. Their defaults were always equal.
        minProfileChosen = Objects.requireNonNullElse(minProfileChosen, minProfile != maxProfile);
        maxProfileChosen = Objects.requireNonNullElse(maxProfileChosen, minProfile != maxProfile);
        retention = Objects.requireNonNullElse(retention, Retention.DEFAULT);
        readers = Objects.requireNonNullElse(readers, Readers.NONE);
        limits = Objects.requireNonNullElse(limits, Limits.NONE);
        more = Map.copyOf(Objects.requireNonNullElse(more, Map.of()));
    }

    public Tunables with(Retention changed) {
        return with(idleTimeout, poolMode, changed, readers, limits, more);
    }

    public Tunables with(Readers changed) {
        return with(idleTimeout, poolMode, retention, changed, limits, more);
    }

    public Tunables with(Limits changed) {
        return with(idleTimeout, poolMode, retention, readers, changed, more);
    }

    public Tunables with(Duration newIdleTimeout, PoolMode newPoolMode, Map<String, String> newMore) {
        return with(newIdleTimeout, newPoolMode, retention, readers, limits, newMore);
    }

    private Tunables with(
            Duration newIdleTimeout,
            PoolMode newPoolMode,
            Retention newRetention,
            Readers newReaders,
            Limits newLimits,
            Map<String, String> newMore) {
        return new Tunables(
                newIdleTimeout,
                autoscale,
                minProfile,
                maxProfile,
                newPoolMode,
                minProfileChosen,
                maxProfileChosen,
                newRetention,
                newReaders,
                newLimits,
                newMore);
    }

    /** The limits count as chosen if they differ from each other. */
    public Tunables(
            Duration idleTimeout, boolean autoscale, Profile minProfile, Profile maxProfile, PoolMode poolMode) {
        this(
                idleTimeout,
                autoscale,
                minProfile,
                maxProfile,
                poolMode,
                minProfile != maxProfile,
                minProfile != maxProfile,
                Retention.DEFAULT,
                Readers.NONE,
                Limits.NONE,
                Map.of());
    }

    /** Returns the names in the setting {@code preload_libraries}. */
    public List<String> libraries() {
        return LibraryNames.names(DatabaseSetting.PRELOAD_LIBRARIES.valueIn(more));
    }
}
