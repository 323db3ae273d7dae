package io.spg99.testrules;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Appends what happens to each top-level test class to the file that the system property {@code spg99.events} names. The
 * scripts in {@code .ci} take their results from it. A line has these fields, with tabs between them:
 *
 * <ol>
 *   <li>{@code started} or {@code ended} for the class, or {@code failed} or {@code skipped} for it or one of its tests.
 *   <li>The qualified name of the class.
 *   <li>The time at which that class or test began.
 *   <li>The time of the event.
 *   <li>The test and the cause, or else the version of PostgreSQL if the build has chosen one.
 * </ol>
 */
public final class TestEvents implements TestExecutionListener {

    private static final int CAUSE_LENGTH = 300;

    private final ReportFile file;
    private final String postgres = System.getProperty("spg99.test.postgres", "");
    private final Map<TestIdentifier, Instant> running = new HashMap<>();
    private Optional<TestPlan> plan = Optional.empty();

    /** JUnit finds this class as a service. */
    public TestEvents() {
        this(ReportFile.namedBy("spg99.events"));
    }

    TestEvents(ReportFile file) {
        this.file = file;
    }

    @Override
    public synchronized void testPlanExecutionStarted(TestPlan started) {
        plan = Optional.of(started);
    }

    @Override
    public synchronized void executionStarted(TestIdentifier test) {
        running.put(test, Instant.now());
        if (isOutermostClass(test)) {
            append("started", test, postgres);
        }
    }

    @Override
    public synchronized void executionSkipped(TestIdentifier test, String reason) {
        append("skipped", test, TestNames.of(test) + ": " + reason);
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() != TestExecutionResult.Status.SUCCESSFUL) {
            append(
                    result.getStatus() == TestExecutionResult.Status.FAILED ? "failed" : "skipped",
                    test,
                    TestNames.of(test) + ": "
                            + result.getThrowable().map(Throwable::toString).orElse(""));
        }
        if (isOutermostClass(test)) {
            append("ended", test, postgres);
        }
        running.remove(test);
    }

    private void append(String event, TestIdentifier test, String detail) {
        Instant now = Instant.now();
        // The cut must not split a character, and the file is UTF-8.
        String oneLine = detail.replaceAll("[\\s\\p{C}]+", " ")
                .codePoints()
                .limit(CAUSE_LENGTH)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
        outermostClass(test)
                .ifPresent(name -> file.append(String.join(
                        "\t", event, name, running.getOrDefault(test, now).toString(), now.toString(), oneLine)));
    }

    private boolean isOutermostClass(TestIdentifier test) {
        return className(test).isPresent()
                && parent(test).flatMap(this::outermostClass).isEmpty();
    }

    private Optional<String> outermostClass(TestIdentifier test) {
        return parent(test).flatMap(this::outermostClass).or(() -> className(test));
    }

    private Optional<TestIdentifier> parent(TestIdentifier test) {
        return plan.flatMap(all -> all.getParent(test));
    }

    private static Optional<String> className(TestIdentifier test) {
        return test.getSource().orElse(null) instanceof ClassSource source
                ? Optional.of(source.getClassName())
                : Optional.empty();
    }
}
