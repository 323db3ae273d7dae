package io.spg99.testrules;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClassTimesTest {

    private static final String HEADING = "    wall      CPU";

    @TempDir
    Path root;

    private void writeTimes() throws IOException {
        Files.writeString(Files.createDirectory(root.resolve("target")).resolve("test-times.txt"), """
                31 20 QuickTest one
                9400 3000 OtherTest one
                60000 40000 SlowTest one
                1200 1000 SlowTest one
                1204000 1900000 ClusterIT two
                """);
    }

    @Test
    void givenReportsOfSeveralModules_whenTheBuildEnds_thenEachClassHasItsTimes() throws Exception {
        writeTimes();

        assertEquals(
                List.of(
                        HEADING,
                        "     0 s      0 s  QuickTest",
                        "     9 s      3 s  OtherTest",
                        "    61 s     41 s  SlowTest",
                        "  1204 s   1900 s  ClusterIT",
                        "  1275 s   1944 s  all 4 classes"),
                ReportScript.run("report-times.sh", root.toString()));
    }

    @Test
    void givenABuildThatFailedBeforeItsTests_whenItEnds_thenTheListIsEmpty() throws Exception {
        assertEquals(
                List.of(HEADING, "     0 s      0 s  all 0 classes"),
                ReportScript.run("report-times.sh", root.toString()));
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
}
