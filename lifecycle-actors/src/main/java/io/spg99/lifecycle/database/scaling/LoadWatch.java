package io.spg99.lifecycle.database.scaling;

import io.spg99.base.time.ClusterClock;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.lifecycle.autoscale.LoadSample;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/** Turns the cumulative load reports of one writer into samples. It keeps only those that the autoscaler reads. */
final class LoadWatch {

    private record Reported(GenerationEvent.Load load, Instant at) {}

    private static final String OUT_OF_MEMORY = "53200";

    private final Duration kept;
    private final Deque<LoadSample> samples = new ArrayDeque<>();
    private Optional<Reported> last = Optional.empty();

    /** The newest generation in which a statement has run out of memory since the last sample; 0 if there is none. */
    private int outOfMemory;

    LoadWatch(Duration kept) {
        this.kept = kept;
    }

    /** The next sample tells whether these lines report a statement that ran out of memory. */
    void add(GenerationEvent.Logged logged) {
        if (logged.lines().stream().anyMatch(line -> line.code().equals(OUT_OF_MEMORY))) {
            outOfMemory = Math.max(outOfMemory, logged.generation());
        }
    }

    /**
     * An unused writer reports seldom, so its report gives one sample for each second since the previous report.
     *
     * @return the sample that this makes; none is made of the first that a generation reports
     */
    Optional<LoadSample> add(GenerationEvent.Load load, int waiting, Instant now) {
        Optional<LoadSample> made = Optional.empty();
        if (last.filter(before ->
                        before.load().generation() == load.generation() && !ClusterClock.isAhead(before.at(), now))
                .isEmpty()) {
            samples.clear();
        } else {
            Reported before = last.get();
            double elapsed = Duration.between(before.at(), now).toNanos() / 1e9;
            if (elapsed <= 0) {
                return made;
            }
            double used =
                    Math.max(0, wantedCpu(load).minus(wantedCpu(before.load())).toNanos() / 1e9);
            boolean evicts = load.evicted() > before.load().evicted();
            LoadSample sample = new LoadSample(
                    now,
                    used / elapsed,
                    load.memory() / (double) (1 << 20),
                    waiting,
                    evicts ? Math.max(0, load.misses() - before.load().misses()) / elapsed : 0,
                    outOfMemory == load.generation());
            outOfMemory = 0;
            int waited = samples.isEmpty() ? 0 : samples.getLast().waiting();
            for (long ago = Math.min(Math.round(elapsed), kept.toSeconds()) - 1; ago > 0; ago--) {
                samples.addLast(new LoadSample(
                        now.minusSeconds(ago), sample.cpus(), sample.memoryMb(), waited, sample.misses(), false));
            }
            samples.addLast(sample);
            made = Optional.of(sample);
        }
        last = Optional.of(new Reported(load, now));
        while (!samples.isEmpty() && samples.getFirst().at().isBefore(now.minus(kept))) {
            samples.removeFirst();
        }
        return made;
    }

    /** A writer that gives way to others may use less than its size, although it needs a larger one. */
    private static Duration wantedCpu(GenerationEvent.Load load) {
        return load.cpu().plus(load.withheldCpu());
    }

    List<LoadSample> samples() {
        return List.copyOf(samples);
    }
}
