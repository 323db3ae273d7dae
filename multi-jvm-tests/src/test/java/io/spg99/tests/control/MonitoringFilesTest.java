package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.process.Program;
import io.spg99.postgres.Programs;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.project.ManualTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

/** Prometheus accepts the files in {@code monitoring/}, each alert fires and clears, and the manual explains it. */
@Slow.Control
@Ci
class MonitoringFilesTest {

    private static final Path RULE_TESTS = Path.of("src/test/resources/monitoring/alerts-test.yml");
    private static final String RUNBOOK = "operations/alerts.md";

    /** Fails with promtool's output unless it succeeds. */
    private static String promtool(String... arguments) throws IOException {
        Optional<Path> program = Program.find("promtool");
        assumeTrue(program.isPresent(), "promtool is not installed");
        List<String> command = new ArrayList<>(List.of(program.get().toString()));
        command.addAll(List.of(arguments));
        return Programs.run(command, Map.of(), "", WaitLimits.HANG);
    }

    private static String absolute(Path file) {
        return file.toAbsolutePath().toString();
    }

    @Test
    void theExampleConfigurationAndItsRulesAreValid() throws IOException {
        String said = promtool("check", "config", absolute(MonitoringFiles.DIRECTORY.resolve("prometheus.yml")));
        assertTrue(said.contains(MonitoringFiles.alerts().size() + " rules found"), said);
    }

    @Test
    void everyAlertFiresAndClears() throws IOException {
        String tests = Files.readString(RULE_TESTS);
        for (JsonNode alert : MonitoringFiles.alerts()) {
            String name = alert.path("alert").asText();
            assertTrue(tests.contains("alertname=\"" + name + '"'), name + " has no test");
        }
        promtool("test", "rules", absolute(RULE_TESTS));
    }

    @Test
    void everyAlertIsDescribedAndLinksToItsHeading() throws IOException {
        Set<String> headings = ManualTest.anchors(Path.of("..", "docs", RUNBOOK));
        for (JsonNode alert : MonitoringFiles.alerts()) {
            String name = alert.path("alert").asText().toLowerCase(Locale.ROOT);
            JsonNode annotations = alert.path("annotations");
            assertFalse(annotations.path("summary").asText().isEmpty(), name);
            assertFalse(annotations.path("description").asText().isEmpty(), name);
            assertEquals(RUNBOOK + "#" + name, annotations.path("runbook_url").asText());
            assertTrue(headings.remove(name), name + " has no heading");
        }
        assertEquals(
                List.of(),
                headings.stream().filter(heading -> heading.startsWith("spg99")).toList());
    }

    @Test
    void everyQueryOfTheDashboardIsValid(@TempDir Path directory) throws IOException {
        List<Map<String, String>> rules = new ArrayList<>();
        for (String query : MonitoringFiles.dashboardQueries()) {
            rules.add(Map.of("record", "query" + rules.size(), "expr", query.replace("$__rate_interval", "1m")));
        }
        assertFalse(rules.isEmpty());
        Path file = Files.writeString(
                directory.resolve("queries.yml"),
                new Yaml().dump(Map.of("groups", List.of(Map.of("name", "dashboard", "rules", rules)))));
        String said = promtool("check", "rules", absolute(file));
        assertTrue(said.contains(rules.size() + " rules found"), said);
    }
}
