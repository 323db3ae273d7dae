package io.spg99.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.testrules.Ci;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WebJars;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the tests in {@code src/test/js}, of the modules that need no browser. */
@Slow.Console
@Ci
class ModulesTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "contact.test.js",
                "cursor-list.test.js",
                "dates.test.js",
                "history.test.js",
                "import.test.js",
                "kept.test.js",
                "loader.test.js",
                "misfits.test.js",
                "operations.test.js",
                "plans.test.js",
                "settings.test.js",
                "values.test.js"
            })
    void passesInNode(String test, @TempDir Path directory) throws Exception {
        assumeTrue(ConsoleSourcesTest.isInstalled("node"), "needs Node to run the Console's JavaScript");
        for (Path file : ConsoleSourcesTest.sources("*.js")) {
            Path copy = directory.resolve(ConsoleSourcesTest.SOURCES.relativize(file));
            Files.createDirectories(copy.resolveSibling("."));
            Files.copy(file, copy);
        }
        Files.copy(Path.of("src/test/js", test), directory.resolve(test));
        Files.copy(Path.of("src/test/js/import-dialog.js"), directory.resolve("import-dialog.js"));
        WebJars.installForNode(directory);
        Files.writeString(directory.resolve("package.json"), "{\"type\": \"module\"}");
        ProcessBuilder node = new ProcessBuilder(List.of("node", test))
                .directory(directory.toFile())
                .redirectErrorStream(true);
        node.environment().put("SEED", String.valueOf(Seed.get()));
        node.environment()
                .put("SAMPLES", Path.of("src/test/resources").toAbsolutePath().toString());
        Process run = node.start();
        String output = new String(run.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, run.waitFor(), output);
    }
}
