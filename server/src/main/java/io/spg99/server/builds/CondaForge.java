package io.spg99.server.builds;

import io.spg99.base.file.ClassPathText;
import io.spg99.base.file.FileTree;
import io.spg99.base.input.UserError;
import io.spg99.postgres.PostgresMajor;
import java.io.File;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Installs conda-forge's packages with micromamba, which knows where the channel is. */
final class CondaForge {

    private CondaForge() {}

    /**
     * Returns the server's packages. distribution/postgres.sh reads the same file. ICU is pinned because its version is
     * part of the build's name, and machines that install at different times must get the same build.
     */
    static List<String> server(PostgresMajor major, boolean postgis) {
        List<String> packages = new ArrayList<>(List.of("postgresql=" + major));
        ClassPathText.read(CondaForge.class, "packages.txt").lines().forEach(packages::add);
        if (postgis) {
            packages.add("postgis");
        }
        return packages;
    }

    /** Creates an environment, and replaces what an interrupted attempt has left. Blocks. */
    static void install(Path environment, List<String> packages) throws IOException {
        // The servers may run as another user, who must be able to read the files.
        List<String> command = new ArrayList<>(List.of("/bin/sh", "-c", "umask 022 && exec \"$@\" >&2", "sh"));
        command.addAll(List.of(micromamba().toString(), "create", "--yes", "--quiet", "--prefix"));
        command.addAll(List.of(environment.toString(), "--override-channels", "--channel", "conda-forge"));
        command.addAll(packages);
        FileTree.delete(environment);
        Process process = new ProcessBuilder(command).inheritIO().start();
        try {
            if (process.waitFor() != 0) {
                FileTree.delete(environment);
                throw new UserError(
                        "micromamba could not install " + String.join(" ", packages) + ": see its message above");
            }
        } catch (InterruptedException e) {
            process.destroy();
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the installation was interrupted");
        }
        // A later 'micromamba update' then keeps the build's name.
        Files.write(environment.resolve("conda-meta/pinned"), packages);
    }

    private static Path micromamba() {
        return Stream.of(Objects.requireNonNullElse(System.getenv("PATH"), "").split(File.pathSeparator))
                .map(directory -> Path.of(directory, "micromamba").toAbsolutePath())
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new UserError("micromamba is not on the PATH: install it, or install PostgreSQL with"
                        + " your system's packages and name its directory, as in 'spg99 postgres add /usr'"));
    }
}
