package io.spg99.testrules;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

class TestEventsTest {

    /** Maven does not run nested classes; the test below does. */
    @TestMethodOrder(MethodOrderer.MethodName.class)
    static class Sample {
        @Test
        void aborts() {
            assumeTrue(false, "no tool");
        }

        @Test
        @Disabled("it is off")
        void disabled() {}

        @Test
        void fails() {
            throw new IllegalStateException("two\n\tlines");
        }

        @Test
        void passes() {}

        @AfterAll
        static void close() {
            fail("no end");
        }
    }

    @Test
    void givenEachWayNotToPass_whenAClassRuns_thenEachHasALineWithItsCause(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("events");
        LauncherFactory.create(LauncherConfig.builder()
                        .enableTestExecutionListenerAutoRegistration(false)
                        .build())
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(selectClass(Sample.class))
                                .build(),
                        new TestEvents(new ReportFile(Optional.of(file))));

        List<String[]> lines = Files.readAllLines(file).stream()
                .map(line -> line.split("\t", -1))
                .toList();
        String postgres = System.getProperty("spg99.test.postgres", "");
        assertEquals(
                List.of(
                        "started " + postgres,
                        "skipped Sample#aborts: org.opentest4j.TestAbortedException: Assumption failed: no tool",
                        "skipped Sample#disabled: it is off",
                        "failed Sample#fails: java.lang.IllegalStateException: two lines",
                        "failed TestEventsTest$Sample: org.opentest4j.AssertionFailedError: no end",
                        "ended " + postgres),
                lines.stream().map(fields -> fields[0] + " " + fields[4]).toList());
        assertEquals(
                List.of(Sample.class.getName()),
                lines.stream().map(fields -> fields[1]).distinct().toList());
    }
}
