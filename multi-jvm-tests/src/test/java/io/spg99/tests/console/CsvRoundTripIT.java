package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.process.Program;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WebJars;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.SharedDev;
import java.io.InputStream;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Console's modules in Node against a real database, which takes far less CPU time than a browser. */
@Slow.Console
@Ci
@ExtendWith(SharedDev.class)
class CsvRoundTripIT {

    private static final Path SOURCES = Path.of("../console/src/main/resources/io/spg99/console");

    private static final String SCRIPT = "round-trip.js";

    @Test
    void givenGeneratedTables_whenExportedAndImported_thenTheyAreEqual(DevProcess dev, @TempDir Path directory)
            throws Exception {
        assumeTrue(Program.find("node").isPresent(), "needs Node to run the Console's JavaScript");
        FileTree.link(SOURCES, directory);
        try (InputStream script = resource("/console/" + SCRIPT).openStream()) {
            Files.copy(script, directory.resolve(SCRIPT));
        }
        Files.writeString(directory.resolve("package.json"), "{\"type\": \"module\"}");
        WebJars.installForNode(directory);
        try (OwnTenant tenant = OwnTenant.create(dev)) {
            ProcessBuilder node = new ProcessBuilder("node", SCRIPT)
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
            assertTrue(output.contains("give the same rows"), output);
        }
    }

    private static URL resource(String name) {
        return Objects.requireNonNull(CsvRoundTripIT.class.getResource(name), name);
    }
}
