package io.spg99.testrules;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** This JVM and the processes that it has started. */
final class TestProcesses {

    private static final long MILLIS_PER_TICK = 10;

    private TestProcesses() {}

    static List<ProcessHandle> processes() {
        ProcessHandle self = ProcessHandle.current();
        return Stream.concat(Stream.of(self), self.descendants()).toList();
    }

    /** Includes the processes that have ended, but not those that have outlived their parent. */
    static Duration cpuTime() {
        return Duration.ofMillis(MILLIS_PER_TICK
                * processes().stream().mapToLong(TestProcesses::ticks).sum());
    }

    private static long ticks(ProcessHandle process) {
        try {
            String stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"), StandardCharsets.ISO_8859_1);
            String[] afterName = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            // These are utime, stime, cutime and cstime in proc(5).
            return Arrays.stream(afterName, 11, 15).mapToLong(Long::parseLong).sum();
        } catch (IOException ended) {
            return 0;
        }
    }
}
