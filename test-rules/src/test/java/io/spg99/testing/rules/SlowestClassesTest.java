package io.spg99.testing.rules;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SlowestClassesTest {

    private static final String HEADING = "The slowest test classes, with their wall time and CPU time:";

    @TempDir
    Path root;

    @Test
    void givenReportsOfSeveralModules_whenTheBuildEnds_thenTheSlowestClassesComeFirst() throws Exception {
        Files.writeString(Files.createDirectory(root.resolve("target")).resolve("test-times.txt"), """
                31 20 QuickTest one
                9400 3000 OtherTest one
                60000 40000 SlowTest one
                1200 1000 SlowTest one
                1204000 1900000 ClusterIT two
                """);

        assertEquals(
                List.of(
                        HEADING,
                        "  1204 s   1900 s  ClusterIT (two)",
                        "    61 s     41 s  SlowTest (one)",
                        "     9 s      3 s  OtherTest (one)",
                        "  1275 s   1944 s  all 4 classes"),
                report(3));
    }

    @Test
    void givenABuildThatFailedBeforeItsTests_whenItEnds_thenTheListIsEmpty() throws Exception {
        assertEquals(List.of(HEADING), report(3));
    }

    @Test
    void givenTwoClassesThatOverlap_whenTheyFinish_thenTheyShareTheCpuTimeOfTheOverlap() throws IOException {
        Path file = root.resolve("times");
        Iterator<Integer> readings = List.of(100, 300, 700, 750).iterator();
        ClassTimes times = new ClassTimes(new ReportFile(Optional.of(file)), () -> Duration.ofMillis(readings.next()));

        times.started("First");
        times.started("Second");
        times.finished("First");
        times.finished("Second");

        assertEquals(
                List.of("400 First test-rules", "250 Second test-rules"),
                Files.readAllLines(file).stream()
                        .map(line -> line.split(" ", 2)[1])
                        .toList());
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
