package io.spg99.tests.control;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.Yaml;

/** The alert rules and the dashboard of the packages. */
final class MonitoringFiles {

    static final Path DIRECTORY = Path.of("..", "monitoring");

    private static final ObjectMapper JSON = new ObjectMapper();

    /** A word with an underscore that is no function and no variable of Grafana. No label in the queries has one. */
    private static final Pattern METRIC = Pattern.compile("(?<![\\w$\"])[a-z0-9]+_\\w++(?!\\()");

    private MonitoringFiles() {}

    static List<JsonNode> alerts() throws IOException {
        Object rules = new Yaml().load(Files.readString(DIRECTORY.resolve("alerts.yml")));
        return JSON.<JsonNode>valueToTree(rules).findParents("alert");
    }

    static List<String> dashboardQueries() throws IOException {
        return JSON.readTree(DIRECTORY.resolve("dashboard.json").toFile()).findValuesAsText("expr");
    }

    /** The names of the series that the rules and the dashboard read. */
    static Set<String> metrics() throws IOException {
        List<String> queries = new ArrayList<>(dashboardQueries());
        alerts().forEach(alert -> queries.add(alert.path("expr").asText()));
        Set<String> names = new TreeSet<>();
        queries.forEach(query -> METRIC.matcher(query).results().forEach(name -> names.add(name.group())));
        return names;
    }
}
