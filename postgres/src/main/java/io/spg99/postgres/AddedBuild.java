package io.spg99.postgres;

import io.spg99.base.file.FileTree;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * An installation of PostgreSQL that databases can run on.
 *
 * @param name    such as {@code 17-icu78-lz4}; installations with the same name sort and compress in the same way
 * @param version such as {@code 17.10}
 * @param home    has the programs in {@code bin}
 * @param pgvector the version of that extension, if the build has it
 */
public record AddedBuild(String name, String version, Path home, Set<String> extensions, Optional<String> pgvector) {

    private static final String CONTROL = ".control";

    /**
     * Examines the oldest major version in {@code directory}.
     *
     * @param user runs the servers
     * @throws IOException if the platform cannot use what is in {@code directory}; the message says why
     */
    public static AddedBuild examine(Path directory, OsUser user) throws IOException {
        return of(Installation.find(directory, user));
    }

    /** Does the same for one major version, because a directory such as /usr can have several. */
    public static AddedBuild examine(Path directory, PostgresMajor major, OsUser user) throws IOException {
        return of(Installation.find(directory, major, user));
    }

    public PostgresMajor major() {
        return PostgresMajor.ofVersion(version).orElseThrow();
    }

    private static AddedBuild of(Installation installation) throws IOException {
        Path root = installation.root();
        Set<String> extensions = new TreeSet<>();
        Path controls = root.resolve(installation.layout().shared()).resolve("extension");
        for (Path file : Installation.children(controls)) {
            String name = file.getFileName().toString();
            if (name.endsWith(CONTROL) && !name.contains("--")) {
                extensions.add(name.substring(0, name.length() - CONTROL.length()));
            }
        }
        Path home = root.resolve(installation.layout().programs()).resolve("..").normalize();
        Optional<String> pgvector = extensions.contains("vector")
                ? Optional.of(Pgvector.versionIn(controls.resolve("vector" + CONTROL)))
                : Optional.empty();
        return new AddedBuild(installation.buildName(), installation.version(), home, extensions, pgvector);
    }

    /**
     * Creates a data directory with a copy of the programs, as a node will. Blocks for about a second.
     *
     * @throws IOException with the reason, if databases could not run on this build
     */
    public void requireWorking(OsUser user) throws IOException {
        Path trial = Files.createTempDirectory("spg99-");
        try {
            Files.setPosixFilePermissions(trial, PosixFilePermissions.fromString("rwxr-xr-x"));
            PostgresBinaries binaries = InstalledPostgres.open(home, major(), trial, user);
            if (!Files.readString(binaries.program("postgres"), StandardCharsets.ISO_8859_1)
                    .contains("libssl.so")) {
                throw new IOException("the PostgreSQL in " + home + " was built without TLS");
            }
            Path pgdata = user.createPrivateDirectory(trial.resolve("data"));
            Programs.run(
                    user,
                    List.of(
                            binaries.program("initdb").toString(),
                            "--no-sync",
                            PostgresBinaries.INITDB_WITHOUT_HUGE_PAGES,
                            "--auth=reject",
                            "--locale=C",
                            "--pgdata=" + pgdata),
                    Duration.ofMinutes(2));
            if (!PgControl.read(pgdata).hasDefaultBlockSizes()) {
                throw new IOException("the PostgreSQL in " + home + " must be compiled with the default block sizes");
            }
        } finally {
            FileTree.delete(trial);
        }
    }
}
