package io.spg99.lifecycle.view;

import java.time.Duration;
import java.util.Optional;

/**
 * What users see of a database's standby.
 *
 * @param state "none", "starting" or "following"
 * @param lag   the age of the oldest commit that it has not replayed; empty unless it follows
 */
public record StandbyView(String state, Optional<String> node, Optional<Duration> lag) {

    public static final String STARTING = "starting";
    public static final String FOLLOWING = "following";
    public static final StandbyView NONE = new StandbyView("none", Optional.empty(), Optional.empty());
}
