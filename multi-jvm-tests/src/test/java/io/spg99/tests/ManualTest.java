package io.spg99.tests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** README and docs/ name nothing that is not there. */
class ManualTest {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)\\)");
    private static final Pattern TEST = Pattern.compile("\\b[A-Z][A-Za-z0-9]*[a-z0-9](?:Test|IT)\\b");
    private static final Pattern RULE = Pattern.compile("\\*\\*(W[0-9]+)\\*\\*");

    private static List<Path> pages() throws IOException {
        List<Path> pages = new ArrayList<>(List.of(ROOT.resolve("README.md"), ROOT.resolve("CONTRIBUTING.md")));
        try (Stream<Path> docs = Files.list(ROOT.resolve("docs"))) {
            docs.filter(page -> page.toString().endsWith(".md")).sorted().forEach(pages::add);
        }
        return pages;
    }

    private static List<String> found(Pattern pattern, Path page) throws IOException {
        return pattern.matcher(Files.readString(page))
                .results()
                .map(result -> result.group(result.groupCount()))
                .toList();
    }

    /** As web pages name headings: small letters, digits and hyphens. */
    private static Set<String> anchors(Path page) throws IOException {
        return Pattern.compile("(?m)^#+ +(.+)$")
                .matcher(Files.readString(page))
                .results()
                .map((MatchResult heading) -> heading.group(1)
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\p{L}\\p{N} _-]", "")
                        .strip()
                        .replace(' ', '-'))
                .collect(Collectors.toSet());
    }

    @Test
    void everyLinkLeadsSomewhere() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path page : pages()) {
            for (String link : found(LINK, page)) {
                if (link.contains("://")) {
                    continue;
                }
                String[] parts = link.split("#", 2);
                Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
                if (!Files.exists(target)
                        || (parts.length > 1 && !anchors(target).contains(parts[1]))) {
                    broken.add(ROOT.relativize(page) + ": " + link);
                }
            }
        }
        assertEquals(List.of(), broken);
    }

    @Test
    void everyTestThatIsNamedExists() throws IOException {
        Set<String> tests;
        try (Stream<Path> sources = Files.find(
                ROOT,
                12,
                (path, attributes) -> path.toString().contains("/src/test/java/") && attributes.isRegularFile())) {
            tests = sources.map(path -> path.getFileName().toString().replace(".java", ""))
                    .collect(Collectors.toSet());
        }
        List<String> missing = new ArrayList<>();
        for (Path page : pages()) {
            found(TEST, page).stream()
                    .filter(name -> !tests.contains(name))
                    .forEach(name -> missing.add(ROOT.relativize(page) + ": " + name));
        }
        assertEquals(List.of(), missing);
    }

    @Test
    void theEightRulesAreExplained() throws IOException {
        Set<String> explained = Set.copyOf(found(RULE, ROOT.resolve("docs").resolve("DURABILITY.md")));
        assertEquals(Set.of("W1", "W2", "W3", "W4", "W5", "W6", "W7", "W8"), explained);
        assertTrue(Files.readString(ROOT.resolve("README.md")).contains("docs/DURABILITY.md"));
    }
}
