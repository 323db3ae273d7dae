package io.spg99.testrules;

import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Appends each test or class that was disabled, or whose assumption failed, to the file that the system property
 * {@code spg99.skipped} names. At the end of the build {@code report-skipped.sh} prints the file, and fails in CI if
 * it has an entry.
 */
public final class SkippedTests implements TestExecutionListener {

    private final ReportFile file;

    /** JUnit finds this class as a service. */
    public SkippedTests() {
        this(ReportFile.namedBy("spg99.skipped"));
    }

    SkippedTests(ReportFile file) {
        this.file = file;
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        append(test, reason);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
            append(test, result.getThrowable().map(Throwable::getMessage).orElse("no reason was given"));
        }
    }

    private void append(TestIdentifier test, String reason) {
        String why = reason.replaceFirst("^Assumption failed: ", "")
                .lines()
                .findFirst()
                .orElse("");
        file.append(TestNames.of(test) + ": " + why);
    }
}
