package io.spg99.testing.rules;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Appends each test or class that was disabled, or whose assumption failed, to the file that the system property
 * {@code spg99.skipped} names. At the end of the build {@code report-skipped.sh} prints the file, and fails in CI if
 * it has an entry.
 */
public final class SkippedTests implements TestExecutionListener {

    private final Optional<Path> file;

    /** JUnit finds this class as a service. */
    public SkippedTests() {
        this(Optional.ofNullable(System.getProperty("spg99.skipped")).map(Path::of));
    }

    SkippedTests(Optional<Path> file) {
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
        if (file.isEmpty()) {
            return;
        }
        String why = reason.replaceFirst("^Assumption failed: ", "")
                .lines()
                .findFirst()
                .orElse("");
        try {
            Files.createDirectories(file.get().toAbsolutePath().getParent());
            // Several JVMs append to the file, so a line is one write.
            Files.writeString(
                    file.get(), name(test) + ": " + why + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String name(TestIdentifier test) {
        return test.getSource().orElse(null) instanceof MethodSource method
                ? method.getJavaClass().getSimpleName() + "#" + method.getMethodName()
                : test.getDisplayName();
    }
}
