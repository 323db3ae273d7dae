package io.spg99.lifecycle.database.writer;

import io.spg99.compute.generation.GenerationEvent;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** The stage that the start of a generation has reached in {@link Boot}. It is not persisted. */
sealed interface BootAttempt {

    /** Nothing is being started. */
    record None() implements BootAttempt {}

    /**
     * The quorum was asked for its promise.
     *
     * @param recovering the generation's start position is chosen, and the compute is recovering up to it
     * @param early      the events that the compute has sent meanwhile
     */
    record Preparing(int generation, boolean recovering, List<GenerationEvent> early) implements BootAttempt {
        public Preparing {
            early = List.copyOf(early);
        }

        Preparing with(GenerationEvent event) {
            List<GenerationEvent> all = new ArrayList<>(early);
            all.add(event);
            return new Preparing(generation, recovering, all);
        }
    }

    /** The quorum could not be reached. The same generation is prepared again after a while. */
    record AwaitingQuorum(int generation) implements BootAttempt {}

    /**
     * The compute is starting. Its promises hold, so the WAL that it recovers is in the quorum and is the newest.
     *
     * @param since when its promises were confirmed
     * @param open  the pools know the writer, and clients may use it
     */
    record Starting(
            int generation,
            Instant since,
            Optional<WriterAddress> accepting,
            boolean following,
            OptionalInt configured,
            boolean open)
            implements BootAttempt {

        Starting accepts(WriterAddress writer) {
            return new Starting(generation, since, Optional.of(writer), following, configured, open);
        }

        Starting follows() {
            return new Starting(generation, since, accepting, true, configured, open);
        }

        Starting configured(int version) {
            return new Starting(generation, since, accepting, following, OptionalInt.of(version), open);
        }

        Starting opens() {
            return new Starting(generation, since, accepting, following, configured, true);
        }
    }

    /** The compute is being killed, for {@code reason}. */
    record Killing(int generation, String reason) implements BootAttempt {}

    /** An attempt has failed, and the next one is not due yet. */
    record BackingOff() implements BootAttempt {}
}
