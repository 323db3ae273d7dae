package io.spg99.benchmarks.measure;

import io.spg99.harness.DevProcess;
import io.spg99.postgres.Programs;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Measures the heap that a platform's JVM needs. */
public final class LiveHeap {

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Pattern HEAP = Pattern.compile("Total\\s+\\d+\\s+(\\d+)");

    private LiveHeap() {}

    /** Returns what is left after a full garbage collection. */
    public static double megabytes(DevProcess dev) throws IOException {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        String histogram = Programs.run(
                List.of(jcmd, Long.toString(dev.process().pid()), "GC.class_histogram"), Map.of(), "", LIMIT);
        Matcher total = HEAP.matcher(histogram);
        if (!total.find()) {
            throw new IOException("jcmd printed no total of the heap");
        }
        return Long.parseLong(total.group(1)) / (double) (1 << 20);
    }
}
