package io.spg99.testrules;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks that a class can be found by its name, and a module by the name of a package. */
class LayoutTest {

    private static final Path ROOT = Path.of("..");

    private static final int MOST_FILES = 40;

    /** The paths of all Java files, from the project's root on. */
    private static final List<Path> SOURCES = new ArrayList<>();

    @BeforeAll
    static void findSources() throws IOException {
        try (Stream<Path> modules = Files.list(ROOT)) {
            for (Path directory : modules.flatMap(
                            module -> Stream.of(module.resolve("src/main/java"), module.resolve("src/test/java")))
                    .filter(Files::isDirectory)
                    .toList()) {
                try (Stream<Path> files = Files.walk(directory)) {
                    files.filter(file -> file.toString().endsWith(".java"))
                            .forEach(file -> SOURCES.add(ROOT.relativize(file)));
                }
            }
        }
        assertTrue(SOURCES.size() > 1000, "the sources were not found");
    }

    /** A test may lie in a package of a lower module, if it needs both that package's internals and its own module. */
    @Test
    void eachModuleHasOneRootPackageOfItsOwnName() {
        assertEquals(
                List.of(),
                product()
                        .filter(file -> !file.subpath(4, file.getNameCount())
                                .startsWith("io/spg99/" + rootPackage(file.getName(0))))
                        .toList());
    }

    private static String rootPackage(Path module) {
        return module.toString().replaceAll("-(actors|clients|config)$|-", "");
    }

    @Test
    void noClassNameIsUsedTwice() {
        assertEquals(
                List.of(),
                moreThan(1, SOURCES.stream().filter(file -> !file.endsWith("package-info.java")), Path::getFileName));
    }

    @Test
    void noPackageOfTheProductHasMoreThanFortyFiles() {
        assertEquals(
                List.of(),
                moreThan(MOST_FILES, product(), file -> file.subpath(0, file.getNameCount() - 1)),
                "split these by feature, where few members cross the cut");
    }

    private static Stream<Path> product() {
        return SOURCES.stream().filter(file -> file.getName(2).endsWith("main"));
    }

    private static List<Path> moreThan(int most, Stream<Path> files, Function<Path, Path> group) {
        return files.collect(groupingBy(group, counting())).entrySet().stream()
                .filter(count -> count.getValue() > most)
                .map(Map.Entry::getKey)
                .toList();
    }
}
