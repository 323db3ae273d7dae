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

    /** @param phases how long each took */
    record Woken(String databaseId, Instant at, Map<String, Duration> phases) {
        public Woken {
            phases = Map.copyOf(phases);
        }
    }

    /**
     * In the hour that begins at {@code hour}.
     *
     * @param cuSeconds time awake, times the profile's compute units
     * @param sentBytes to clients
     */
    record Used(String databaseId, Instant hour, double cuSeconds, long sentBytes) {}

    /**
     * @param writer who writes it; unique for ever
     * @param number larger than that of any other batch of this writer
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

    /** Writes all of it or nothing. One that is written already counts as written. */
    CompletionStage<Done> write(Batch batch);

    /** Why no database may wake now, for the one who wants it; empty if they may. As of the last look. */
    Optional<String> exhausted();
}
