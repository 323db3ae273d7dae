package io.spg99.testrules;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.reporting.ReportEntry;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Ends this JVM and its child processes when a test hangs, and first prints the test's name and the threads of all
 * these JVMs. JUnit's own timeout only interrupts a thread, which does not end a read from a socket.
 *
 * <p>A test, a class or an engine hangs if nothing in it has started or finished for the number of seconds in the system
 * property {@code spg99.hang.seconds}. That also covers fixtures that hang while they start or close.
 */
public final class HangDetector implements TestExecutionListener {

    private static final int DUMP_LIMIT_SECONDS = 15;

    private final Optional<Duration> limit =
            Optional.ofNullable(Long.getLong("spg99.hang.seconds")).map(Duration::ofSeconds);
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("hang-detector").factory());
    private final Map<TestIdentifier, Future<?>> deadlines = new HashMap<>();
    private Optional<TestPlan> plan = Optional.empty();

    /** JUnit finds this class as a service. */
    public HangDetector() {
        timer.setRemoveOnCancelPolicy(true);
    }

    @Override
    public synchronized void testPlanExecutionStarted(TestPlan started) {
        plan = Optional.of(started);
    }

    @Override
    public synchronized void executionStarted(TestIdentifier test) {
        restartDeadlines(test);
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        cancelDeadline(test);
        parent(test).ifPresent(this::restartDeadlines);
    }

    /** A test with several long steps reports the end of each. */
    @Override
    public synchronized void reportingEntryPublished(TestIdentifier test, ReportEntry entry) {
        restartDeadlines(test);
    }

    /** The deadline of a test comes before those of its parents, so the report names the test itself. */
    private void restartDeadlines(TestIdentifier test) {
        cancelDeadline(test);
        limit.ifPresent(time ->
                deadlines.put(test, timer.schedule(() -> end(test, time), time.toSeconds(), TimeUnit.SECONDS)));
        parent(test).ifPresent(this::restartDeadlines);
    }

    private void cancelDeadline(TestIdentifier test) {
        Future<?> deadline = deadlines.remove(test);
        if (deadline != null) {
            deadline.cancel(false);
        }
    }

    private Optional<TestIdentifier> parent(TestIdentifier test) {
        return plan.flatMap(all -> all.getParent(test));
    }

    /** It holds the lock, so that a test cannot pass after its child processes were killed. */
    private synchronized void end(TestIdentifier test, Duration limit) {
        List<ProcessHandle> processes = TestProcesses.processes();
        try {
            processes.forEach(process -> System.err.println(describe(process)));
            // This line comes last, because a CI log may keep only its end.
            System.err.printf(
                    "%s has made no progress for %d s. The processes and their threads are listed above.%n",
                    TestNames.of(test), limit.toSeconds());
            System.err.flush();
        } finally {
            processes.stream().skip(1).forEach(ProcessHandle::destroyForcibly);
            // Maven's shutdown hook sends the last output. Another hook may hang.
            Thread.ofPlatform().start(() -> System.exit(1));
            try {
                TimeUnit.SECONDS.sleep(DUMP_LIMIT_SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            Runtime.getRuntime().halt(1);
        }
    }

    private static String describe(ProcessHandle process) {
        String program = process.info().command().orElse("");
        String line = "Process " + process.pid() + ": " + program;
        try {
            return program.endsWith("/java") ? line + "\n" + threads(process) : line;
        } catch (IOException | InterruptedException e) {
            return line + " gave no thread dump: " + e;
        }
    }

    private static String threads(ProcessHandle jvm) throws IOException, InterruptedException {
        Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
        Path output = Files.createTempFile("threads", null);
        try {
            Process dump = new ProcessBuilder(jcmd.toString(), String.valueOf(jvm.pid()), "Thread.print")
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            // A JVM that the test has frozen never answers.
            dump.waitFor(DUMP_LIMIT_SECONDS, TimeUnit.SECONDS);
            dump.destroyForcibly();
            return Files.readString(output);
        } finally {
            Files.delete(output);
        }
    }
}
