package io.spg99.tests.support;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.postgres.CondaPrefix;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Copies of the PostgreSQL installations that {@code .ci/install} provides. Under root a server runs as another user,
 * which cannot enter root's home. Each copy is made once, and is deleted when the JVM ends.
 */
public final class StockBuilds {

    /** The major version that new databases get in this run. */
    public static final int TESTED = Integer.getInteger("spg99.test.postgres", 17);

    /** This option keeps a platform on 17 in every run, for tests of earlier releases and of the builds of 17. */
    public static final String DEFAULT_17 = "-Dspg99.lifecycle.default-postgres-version=17";

    private static final Map<Integer, Path> COPIES = new HashMap<>();

    private StockBuilds() {}

    /**
     * Returns the directory of the server and client programs. Skips the test if they are not installed.
     *
     * @param major 15 for Debian's build, 17 for conda-forge's with pgvector, or 18 for conda-forge's
     */
    public static synchronized Path programs(int major) throws IOException {
        Path programs = COPIES.get(major);
        if (programs == null) {
            programs = copy(major);
            COPIES.put(major, programs);
        }
        return programs;
    }

    private static Path copy(int major) throws IOException {
        Path installed = InstalledTools.directory(major == 17 ? "pgvector" : "postgres-" + major);
        assumeTrue(Files.isDirectory(installed), "PostgreSQL " + major + " is not installed: run .ci/install");
        Path directory = DevProcess.temporaryDirectory();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(directory)));
        Path copy = directory.resolve("postgres");
        FileTree.link(installed, copy);
        if (!Files.isDirectory(copy.resolve("conda-meta"))) {
            return copy.resolve("usr/lib/postgresql/" + major + "/bin");
        }
        CondaPrefix prefix = new CondaPrefix(installed.toRealPath().toString());
        for (String name : List.of("postgres", "initdb", "pg_ctl")) {
            Path program = copy.resolve("bin").resolve(name);
            byte[] relocated = prefix.replace(Files.readAllBytes(program), copy);
            // The file is a hard link to the installed one.
            Files.delete(program);
            Files.setPosixFilePermissions(
                    Files.write(program, relocated), PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        return copy.resolve("bin");
    }

    private static void delete(Path directory) {
        try {
            FileTree.delete(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
