package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.process.Program;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.SharedDev;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs the modules of Explain and Analyze in Node, with the plans of a real database. */
@Slow.Console
@ExtendWith(SharedDev.class)
class PlansIT {

    @Test
    void givenGeneratedQueries_whenAnalyzed_thenTheStepsAddUpAndNothingChangesUnasked(
            DevProcess dev, @TempDir Path directory) throws Exception {
        assumeTrue(Program.find("node").isPresent(), "needs Node to run the Console's JavaScript");
        FileTree.link(Path.of("../console/src/main/resources/io/spg99/console"), directory);
        Files.copy(Path.of("src/test/resources/console/plans.js"), directory.resolve("plans.js"));
        try (OwnTenant tenant = OwnTenant.create(dev)) {
            ProcessBuilder node = new ProcessBuilder("node", "plans.js")
                    .directory(directory.toFile())
                    .redirectErrorStream(true);
            node.environment()
                    .putAll(Map.of(
                            "API", dev.get("api_url"),
                            "KEY", dev.get("api_key"),
                            "DATABASE", tenant.path("app"),
                            "SEED", String.valueOf(Seed.get())));
            Process run = node.start();
            String output = new String(run.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertEquals(0, run.waitFor(), output);
        }
    }
}
