package io.spg99.lifecycle.metrics;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/** Receives the metrics and usage of databases. No method blocks its caller. */
public interface Meter {

    /** The meter of a database that nobody is charged for. */
    Meter NONE = new Meter() {
        @Override
        public void measured(String databaseId, Sample sample) {}

        @Override
        public void measured(String databaseId, Instant at, Sample sample) {}

        @Override
        public void woke(String databaseId, Map<String, Duration> phases) {}

        @Override
        public void used(String databaseId, double cuSeconds, long sentBytes) {}

        @Override
        public Optional<String> exhausted() {
            return Optional.empty();
        }
    };

    /** Adds a sample to the current step. */
    void measured(String databaseId, Sample sample);

    /** Adds a sample to the step that contains {@code at}. */
    void measured(String databaseId, Instant at, Sample sample);

    /**
     * @param phases the duration of each phase of the wake
     */
    void woke(String databaseId, Map<String, Duration> phases);

    /**
     * @param cuSeconds the time awake, multiplied by the profile's compute units
     * @param sentBytes the bytes sent to clients
     */
    void used(String databaseId, double cuSeconds, long sentBytes);

    /** Returns why no database may wake now, or empty if databases may wake. */
    Optional<String> exhausted();
}
