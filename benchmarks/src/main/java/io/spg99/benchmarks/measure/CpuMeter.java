package io.spg99.benchmarks.measure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Samples the CPU time of a process, so that the time of a part of a run can be computed. */
public final class CpuMeter implements AutoCloseable {

    private static final long INTERVAL_MILLIS = 20;

    /** A tick of {@code /proc/<pid>/stat}: USER_HZ is 100 on every Linux. */
    private static final double TICK_MICROS = 10_000;

    private final Path stat;
    private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
    /** The ticks used so far, by the time of the reading in microseconds since 1970. */
    private final NavigableMap<Long, Long> readings = new ConcurrentSkipListMap<>();

    private CpuMeter(long pid) {
        stat = Path.of("/proc/" + pid + "/stat");
    }

    public static CpuMeter of(long pid) {
        CpuMeter meter = new CpuMeter(pid);
        meter.read();
        meter.clock.scheduleAtFixedRate(meter::read, INTERVAL_MILLIS, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        return meter;
    }

    /** Reads the user and the system time. The name before them may contain spaces and parentheses. */
    private void read() {
        try {
            String text = Files.readString(stat);
            String[] fields = text.substring(text.lastIndexOf(')') + 2).split(" ", -1);
            readings.put(
                    ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now()),
                    Long.parseLong(fields[11]) + Long.parseLong(fields[12]));
        } catch (IOException e) {
            throw new IllegalStateException("the process has ended: " + stat, e);
        }
    }

    /**
     * Returns the CPU time per transaction in microseconds. It counts from the first transaction to the last, which
     * leaves the logins out. If there were too few transactions for that, the whole run counts.
     *
     * @param ends the ends of the transactions, in microseconds since 1970, sorted
     */
    public double microsPer(List<Long> ends) {
        NavigableMap<Long, Long> counted = readings.subMap(ends.getFirst(), true, ends.getLast(), true);
        long transactions = counted.isEmpty()
                ? 0
                : ends.stream()
                        .filter(end -> end > counted.firstKey() && end <= counted.lastKey())
                        .count();
        if (transactions > 0) {
            return micros(counted) / transactions;
        }
        read();
        return micros(readings) / ends.size();
    }

    private static double micros(NavigableMap<Long, Long> part) {
        return (part.lastEntry().getValue() - part.firstEntry().getValue()) * TICK_MICROS;
    }

    @Override
    public void close() {
        clock.shutdownNow();
    }
}
