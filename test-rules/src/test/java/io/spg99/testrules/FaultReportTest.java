package io.spg99.testrules;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** CI's Maven goes on after a fault and ends with status 0, so only {@code report-faults.sh} makes the run fail. */
class FaultReportTest {

    private static final String SUCCESS = "[INFO] BUILD SUCCESS";

    @TempDir
    Path root;

    @Test
    void givenABuildWithoutFaults_thenNothingIsReported() throws Exception {
        writeReport("errors=\"0\" skipped=\"0\" failures=\"0\"");

        assertEquals(List.of(), faults("[ERROR] [pekko://test] A test has logged this.", SUCCESS));
    }

    @ParameterizedTest
    @ValueSource(strings = {"errors=\"1\" skipped=\"0\" failures=\"0\"", "errors=\"0\" skipped=\"0\" failures=\"10\""})
    void givenAReportWithAFailedTest_thenItsClassIsNamed(String counts) throws Exception {
        writeReport(counts);

        assertEquals(List.of("Tests of WakesIT have failed."), faults(SUCCESS));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "[WARNING] /src/Boot.java:[12,8] [NullAway] dereferenced expression name is @Nullable",
                "[WARNING] [path] bad path element",
                "[ERROR] /src/Boot.java:[3,1] cannot find symbol",
                "[ERROR] io.spg99.tests.control.WakesIT.wakes -- Time elapsed: 1 s <<< FAILURE!",
                "[ERROR] There are test failures.",
                "[ERROR] There was a timeout in the fork",
                "[ERROR] Failed to execute goal on project client"
            })
    void givenAFaultInTheLog_thenItIsRepeated(String line) throws Exception {
        assertEquals(List.of(line), faults(SUCCESS, line));
    }

    @Test
    void givenAFailureInsideALibrary_thenTheCallerInOurCodeIsNamed() throws Exception {
        String failure = "[ERROR] io.spg99.tests.control.WakesIT.wakes -- Time elapsed: 1 s <<< ERROR!";
        String library = "\tat org.postgresql.Driver.connect(Driver.java:1)";
        String caller = "\tat io.spg99.tests.control.WakesIT.wakes(WakesIT.java:2)";

        assertEquals(
                List.of(failure, "refused", library, library, caller),
                faults(failure, "refused", library, library, library, caller, SUCCESS, caller));
    }

    @Test
    void givenASkippedTest_thenItIsAFault() throws Exception {
        Files.writeString(
                Files.createDirectory(root.resolve("target")).resolve("skipped-tests.txt"), "ChartIT: no helm\n");

        assertEquals(List.of("This test was skipped: ChartIT: no helm"), faults(SUCCESS));
    }

    @ParameterizedTest
    @ValueSource(strings = {"[INFO] BUILD FAILURE", "Killed", ""})
    void givenALogWithoutSuccess_thenThatIsAFault(String lastLine) throws Exception {
        assertEquals(List.of("Maven did not finish all modules."), faults(lastLine));
    }

    @Test
    void givenAFailedIntegrationTest_thenTheWarningsOfItsTimeArePrinted() throws Exception {
        Files.writeString(
                Files.createDirectory(root.resolve("target")).resolve("test-events.tsv"),
                "failed\tapp.WakesIT\t2030-01-01T10:00:05.5Z\t2030-01-01T10:00:09Z\tWakesIT#wakes: it did not\n");
        Files.writeString(
                Files.createDirectories(root.resolve("multi-jvm-tests/target/nodes/one"))
                        .resolve("db1.log"),
                """
                2030-01-01T10:00:04.999Z WARN  [Boot] before
                2030-01-01T10:00:06.000Z INFO  [Boot] no WARN at all
                2030-01-01T10:00:09.100Z ERROR [Boot] no quorum
                2030-01-01T10:00:10.000Z WARN  [Boot] after
                """);

        assertEquals(
                List.of(
                        "The nodes logged this during WakesIT#wakes:",
                        "2030-01-01T10:00:09.100Z ERROR [Boot] no quorum (one/db1.log)"),
                ReportScript.run("report-node-logs.sh", root.toString()));
    }

    private void writeReport(String counts) throws Exception {
        Files.writeString(
                Files.createDirectories(root.resolve("module/target/failsafe-reports"))
                        .resolve("TEST-io.spg99.tests.control.WakesIT.xml"),
                "<?xml version=\"1.0\"?>\n<testsuite name=\"WakesIT\" tests=\"12\" " + counts + ">\n</testsuite>\n");
    }

    private List<String> faults(String... log) throws Exception {
        return ReportScript.run(
                "report-faults.sh",
                root.toString(),
                Files.write(root.resolve("log"), List.of(log)).toString());
    }
}
