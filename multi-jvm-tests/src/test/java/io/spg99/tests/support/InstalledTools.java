package io.spg99.tests.support;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.BuildDirectories;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The libraries that {@code .ci/install} provides. Its programs are on the tests' PATH. */
public final class InstalledTools {

    private InstalledTools() {}

    /** Returns a directory of the installation, which may not exist. */
    public static Path directory(String name) {
        return Path.of(System.getProperty("spg99.tools"), name);
    }

    /** Adds conda-forge's 17 and 18 to a new directory of builds, and returns the variable that names it. */
    public static Map<String, String> withBothVersions(Path builds) throws IOException {
        FileTree.makeOpen(builds);
        for (String name : List.of("pgvector", "postgres-18")) {
            assumeTrue(Files.isDirectory(directory(name)), name + " is not installed: run .ci/install");
            // As root the servers run as another user, which cannot enter root's home.
            FileTree.link(directory(name), builds.resolve(name));
        }
        return Map.of(BuildDirectories.VARIABLE, builds.toString());
    }

    /** The directory of jars that {@code -Dspg99.other.build=DIR} names. */
    public static Optional<Path> otherBuild() {
        return Optional.ofNullable(System.getProperty("spg99.other.build")).map(Path::of);
    }

    /** Returns the class path of {@link #otherBuild}, or else of the previous release. Skips the test without either. */
    public static String previousRelease() throws IOException {
        Path jars = otherBuild().orElse(directory("releases/previous/lib"));
        assumeTrue(
                otherBuild().isPresent() || Files.isDirectory(jars),
                "the previous release is not built: run .ci/install");
        try (Stream<Path> files = Files.list(jars)) {
            return files.map(Path::toString).sorted().collect(Collectors.joining(File.pathSeparator));
        }
    }
}
