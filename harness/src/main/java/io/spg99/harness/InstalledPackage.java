package io.spg99.harness;

import io.spg99.base.file.FileTree;
import io.spg99.base.file.Prepared;
import io.spg99.harness.process.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** This build's package for machines that cannot build, unpacked once for all tests. */
public final class InstalledPackage {

    /** The property that names the directory of packages that a build has made. */
    private static final String MADE = "spg99.packages";

    private final Path home;
    private final Path cache;

    private InstalledPackage(Path home, Path cache) {
        this.home = home;
        this.cache = cache;
    }

    /** Returns empty if the build has made no package, for which it needs GNU tar. */
    public static synchronized Optional<InstalledPackage> find() throws IOException {
        Optional<Path> archive = made(".tar.gz");
        Optional<Path> place = Prepared.directory("package");
        if (archive.isEmpty() || place.isEmpty()) {
            return Optional.empty();
        }
        // The packages of other builds have the same version, and files with the same times, so the archive's time
        // tells them apart.
        Path home = place.get()
                .resolve(String.valueOf(Files.getLastModifiedTime(archive.get()).toMillis()));
        if (!Files.exists(home)) {
            FileTree.delete(place.get());
            Path aside = Files.createDirectories(place.get().resolve("new"));
            if (!Program.succeeds(
                    "tar", "-xzf", archive.get().toString(), "--strip-components=1", "-C", aside.toString())) {
                throw new IOException("cannot be unpacked: archive=" + archive.get());
            }
            Files.move(aside, home);
        }
        return Optional.of(new InstalledPackage(home, place.get().resolve("cache")));
    }

    /** Finds a package that this build has made, by the end of its name. */
    public static Optional<Path> made(String ending) throws IOException {
        String directory = System.getProperty(MADE);
        if (directory == null || !Files.isDirectory(Path.of(directory))) {
            return Optional.empty();
        }
        return FileTree.children(Path.of(directory)).stream()
                .filter(file -> file.toString().endsWith(ending))
                .findFirst();
    }

    /** The directory with the launcher. */
    public Path home() {
        return home;
    }

    /**
     * Sets the launcher's variables as a test needs them, whatever the caller's environment is.
     *
     * @param options the options of its JVMs
     */
    public void configure(Map<String, String> environment, List<String> options) {
        environment
                .keySet()
                .removeIf(name -> name.startsWith("SPG99_") || name.startsWith("XDG_") || name.equals("JAVA_HOME"));
        environment.put("SPG99_JAVA_HOME", System.getProperty("java.home"));
        environment.put("SPG99_CACHE", cache.toString());
        environment.put("SPG99_JAVA_OPTS", String.join(" ", options));
        // The training run of a first start takes longer than most tests.
        environment.put("SPG99_TRAINING", "off");
        // The locale also decides the order of the jars.
        environment.put("LC_ALL", "C.UTF-8");
    }
}
