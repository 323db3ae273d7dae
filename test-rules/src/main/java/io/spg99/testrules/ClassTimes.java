package io.spg99.testrules;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Appends the wall time and the CPU time of each test class, in milliseconds, to the file that the system property
 * {@code spg99.times} names. {@code report-times.sh} prints that file. The CPU time includes child processes. Classes
 * that run at the same time in one JVM get equal parts of it.
 */
public final class ClassTimes implements TestExecutionListener {

    private record Running(long beginNanos, Duration cpu) {}

    private final ReportFile file;
    private final Supplier<Duration> cpuTime;
    private final Map<String, Running> running = new HashMap<>();
    private Duration counted = Duration.ZERO;

    /** JUnit finds this class as a service. */
    public ClassTimes() {
        this(ReportFile.namedBy("spg99.times"), TestProcesses::cpuTime);
    }

    ClassTimes(ReportFile file, Supplier<Duration> cpuTime) {
        this.file = file;
        this.cpuTime = cpuTime;
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        topLevelClass(test).ifPresent(this::started);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        topLevelClass(test).ifPresent(this::finished);
    }

    synchronized void started(String name) {
        distributeCpuTime();
        running.put(name, new Running(System.nanoTime(), Duration.ZERO));
    }

    synchronized void finished(String name) {
        distributeCpuTime();
        Running times = running.remove(name);
        if (times != null) {
            Duration wall = Duration.ofNanos(System.nanoTime() - times.beginNanos());
            Path module = Path.of("").toAbsolutePath().getFileName();
            file.append(wall.toMillis() + " " + times.cpu().toMillis() + " " + name + " " + module);
        }
    }

    private void distributeCpuTime() {
        Duration now = cpuTime.get();
        // The total falls when a killed process leaves children behind.
        Duration used = now.compareTo(counted) > 0 ? now.minus(counted) : Duration.ZERO;
        counted = now;
        running.replaceAll(
                (name, times) -> new Running(times.beginNanos(), times.cpu().plus(used.dividedBy(running.size()))));
    }

    private static Optional<String> topLevelClass(TestIdentifier test) {
        return test.getSource().orElse(null) instanceof ClassSource source
                        && !source.getJavaClass().isMemberClass()
                ? Optional.of(source.getJavaClass().getSimpleName())
                : Optional.empty();
    }
}
