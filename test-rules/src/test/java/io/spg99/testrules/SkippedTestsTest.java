package io.spg99.testrules;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

class SkippedTestsTest {

    @TempDir
    Path directory;

    /** Maven does not run nested classes; the test below does. */
    static class Methods {
        @Test
        void runs() {}

        @Test
        void needsATool() {
            assumeTrue(false, "the tool is not installed\nand more");
        }

        @Test
        @Disabled("it is switched off")
        void disabled() {}
    }

    static class WholeClass {
        @BeforeAll
        static void start() {
            assumeTrue(false, "it needs root");
        }

        @Test
        void runs() {}
    }

    @Test
    void givenEachWayToSkip_whenTestsRun_thenEachSkippedTestIsListedWithItsReason() throws IOException {
        Path file = directory.resolve("target/skipped");
        LauncherFactory.create(LauncherConfig.builder()
                        .enableTestExecutionListenerAutoRegistration(false)
                        .build())
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(selectClass(Methods.class), selectClass(WholeClass.class))
                                .build(),
                        new SkippedTests(new ReportFile(Optional.of(file))));

        assertEquals(
                List.of(
                        "Methods#disabled: it is switched off",
                        "Methods#needsATool: the tool is not installed",
                        "SkippedTestsTest$WholeClass: it needs root"),
                Files.readAllLines(file).stream().sorted().toList());
    }

    @Test
    void givenASkippedTest_whenTheBuildEnds_thenItIsPrintedAndOnlyCiFails() throws Exception {
        Path file = directory.resolve("skipped");
        assertEquals("", report(file, true, 0));

        Files.writeString(file, "SomeTest: it needs root\n");
        assertTrue(report(file, false, 0).contains("SomeTest: it needs root"));
        assertTrue(report(file, true, 1).contains("SomeTest: it needs root"));
    }

    private static String report(Path file, boolean ci, int exitCode) throws Exception {
        Process script = new ProcessBuilder("sh", "report-skipped.sh", file.toString(), String.valueOf(ci)).start();
        String output = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(exitCode, script.waitFor(), output);
        return output;
    }
}
