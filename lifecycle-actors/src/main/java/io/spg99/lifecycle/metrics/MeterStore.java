package io.spg99.lifecycle.metrics;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Port: where measurements and usage are kept. */
public interface MeterStore {

    /** @param at beginning of the step */
    record Measured(String databaseId, Instant at, Sample sample) {}

    /**
     * @param phases the duration of each phase of the wake
     */
    record Woken(String databaseId, Instant at, Map<String, Duration> phases) {
        public Woken {
            phases = Map.copyOf(phases);
        }
    }

    /**
     * The usage in the hour that begins at {@code hour}.
     *
     * @param cuSeconds the time awake, multiplied by the profile's compute units
     * @param sentBytes the bytes sent to clients
     */
    record Used(String databaseId, Instant hour, double cuSeconds, long sentBytes) {}

    /**
     * @param writer identifies the sender, and is never reused
     * @param number larger than that of any earlier batch of this writer
     */
    record Batch(String writer, long number, List<Measured> measured, List<Woken> woken, List<Used> used) {
        public Batch {
            measured = List.copyOf(measured);
            woken = List.copyOf(woken);
            used = List.copyOf(used);
        }

        boolean isEmpty() {
            return measured.isEmpty() && woken.isEmpty() && used.isEmpty();
        }

        Batch withoutMeasurements() {
            return new Batch(writer, number, List.of(), List.of(), used);
        }
    }

    /** Writes a batch atomically. Writing the same batch again has no effect. */
    CompletionStage<Done> write(Batch batch);

    /** Returns why no database may wake, as of the last check, or empty if databases may wake. Clients see the text. */
    Optional<String> exhausted();
}
