package io.spg99.tests.faults.support;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import org.awaitility.Awaitility;

/** A cgroup that limits a process, and the processes that it starts later, to a part of one CPU. */
public final class CpuQuota implements AutoCloseable {

    private static final Path GROUPS = Path.of("/sys/fs/cgroup/cpu");
    private static final int PERIOD_MICROS = 100_000;

    /** After the name, {@code /proc/PID/stat} has four CPU times from this field on, in hundredths of a second. */
    private static final int FIRST_TIME_FIELD = 11;

    private final Path group;

    public CpuQuota() throws IOException {
        assumeTrue(Files.isWritable(GROUPS.resolve("tasks")), "needs root and the CPU controller of cgroup v1");
        group = Files.createDirectory(
                GROUPS.resolve("spg99-quota-" + ProcessHandle.current().pid()));
    }

    public void limit(long pid, int percent) throws IOException {
        Files.writeString(group.resolve("cpu.cfs_period_us"), String.valueOf(PERIOD_MICROS));
        Files.writeString(group.resolve("cpu.cfs_quota_us"), String.valueOf(PERIOD_MICROS * percent / 100));
        Files.writeString(group.resolve("cgroup.procs"), String.valueOf(pid));
    }

    /** Returns the CPU time of a process and of its children that have ended. */
    public static Duration usedBy(long pid) throws IOException {
        String stat = Files.readString(Path.of("/proc", String.valueOf(pid), "stat"));
        long ticks = Arrays.stream(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1))
                .skip(FIRST_TIME_FIELD)
                .limit(4)
                .mapToLong(Long::parseLong)
                .sum();
        return Duration.ofMillis(10 * ticks);
    }

    /** Waits until its processes have ended. */
    @Override
    public void close() throws IOException {
        Files.writeString(group.resolve("cpu.cfs_quota_us"), "-1");
        Awaitility.await("the cgroup is empty").ignoreExceptions().until(() -> Files.deleteIfExists(group));
    }
}
