package io.spg99.operations.health;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Measures the CPU and memory use of the whole machine, since PostgreSQL's processes do most of a node's work. The
 * JVM's own figure for free memory is of no use here, because it counts the kernel's page cache as used.
 */
final class MachineLoad {

    /** The columns of /proc/stat from "user" to "steal". Later ones are already included in these. */
    private static final int COLUMNS = 8;

    private static final int IDLE = 3;
    private static final int IO_WAIT = 4;

    private final Path proc;

    /** The clock ticks since the machine's boot, at the previous call. */
    private long total;

    private long idle;

    MachineLoad(Path proc) {
        this.proc = proc;
    }

    /** Blocks. The CPU load is the average since the previous call. Without /proc, the figures are 0. */
    NodeReport.Load measure() {
        int cpus = Runtime.getRuntime().availableProcessors();
        try {
            List<String> memory = Files.readAllLines(proc.resolve("meminfo"));
            long bytes = bytes(memory, "MemTotal:");
            return new NodeReport.Load(cpus, cpu(), bytes, bytes - bytes(memory, "MemAvailable:"));
        } catch (IOException e) {
            return new NodeReport.Load(cpus, 0, 0, 0);
        }
    }

    private double cpu() throws IOException {
        long[] ticks;
        try (Stream<String> lines = Files.lines(proc.resolve("stat"))) {
            ticks = lines.limit(1)
                    .flatMap(line -> Arrays.stream(line.split(" +", -1)).skip(1).limit(COLUMNS))
                    .mapToLong(Long::parseLong)
                    .toArray();
        }
        long passed = Arrays.stream(ticks).sum() - total;
        long rested = ticks[IDLE] + ticks[IO_WAIT] - idle;
        total += passed;
        idle += rested;
        return passed <= 0 ? 0 : Math.clamp(1 - (double) rested / passed, 0, 1);
    }

    private static long bytes(List<String> meminfo, String field) {
        return meminfo.stream()
                .filter(line -> line.startsWith(field))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) * 1024)
                .sum();
    }
}
