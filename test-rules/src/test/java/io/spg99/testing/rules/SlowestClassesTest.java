package io.spg99.testing.rules;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SlowestClassesTest {

    private static final String HEADING = "The slowest test classes:";

    @TempDir
    Path root;

    @Test
    void givenReportsOfSeveralModules_whenTheBuildEnds_thenTheSlowestClassesComeFirst() throws Exception {
        write("one/target/surefire-reports", "QuickTest", "0.031 s");
        write("one/target/surefire-reports", "FailedTest", "9.400 s <<< FAILURE!");
        write("one/target/surefire-reports", "SlowTest", "61.20 s");
        write("two/target/failsafe-reports", "ClusterIT", "1,204 s");

        assertEquals(
                List.of(HEADING, "  1204 s  ClusterIT (two)", "    61 s  SlowTest (one)", "     9 s  FailedTest (one)"),
                report(3));
    }

    @Test
    void givenABuildThatFailedBeforeItsTests_whenItEnds_thenTheListIsEmpty() throws Exception {
        assertEquals(List.of(HEADING), report(3));
    }

    private void write(String directory, String name, String time) throws IOException {
        Files.writeString(
                Files.createDirectories(root.resolve(directory)).resolve("io.spg99." + name + ".txt"),
                "Test set: io.spg99.%s\nTests run: 2, Failures: 0, Errors: 0, Skipped: 0, Time elapsed: %s -- in io.spg99.%s\n"
                        .formatted(name, time, name));
    }

    private List<String> report(int classes) throws Exception {
        Process script = new ProcessBuilder("sh", "report-slowest.sh", root.toString(), String.valueOf(classes))
                .redirectErrorStream(true)
                .start();
        String output = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, script.waitFor(), output);
        return output.lines().toList();
    }
}
