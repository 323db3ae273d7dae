package io.spg99.benchmarks.measure;

import io.spg99.harness.DevProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/** Measures the CPU time of processes, in nanoseconds. */
public final class ProcessorTime {

    /** A tick of {@code /proc/<pid>/stat}: USER_HZ is 100 on every Linux. */
    private static final long TICK_NANOS = 10_000_000;

    /** In {@code /proc/<pid>/stat}, after the name: user and system time, then those of ended children. */
    private static final int UTIME = 11;

    private static final int CUTIME = 13;

    /** In {@code /proc/stat}: user, nice, system, interrupts and soft interrupts. */
    private static final List<Integer> BUSY = List.of(1, 2, 3, 6, 7);

    /** The processes of one kind, which are listed again at each call. */
    @FunctionalInterface
    public interface Group {
        Collection<Long> pids() throws IOException;
    }

    private ProcessorTime() {}

    /** The platform's own process and its PostgreSQL servers. */
    public static Group all(DevProcess dev) {
        return () -> LongStream.concat(
                        LongStream.of(dev.process().pid()),
                        dev.process().descendants().mapToLong(ProcessHandle::pid))
                .boxed()
                .toList();
    }

    /** Returns the group's CPU time, including that of its child processes that have ended. */
    public static long of(Group group) throws IOException {
        long sum = 0;
        for (long pid : group.pids()) {
            sum += own(pid) + ofEndedChildren(pid);
        }
        return sum;
    }

    /** Returns the CPU time of the whole machine, including the kernel's threads, but without this process. */
    public static long ofOtherProcesses() throws IOException {
        String[] total = Files.readAllLines(Path.of("/proc/stat")).getFirst().split(" +", -1);
        long busy =
                BUSY.stream().mapToLong(field -> Long.parseLong(total[field])).sum();
        return busy * TICK_NANOS - own(ProcessHandle.current().pid());
    }

    static long ofEndedChildren(long pid) throws IOException {
        return ticks(pid, CUTIME) * TICK_NANOS;
    }

    @FunctionalInterface
    public interface Reading {
        long nanos() throws IOException;
    }

    /** The share of one core that each uses, over the same time. */
    public static List<Double> cores(int seconds, List<Reading> readings) throws IOException, InterruptedException {
        long[] before = read(readings);
        long begin = System.nanoTime();
        TimeUnit.SECONDS.sleep(seconds);
        long[] after = read(readings);
        double took = (System.nanoTime() - begin) / 1e9;
        return LongStream.range(0, before.length)
                .mapToObj(i -> (after[(int) i] - before[(int) i]) / 1e9 / took)
                .toList();
    }

    private static long[] read(List<Reading> readings) throws IOException {
        long[] nanos = new long[readings.size()];
        for (int i = 0; i < nanos.length; i++) {
            nanos[i] = readings.get(i).nanos();
        }
        return nanos;
    }

    /**
     * The time is exact to the nanosecond for a process with one thread, as in PostgreSQL. Ticks would lose most of a
     * short process's time.
     */
    public static long own(long pid) throws IOException {
        if (ProcessFiles.threads(pid).size() == 1) {
            return ProcessFiles.read(pid, "schedstat")
                    .map(text -> Long.parseLong(text.split(" ", 2)[0]))
                    .orElse(0L);
        }
        return ticks(pid, UTIME) * TICK_NANOS;
    }

    /** Returns the sum of this field and the next one, or zero if the process is gone. */
    private static long ticks(long pid, int field) throws IOException {
        return ProcessFiles.read(pid, "stat")
                .map(text -> text.substring(text.lastIndexOf(')') + 2).split(" ", -1))
                .map(all -> Long.parseLong(all[field]) + Long.parseLong(all[field + 1]))
                .orElse(0L);
    }
}
