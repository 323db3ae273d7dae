package io.spg99.tests;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The libraries that {@code .ci/install} provides. Its programs are on the tests' PATH. */
public final class InstalledTools {

    private InstalledTools() {}

    /** Returns a directory of the installation, which may not exist. */
    static Path directory(String name) {
        return Path.of(System.getProperty("spg99.tools"), name);
    }

    /**
     * Returns the class path of the previous release, or of the build whose jars {@code -Dspg99.other.build=DIR}
     * names. Skips the test if there is neither.
     */
    public static String previousRelease() throws IOException {
        String named = System.getProperty("spg99.other.build");
        Path jars = named == null ? directory("previous-release/lib") : Path.of(named);
        assumeTrue(named != null || Files.isDirectory(jars), "the previous release is not built: run .ci/install");
        try (Stream<Path> files = Files.list(jars)) {
            return files.map(Path::toString).sorted().collect(Collectors.joining(File.pathSeparator));
        }
    }
}
