package io.spg99.console;

import static io.spg99.console.ConsoleSourcesTest.SOURCES;
import static io.spg99.console.ConsoleSourcesTest.sources;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Checks the Console's folders, and the references between its files: imports of any kind, style sheets and images. */
class FoldersTest {

    /** A folder uses only those before it, so there is no cycle. */
    private static final List<String> FOLDERS = List.of(
            "api",
            "ui",
            "activity",
            "data",
            "csv",
            "sql",
            "access",
            "history",
            "monitoring",
            "cluster",
            "databases",
            "tables",
            "jobs",
            "settings",
            "audit",
            "app");

    private static final int MAX_FILES = 40;

    private static final Pattern MODULE = Pattern.compile("'(\\.\\.?/[^']+)'");

    private static final Pattern ADDRESS = Pattern.compile("['\"]/console/(?!lib/)([\\w/-]+\\.\\w+)['\"]");

    /** {@code withStyle} takes a path within the Console. */
    private static final Pattern STYLE = Pattern.compile("'(\\w[\\w/-]*\\.css)'");

    private record Reference(Path from, Path to) {

        @Override
        public String toString() {
            return SOURCES.relativize(from) + " -> " + SOURCES.relativize(to);
        }
    }

    private static List<Reference> references() throws IOException {
        List<Reference> references = new ArrayList<>();
        for (Path file : sources("*.{js,html}")) {
            String source = Files.readString(file);
            Map.of(MODULE, file.resolveSibling("."), ADDRESS, SOURCES, STYLE, SOURCES)
                    .forEach((pattern, base) -> pattern.matcher(source)
                            .results()
                            .map(found -> base.resolve(found.group(1)).normalize())
                            .forEach(target -> references.add(new Reference(file, target))));
        }
        return references;
    }

    private static String folderOf(Path file) {
        return SOURCES.relativize(file.resolveSibling(".").normalize()).toString();
    }

    private static boolean isUpward(Reference reference) {
        int from = FOLDERS.indexOf(folderOf(reference.from()));
        return from >= 0 && FOLDERS.indexOf(folderOf(reference.to())) > from;
    }

    @Test
    void everyReferenceNamesAFileAndEveryFileIsUsed() throws IOException {
        Set<Path> used = new TreeSet<>(List.of(SOURCES.resolve("index.html")));
        for (Reference reference : references()) {
            assertTrue(Files.isRegularFile(reference.to()), reference::toString);
            used.add(reference.to());
        }
        assertEquals(
                List.of(),
                sources("*").stream().filter(file -> !used.contains(file)).toList(),
                "Nothing refers to these files.");
    }

    @Test
    void aFolderUsesOnlyTheFoldersBeforeIt() throws IOException {
        assertEquals(
                List.of(), references().stream().filter(FoldersTest::isUpward).toList());
    }

    @Test
    void everyModuleAndStyleSheetIsInAListedFolderOfLimitedSize() throws IOException {
        Map<String, Long> sizes = sources("*.{js,css}").stream()
                .collect(Collectors.groupingBy(FoldersTest::folderOf, Collectors.counting()));

        assertEquals(new TreeSet<>(FOLDERS), new TreeSet<>(sizes.keySet()));
        sizes.forEach((folder, size) -> assertTrue(size <= MAX_FILES, folder + " has " + size + " files"));
    }
}
