package io.spg99.benchmarks.measure;

import io.spg99.harness.DevProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Helps a benchmark to compare this build with the jars of another one. */
public final class BaselineBuild {

    private BaselineBuild() {}

    /** Returns the class path of all jars in a directory; it is empty if there are none. */
    public static String classPath(Path jars) throws IOException {
        try (Stream<Path> files = Files.list(jars.toAbsolutePath())) {
            return files.map(Path::toString)
                    .filter(name -> name.endsWith(".jar"))
                    .sorted()
                    .collect(Collectors.joining(File.pathSeparator));
        }
    }

    public static boolean hasJars(Path directory) {
        try {
            return !classPath(directory).isEmpty();
        } catch (IOException e) {
            return false;
        }
    }

    /** Starts this build under the same conditions as the baseline, if there is one. */
    public static DevProcess startOwn(Path data, Optional<Path> baseline) throws IOException {
        return baseline.isPresent() ? DevProcess.startLikeOtherBuild(data) : DevProcess.start(data);
    }
}
