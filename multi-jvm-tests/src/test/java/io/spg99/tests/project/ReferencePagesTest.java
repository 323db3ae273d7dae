package io.spg99.tests.project;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The tables of metrics and error codes have exactly the names that the code has, each with a meaning. The names are
 * read from the sources, because many of them appear in a running platform only after a failure.
 */
class ReferencePagesTest {

    private static final Path ROOT = Path.of("..");
    private static final String METRICS = "docs/reference/metrics.md";
    private static final String ERRORS = "docs/reference/error-codes.md";

    /** The modules that answer SQL clients. Safekeepers also send SQLSTATEs, but only to the platform itself. */
    private static final List<String> FACING_CLIENTS =
            List.of("pgwire", "gateway-actors", "control", "catalog", "lifecycle-actors");

    /** Codes of PostgreSQL that the platform only recognizes, and a number of seconds that looks like a code. */
    private static final Set<String> NOT_SENT = Set.of("23505", "42P05", "57P02", "86400");

    private static Stream<MatchResult> matches(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results();
    }

    private static List<String> found(String regex, String text) {
        return matches(regex, text).map(match -> match.group(1)).toList();
    }

    private static String read(String file) throws IOException {
        return Files.readString(ROOT.resolve(file));
    }

    private static List<String> sources(List<String> modules, String language) throws IOException {
        List<String> texts = new ArrayList<>();
        for (String module : modules) {
            Path directory = ROOT.resolve(module).resolve("src/main").resolve(language);
            if (Files.isDirectory(directory)) {
                try (Stream<Path> files = Files.walk(directory)) {
                    for (Path file : files.filter(Files::isRegularFile).toList()) {
                        texts.add(Files.readString(file));
                    }
                }
            }
        }
        return texts;
    }

    private static List<String> productModules() throws IOException {
        return found("<module>(.*?)</module>", read("pom.xml")).stream()
                .filter(module -> !module.equals("benchmarks") && !module.startsWith("test-"))
                .toList();
    }

    /** @param name a regular expression for the names of one kind, which stand in the first column */
    private static void assertListed(String page, String name, Set<String> inCode) throws IOException {
        assertFalse(inCode.isEmpty(), "this test no longer finds the names in the sources");
        // A row counts only if its last column, the meaning, is not empty.
        Set<String> listed = new TreeSet<>(found("(?m)^\\| `(" + name + ")` .*[^|\\s] \\|$", read(page)));
        Set<String> missing = new TreeSet<>(inCode);
        missing.removeAll(listed);
        listed.removeAll(inCode);
        assertTrue(
                missing.isEmpty() && listed.isEmpty(),
                "%s is out of date: add a row with a meaning for %s, and remove the rows of %s"
                        .formatted(page, missing, listed));
    }

    @Test
    void everyMetricIsListed() throws IOException {
        Set<String> metrics = new TreeSet<>();
        for (String source : sources(productModules(), "java")) {
            if (source.contains("import io.micrometer.")) {
                metrics.addAll(metricsIn(source));
                metrics.addAll(found("HistogramSnapshot\\.builder\\(\\)\\s*\\.name\\(\"(\\w+)\"", source));
            }
        }
        assertListed(METRICS, "[a-z0-9]+_\\w+", metrics);
    }

    /** Returns the names, as Prometheus shows them, of the meters that one class registers. */
    private static List<String> metricsIn(String source) {
        String inlined = source;
        for (MatchResult constant :
                matches("String ([A-Z_]+) = (\"[a-z0-9.]+\");", source).toList()) {
            inlined = inlined.replaceAll("\\b" + constant.group(1) + "\\b", constant.group(2));
        }
        // A class may have a helper that puts a prefix before short names.
        String prefix = String.join("", found("\"(spg99\\.[a-z.]+\\.)\" \\+", source));
        return matches("(?i)(counter|gauge|timer|summary)(?:\\.builder)?\\([^\"();]*\"([a-z0-9.]*[a-z0-9])\"", inlined)
                .map(meter -> {
                    String name = meter.group(2).startsWith(prefix) ? meter.group(2) : prefix + meter.group(2);
                    String suffix = switch (meter.group(1).toLowerCase(Locale.ROOT)) {
                        case "counter" -> "_total";
                        case "timer" -> "_seconds";
                        default -> "";
                    };
                    return name.replace('.', '_') + suffix;
                })
                .toList();
    }

    @Test
    void everyHttpErrorIsListed() throws IOException {
        String source = read("control/src/main/java/io/spg99/control/http/ApiError.java");
        assertListed(ERRORS, "[A-Z][a-z]\\w+", new TreeSet<>(found("\"([A-Z][a-z]\\w+)\"", source)));
    }

    @Test
    void everySqlStateIsListed() throws IOException {
        String code = "(?:[0-9][0-9A-Z]|XX|P0|F0|HV)[0-9A-Z]{3}";
        Set<String> states = new TreeSet<>();
        sources(FACING_CLIENTS, "java").forEach(source -> states.addAll(found("\"(" + code + ")\"", source)));
        states.removeAll(NOT_SENT);
        // The libraries in PostgreSQL raise errors by macro, and the header has each macro's code in a comment.
        String header = read("postgres/src/main/c/spg99_postgres.h");
        for (String source : sources(productModules(), "c")) {
            for (String macro : found("\\b(?:errcode|fail)\\((ERRCODE_\\w+)", source)) {
                states.add(found(macro + " +\\d+ +/\\* (\\w{5})", header).stream()
                        .findFirst()
                        .orElse(macro));
            }
        }
        assertListed(ERRORS, code, states);
    }

    @Test
    void everyExitCodeIsListed() throws IOException {
        String source = read("client/src/main/java/io/spg99/client/io/Failure.java");
        Set<String> codes = new TreeSet<>(found("static final int \\w+ = (\\d+);", source));
        codes.add("0");
        assertListed(ERRORS, "\\d{1,3}", codes);
    }
}
