package io.spg99.benchmarks.measure;

import java.io.IOException;
import java.util.Collection;

/** Measures the memory of processes. A shared page counts for each of them in proportion (PSS). */
public final class ProcessMemory {

    private ProcessMemory() {}

    /** A process that has ended meanwhile counts as zero. */
    public static double megabytes(Collection<Long> pids) throws IOException {
        return megabytes(pids, "smaps_rollup", "Pss:");
    }

    /** Counts shared pages in full, and costs far less than {@link #megabytes}. */
    public static double residentMegabytes(Collection<Long> pids) throws IOException {
        return megabytes(pids, "status", "VmRSS:");
    }

    private static double megabytes(Collection<Long> pids, String file, String field) throws IOException {
        long kilobytes = 0;
        for (long pid : pids) {
            kilobytes += ProcessFiles.read(pid, file)
                    .orElse("")
                    .lines()
                    .filter(line -> line.startsWith(field))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                    .sum();
        }
        return kilobytes / 1024.0;
    }
}
