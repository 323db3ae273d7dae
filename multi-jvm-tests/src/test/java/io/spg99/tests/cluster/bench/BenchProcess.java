package io.spg99.tests.cluster.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.JavaProcess;
import io.spg99.harness.Machines;
import io.spg99.harness.client.Browser;
import io.spg99.harness.process.Program;
import io.spg99.tests.support.InstalledTools;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Runs {@code spg99 bench} in a JVM of its own, with the options and the class archive of the tests. */
final class BenchProcess {

    private static final String NUMBER = "-?\\d[\\d,]*(?:\\.\\d+)?";
    private static final Pattern NOT_FINITE = Pattern.compile("\\b(?:NaN|Infinity)\\b");

    private BenchProcess() {}

    static Process start(List<String> arguments) throws IOException {
        return start(arguments, Map.of());
    }

    static Process start(List<String> arguments, Map<String, String> environment) throws IOException {
        // The locale decides how the figures are printed.
        return JavaProcess.start(
                List.of(),
                environment,
                List.of(
                        "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"),
                        "-Duser.language=en",
                        "-Duser.country=US"),
                arguments);
    }

    /** Sets no time limit of its own: the benchmark has one for each wait, and the build has one for a test. */
    static void assertPrintsItsFigures(SmallestForm form) throws IOException, InterruptedException {
        assumeTools(form);
        Path builds = DevProcess.temporaryDirectory();
        try {
            assertPrintsItsFigures(
                    form,
                    start(
                            form.arguments(),
                            form == SmallestForm.UPGRADE || form == SmallestForm.SUMMARY
                                    ? InstalledTools.withBothVersions(builds.resolve("builds"))
                                    : Map.of()));
        } finally {
            FileTree.delete(builds);
        }
    }

    private static void assertPrintsItsFigures(SmallestForm form, Process process)
            throws IOException, InterruptedException {
        StringBuilder printed = new StringBuilder();
        try (BufferedReader lines = process.inputReader()) {
            // Each line is shown at once, so that the log of a test that hangs says where.
            lines.lines().forEach(line -> {
                System.out.println(form + ": " + line);
                printed.append(line).append('\n');
            });
            process.waitFor();
        } finally {
            process.destroy();
        }
        String output = printed.toString();
        assertEquals(0, process.exitValue(), output);
        assertEquals(List.of(), missing(form.lines(), output), output);
        assertFalse(NOT_FINITE.matcher(output).find(), output);
    }

    /** Returns those of the lines of a {@link SmallestForm} that the output lacks. */
    static List<String> missing(List<String> lines, String output) {
        return lines.stream()
                .filter(line -> !pattern(line).matcher(output).find())
                .toList();
    }

    private static Pattern pattern(String line) {
        return Pattern.compile(Pattern.quote(line).replace(" ", "\\E\\s+\\Q").replace("#", "\\E" + NUMBER + "\\Q"));
    }

    private static void assumeTools(SmallestForm form) {
        assumeInstalled("pgbench");
        switch (form) {
            case CONSOLE -> assumeTrue(Browser.isInstalled(), "needs chromium and chromedriver: run .ci/install");
            case GATEWAY -> assumeInstalled("pgbouncer");
            case BRANCH, REMOTE, REMOTE_WRITES, IDLE_NODES -> assumeInstalled("minio");
            case IMPORT -> assumeInstalled("pg_dump");
            case EACH -> assumeInstalled("psql");
            case FAILOVER, SUMMARY -> assumeTrue(Machines.allowed(), "needs root, for network namespaces");
            default -> {}
        }
    }

    private static void assumeInstalled(String program) {
        assumeTrue(Program.find(program).isPresent(), "needs " + program + ": run .ci/install");
    }
}
