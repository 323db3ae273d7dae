package io.spg99.benchmarks.measure;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.DoubleAccumulator;
import java.util.stream.Stream;

/** Samples the memory of a group of processes until it is closed, and keeps the largest value. */
public final class PeakMemory implements AutoCloseable {

    /** Shorter intervals would take CPU time from what is measured. */
    private static final long INTERVAL_MILLIS = 500;

    private interface Sample {
        double megabytes() throws IOException;
    }

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final DoubleAccumulator peak = new DoubleAccumulator(Math::max, 0);

    private PeakMemory(Sample sample) {
        timer.scheduleAtFixedRate(() -> take(sample), 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** The RSS of a process and all its descendants, added up. */
    public static PeakMemory ofCommand(ProcessHandle process) {
        return new PeakMemory(
                () -> ProcessMemory.residentMegabytes(pids(Stream.concat(Stream.of(process), process.descendants()))));
    }

    /** The RSS of one process. */
    public static PeakMemory ofProcess(ProcessHandle process) {
        return new PeakMemory(() -> ProcessMemory.residentMegabytes(List.of(process.pid())));
    }

    /** The PSS of a process's descendants. RSS would count PostgreSQL's shared memory once for each backend. */
    public static PeakMemory ofServers(ProcessHandle parent) {
        return new PeakMemory(() -> ProcessMemory.megabytes(pids(parent.descendants())));
    }

    private static List<Long> pids(Stream<ProcessHandle> processes) {
        return processes.map(ProcessHandle::pid).toList();
    }

    private void take(Sample sample) {
        try {
            peak.accumulate(sample.megabytes());
        } catch (IOException e) {
            // A process ended while it was read. The next sample counts.
        }
    }

    public double megabytes() {
        return peak.get();
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
