package io.spg99.tests.cluster.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.postgres.BuildDirectories;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.InstalledTools;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** {@code spg99 bench summary} prints no figure that it has not measured. */
@Slow.Cluster
class SummaryFailuresIT {

    private static String failureOf(Map<String, String> environment, String rows)
            throws IOException, InterruptedException {
        Process process = BenchProcess.start(List.of("bench", "summary", "--trial", "--rows", rows), environment);
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertEquals(1, process.waitFor(), output);
            return output;
        } finally {
            process.destroy();
        }
    }

    @Test
    void givenOnlyTheBundledBuild_whenItIsRun_thenItMeasuresNothingAndSaysHowToGetAnother() throws Exception {
        String output =
                failureOf(Map.of(BuildDirectories.VARIABLE, "", "SPG99_DEFAULT_POSTGRES_VERSION", "17"), "wake");

        assertTrue(output.contains("run 'spg99 postgres add'"), output);
        assertFalse(output.contains("cold-start"), output);
    }

    @Test
    void givenPlatformsThatCannotStart_whenItIsRun_thenEachRowIsTriedAndSaysSo() throws Exception {
        Path builds = DevProcess.temporaryDirectory();
        try {
            Map<String, String> environment = new HashMap<>(InstalledTools.withBothVersions(builds.resolve("builds")));
            environment.put("SPG99_OBJECT_STORAGE", "none");

            String output = failureOf(environment, "wake,crash");

            assertEquals(
                    2,
                    output.lines()
                            .filter(line -> line.matches("\\| .* \\| \\*\\*not measured:\\*\\* .+ \\| \\|"))
                            .count(),
                    output);
            assertTrue(output.contains("repeat them with --rows wake,crash"), output);
        } finally {
            FileTree.delete(builds);
        }
    }
}
