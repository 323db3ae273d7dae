package io.spg99.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.io.InputStream;
import java.net.JarURLConnection;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The JavaScript is right as far as can be told without running it. */
@Slow.Console
@Ci
class ConsoleSourcesTest {

    static final Path SOURCES = Path.of("src/main/resources/io/spg99/console").toAbsolutePath();

    private static final String TYPESCRIPT = "typescript@5.9.3";

    private static final String BIOME = "@biomejs/biome@2.6.13";

    private static final String FORMAT_COMMAND = "(cd console && npx --yes " + BIOME + " check --write)";

    private static final String LIBRARIES = "META-INF/resources/webjars/";

    /** Returns the files in all folders whose names match the glob. */
    static List<Path> sources(String glob) throws IOException {
        PathMatcher matcher = SOURCES.getFileSystem().getPathMatcher("glob:" + glob);
        try (Stream<Path> files = Files.walk(SOURCES)) {
            return files.filter(file -> Files.isRegularFile(file) && matcher.matches(file.getFileName()))
                    .sorted()
                    .toList();
        }
    }

    private static Set<String> names(Pattern pattern, String text) {
        Set<String> names = new TreeSet<>();
        Matcher matcher = pattern.matcher(text);
        while (matcher.find()) {
            names.add(matcher.group(1));
        }
        return names;
    }

    @Test
    void everyLanguageHasEveryTextAndEveryTextThatIsUsedExists() throws IOException {
        Pattern firstPageKey = Pattern.compile("(?m)^  (\\w+):\\s");
        Set<String> english = names(firstPageKey, Files.readString(SOURCES.resolve("ui/words-en.js")));
        assertEquals(english, names(firstPageKey, Files.readString(SOURCES.resolve("ui/words-ru.js"))));
        // The formatter moves a long text to the line after its name.
        Pattern key = Pattern.compile("(?m)^    (\\w+):\\s");
        for (Path file : sources("words-???*.js")) {
            String[] languages = Files.readString(file).split("\n  ru: \\{", -1);
            assertEquals(names(key, languages[0]), names(key, languages[1]), file::toString);
            names(key, languages[0]).forEach(name -> assertTrue(english.add(name), name + " is defined twice"));
        }
        assertTrue(english.size() > 100, english::toString);
        for (Path file : sources("*.js")) {
            for (String used : names(Pattern.compile("\\b(?:t|FileProblem)\\('(\\w+)'"), Files.readString(file))) {
                assertTrue(english.contains(used), () -> file.getFileName() + " uses " + used);
            }
        }
    }

    @Test
    void typesAreRight(@TempDir Path directory) throws IOException, InterruptedException {
        assumeTrue(isInstalled("npx"), "needs Node with npx to check the types of the Console's JavaScript");
        Path lit = unpack("lit-html", directory);
        Path uplot = unpack("uplot", directory);
        Files.writeString(directory.resolve("tsconfig.json"), """
                {"compilerOptions": {"allowJs": true, "checkJs": true, "noEmit": true, "strict": true, "skipLibCheck": true,
                  "target": "es2023", "lib": ["es2023", "dom", "dom.iterable"], "types": [],
                  "module": "esnext", "moduleResolution": "bundler",
                  "paths": {"lit-html": ["%1$s/lit-html.d.ts"], "lit-html/*": ["%1$s/*"],
                    "uplot": ["%2$s/dist/uPlot.d.ts"]}},
                 "include": ["%3$s/**/*.js"]}
                """.formatted(lit, uplot, SOURCES));
        Process check = new ProcessBuilder("npx", "--yes", "-p", TYPESCRIPT, "tsc", "-p", directory.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(check.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        int status = check.waitFor();
        assumeTrue(!output.contains("npm error"), () -> "needs npm's registry to fetch TypeScript: " + output);
        assertEquals(0, status, output);
    }

    /** Biome reads {@code biome.jsonc} in the module's directory, which lists the older files that it skips. */
    @Test
    void newFilesAreFormattedAndPassTheLinter() throws IOException, InterruptedException {
        assumeTrue(isInstalled("npx"), "needs Node with npx to check the format of the Console's JavaScript");
        Process check = new ProcessBuilder("npx", "--yes", BIOME, "ci", "--error-on-warnings", "--colors=off")
                .redirectErrorStream(true)
                .start();
        String output = new String(check.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        int status = check.waitFor();
        assumeTrue(!output.contains("npm error"), () -> "needs npm's registry to fetch Biome: " + output);
        assertEquals(0, status, () -> output + "To format the files, run: " + FORMAT_COMMAND);
    }

    /** Another version of Biome may format differently. */
    @Test
    void contributorsFormatWithTheVersionThatChecks() throws IOException {
        assertTrue(
                Files.readString(Path.of("../CONTRIBUTING.md")).contains(FORMAT_COMMAND),
                "CONTRIBUTING.md must give the command " + FORMAT_COMMAND);
    }

    static boolean isInstalled(String program) {
        return Stream.of(System.getenv("PATH").split(":", -1))
                .anyMatch(path -> Files.isExecutable(Path.of(path, program)));
    }

    /** The types of a library. */
    private static Path unpack(String library, Path directory) throws IOException {
        URL inside = Objects.requireNonNull(
                ConsoleSourcesTest.class.getResource("/META-INF/maven/org.webjars.npm/" + library + "/pom.properties"));
        String beginning = LIBRARIES + library + "/";
        Path root = directory;
        try (JarFile files = ((JarURLConnection) inside.openConnection()).getJarFile()) {
            for (JarEntry entry : files.stream()
                    .filter(file -> file.getName().startsWith(beginning)
                            && file.getName().endsWith(".d.ts"))
                    .toList()) {
                String[] versionAndFile =
                        entry.getName().substring(beginning.length()).split("/", 2);
                root = directory.resolve(versionAndFile[0]);
                Path file = root.resolve(versionAndFile[1]);
                Files.createDirectories(file.resolveSibling("."));
                try (InputStream in = files.getInputStream(entry)) {
                    Files.copy(in, file);
                }
            }
        }
        return root;
    }
}
