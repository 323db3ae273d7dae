package io.spg99.tests.project;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.control.openid.ProviderSettings;
import io.spg99.server.settings.SettingsFile;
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

/** Every link, test, command, option and setting that the manual names exists. */
public class ManualTest {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)\\)");
    private static final Pattern TEST = Pattern.compile("\\b[A-Z][A-Za-z0-9]*[a-z0-9](?:Test|IT)\\b");
    private static final Pattern RULE = Pattern.compile("\\*\\*(W[0-9]+)\\*\\*");

    private static final String RULES = "docs/internals/wal-protocol.md";

    private static final Pattern CODE = Pattern.compile("(?s)```\\w*\n(.*?)```|`([^`]+)`");

    /** The words after spg99 where a shell would run it. "spg99 is ..." is the program's output. */
    private static final Pattern COMMAND =
            Pattern.compile("(?m)(?:\\./|(?:^|[|(;&]|\\bsudo(?: -u \\w+)?| --) *)spg99 +(?!is |\\{)([^\n#|<>;&)]+)");

    /** With fewer than three parts, such a name is a file or a view. */
    private static final Pattern FULL_SETTING = Pattern.compile("(?<![\\w./-])spg99(?:\\.[a-z][\\w-]*){2,}");

    /** A setting without "spg99.", if its first part is a section of the settings. */
    private static final Pattern SHORT_SETTING = Pattern.compile("`([a-z-]+(?:\\.[\\w-]+)+)(?: =[^`]*)?`");

    /** The last part of a setting, as far as its ending tells it from other names. */
    private static final Pattern LAST_PART =
            Pattern.compile("`([a-z][a-z-]*-(?:timeout|limit|deadline|after|interval|delay|size|connections))`");

    /** Files, hosts and the catalog's tables, whose names begin like a setting. */
    private static final Pattern NO_SETTING =
            Pattern.compile(".*\\.(?:conf|js|json|yaml|md|key|crt|log|internal)|catalog\\..*");

    private static final Pattern SETTINGS_FILE = Pattern.compile("(?m)\\A(?:#.*\n)*spg99[\\w.-]* *[{=]");

    private static List<Path> pages() throws IOException {
        List<Path> pages = new ArrayList<>(List.of(
                ROOT.resolve("README.md"),
                ROOT.resolve("CHANGELOG.md"),
                ROOT.resolve("CONTRIBUTING.md"),
                ROOT.resolve("SECURITY.md")));
        try (Stream<Path> docs = Files.walk(ROOT.resolve("docs"))) {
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
    public static Set<String> anchors(Path page) throws IOException {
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

    /** A reader's shell goes on after a command that has failed. */
    @Test
    void noExampleDeletesADatabaseAfterAFailedExport() throws IOException {
        Pattern unguarded = Pattern.compile("spg99 db export (\\S+)[^&\n]*\n.*spg99 db delete \\1\\b");
        for (Path page : pages()) {
            assertEquals(List.of(), found(unguarded, page), page::toString);
        }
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

    /** The code blocks and code spans of a page, with each command on one line. */
    private static List<String> code(Path page) throws IOException {
        return CODE.matcher(Files.readString(page))
                .results()
                .map(code -> code.group(1) == null
                        ? code.group(2).replace('\n', ' ')
                        : code.group(1).replace("\\\n", " "))
                .toList();
    }

    @Test
    void everyCommandAndOptionThatIsShownExists() throws Exception {
        KnownCommands known = KnownCommands.load(ROOT);
        List<String> wrong = new ArrayList<>();
        for (Path page : pages()) {
            for (String code : code(page)) {
                // Quoted text is an argument, whatever it looks like.
                COMMAND.matcher(code.replaceAll("'[^'\n]*'|\"[^\"\n$]*\"", "TEXT"))
                        .results()
                        .map(command -> command.group(1).strip())
                        .forEach(command -> known.unknownWord(List.of(command.split(" +")))
                                .ifPresent(word -> wrong.add(
                                        "%s: %s in spg99 %s".formatted(ROOT.relativize(page), word, command))));
            }
        }
        assertEquals(List.of(), wrong);
    }

    private static boolean isJavaPackage(String name) {
        return ManualTest.class.getResource("/io/spg99/" + name.replace('.', '/')) != null;
    }

    @Test
    void everySettingThatIsNamedExists() throws IOException {
        Config defaults = SettingsFile.withDefaults(ConfigFactory.empty());
        Set<String> sections = defaults.getObject("spg99").keySet();
        Set<String> lastParts = defaults.entrySet().stream()
                .map(setting -> setting.getKey().substring(setting.getKey().lastIndexOf('.') + 1))
                .collect(Collectors.toSet());
        List<String> missing = new ArrayList<>();
        for (Path page : pages()) {
            List<String> paths = new ArrayList<>(found(FULL_SETTING, page));
            found(SHORT_SETTING, page).stream()
                    .filter(name -> sections.contains(name.substring(0, name.indexOf('.'))))
                    .filter(name -> !NO_SETTING.matcher(name).matches() && !isJavaPackage(name))
                    .forEach(name -> paths.add("spg99." + name));
            code(page).stream()
                    .filter(code ->
                            code.contains("\n") && SETTINGS_FILE.matcher(code).find())
                    .flatMap(file -> ConfigFactory.parseString(file).entrySet().stream())
                    .forEach(setting -> paths.add(setting.getKey()));
            // The operator names the providers, so the defaults have none. The next test checks these examples.
            paths.removeIf(path -> path.startsWith(ProviderSettings.PATH + "."));
            Stream.concat(
                            paths.stream().filter(path -> !defaults.hasPath(path)),
                            found(LAST_PART, page).stream().filter(name -> !lastParts.contains(name)))
                    .forEach(name -> missing.add(ROOT.relativize(page) + ": " + name));
        }
        assertEquals(List.of(), missing);
    }

    @Test
    void everyProviderThatIsShownIsValid() throws IOException {
        List<ProviderSettings> shown = new ArrayList<>();
        for (Path page : pages()) {
            code(page).stream()
                    .filter(code -> code.startsWith(ProviderSettings.PATH) && code.contains("{"))
                    .map(code ->
                            ConfigFactory.parseString("HOME = /home\n" + code).resolve())
                    .forEach(file -> shown.addAll(ProviderSettings.all(file)));
        }
        assertTrue(shown.size() >= 4, shown::toString);
    }

    @Test
    void theReadmeIsShort_andLeavesTheIndexToTheManual() throws IOException {
        Path readme = ROOT.resolve("README.md");
        List<String> links = found(LINK, readme).stream()
                .filter(link -> link.startsWith("docs/"))
                .toList();

        assertTrue(links.size() <= 10, links::toString);
        assertTrue(Files.readAllLines(readme).size() <= 110, "the README must fit on three screens");
    }

    @Test
    void theEightRulesAreExplained() throws IOException {
        Set<String> explained = Set.copyOf(found(RULE, ROOT.resolve(RULES)));
        assertEquals(Set.of("W1", "W2", "W3", "W4", "W5", "W6", "W7", "W8"), explained);
        assertTrue(Files.readString(ROOT.resolve("README.md")).contains(RULES));
    }
}
