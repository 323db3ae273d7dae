package io.spg99.postgres;

import io.spg99.base.file.FileTree;
import io.spg99.base.text.Digests;
import io.spg99.postgres.PostgresBinaries.Layout;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A PostgreSQL that is installed on this machine, with the extensions that were installed for it.
 *
 * <p>Nothing is written there. The platform has a directory of its own with copies of the programs, in which everything
 * else is a symbolic link. PostgreSQL looks for its files there, so the platform can add and replace some. What is
 * installed or upgraded later is found at the next start.
 */
public final class InstalledPostgres {

    private static final String NAME = "installed-";

    /** Increase this whenever the code builds the platform's directory differently. */
    private static final int RECIPE = 3;

    private static final Pattern SHARE_PATH = Pattern.compile("^share_path=(.+)$", Pattern.MULTILINE);

    /**
     * These programs are copied instead of linked, because they look for the server and its files relative to their
     * real path.
     */
    private static final List<String> COPIED = List.of("postgres", "initdb", "pg_ctl");

    private InstalledPostgres() {}

    /**
     * Opens an installation of this major version.
     *
     * @param home has {@code bin}, {@code lib} and {@code share}, or is {@code /usr} for Debian's packages
     * @param directory where the platform's copy is made; older copies there are removed
     * @param user must be able to run it
     * @throws IOException if it cannot be used; the message says why
     */
    public static PostgresBinaries open(Path home, PostgresMajor major, Path directory, OsUser user)
            throws IOException {
        PostgresBinaries binaries = copy(Installation.find(home, major, user), home, directory, user);
        deleteOthers(binaries);
        return binaries;
    }

    /** Like {@link #open}, but keeps the older directories. */
    static PostgresBinaries copy(Installation installation, Path home, Path directory, OsUser user) throws IOException {
        Path parent = directory.toAbsolutePath();
        Path own = parent.resolve(NAME + installation.version() + "-" + digest(installation, parent));
        PostgresBinaries.requireShellSafe(own);
        if (!Files.isDirectory(own)) {
            make(installation, own);
        }
        PostgresBinaries binaries =
                new PostgresBinaries(own, installation.version(), installation.layout(), installation.build());
        requireRelocated(binaries, home, user);
        return binaries;
    }

    static void deleteOthers(PostgresBinaries kept) throws IOException {
        for (Path other : ownDirectories(kept.home().resolve("..").normalize())) {
            if (!other.equals(kept.home().normalize())) {
                FileTree.delete(other);
            }
        }
    }

    /**
     * Removes what {@link #open} has left in {@code directory}.
     *
     * @return whether there was anything
     */
    public static boolean forget(Path directory) throws IOException {
        List<Path> left = ownDirectories(directory);
        for (Path own : left) {
            FileTree.delete(own);
        }
        return !left.isEmpty();
    }

    /** Programs that look elsewhere would miss the extension spg99, and the owners' rights on other extensions. */
    private static void requireRelocated(PostgresBinaries binaries, Path home, OsUser user) throws IOException {
        String output = Programs.run(
                user,
                List.of(binaries.program("initdb").toString(), "--show", "--auth=reject", "--pgdata=unused"),
                Installation.PROGRAM_DEADLINE);
        Matcher share = SHARE_PATH.matcher(output);
        Path actual = Path.of(share.find() ? share.group(1) : "(unknown)");
        Path expected = binaries.home().resolve(binaries.layout().shared());
        if (!Files.exists(actual) || !Files.isSameFile(actual, expected)) {
            throw new IOException("the PostgreSQL in " + home + " is not relocatable: a copy of its programs looks in "
                    + actual + " instead of " + expected + "; use Debian's, PGDG's or conda-forge's packages");
        }
    }

    /**
     * Returns a digest that changes when a file is installed, upgraded or removed, and when the data directory is
     * moved.
     */
    private static String digest(Installation installation, Path parent) throws IOException {
        MessageDigest digest = Digests.sha256();
        digest.update((RECIPE + " " + parent + "\n").getBytes(StandardCharsets.UTF_8));
        for (Path directory : installation.directories()) {
            for (Path file : Installation.children(directory)) {
                BasicFileAttributes attributes =
                        Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
                String line = file + " " + attributes.size() + " " + attributes.lastModifiedTime() + "\n";
                digest.update(line.getBytes(StandardCharsets.UTF_8));
            }
        }
        return HexFormat.of().formatHex(digest.digest(), 0, 8);
    }

    private static void make(Installation installation, Path own) throws IOException {
        Path root = installation.root();
        Layout layout = installation.layout();
        FileTree.makeParentOpen(own);
        Path aside = Files.createTempDirectory(own.getParent(), ".installed-");
        try {
            copyPrograms(installation, directories(aside, layout.programs()), own);
            linkAll(root.resolve(layout.libraries()), directories(aside, layout.libraries()));
            if (layout.programs().equals("bin")) {
                // The programs may have been built to load libraries from this directory.
                linkAll(root.resolve("lib"), directories(aside, "lib"));
            }
            Path shared = directories(aside, layout.shared());
            linkAll(
                    root.resolve(layout.shared()).resolve("extension"),
                    directories(aside, layout.shared() + "/extension"));
            linkAll(root.resolve(layout.shared()), shared);
            Files.move(aside, own, StandardCopyOption.ATOMIC_MOVE);
        } catch (FileSystemException e) {
            if (!Files.isDirectory(own)) {
                throw e; // Otherwise another process was faster.
            }
        } finally {
            FileTree.delete(aside);
        }
    }

    private static void copyPrograms(Installation installation, Path programs, Path own) throws IOException {
        Optional<CondaPrefix> conda = CondaPrefix.of(installation);
        Path installed = installation.root().resolve(installation.layout().programs());
        for (String name : PostgresBinaries.UPGRADE_PROGRAMS) {
            if (!COPIED.contains(name) && Files.exists(installed.resolve(name))) {
                Files.createSymbolicLink(programs.resolve(name), installed.resolve(name));
            }
        }
        for (String name : COPIED.stream()
                .filter(name -> Files.exists(installed.resolve(name)))
                .toList()) {
            byte[] program = installation.program(name);
            Path copy = Files.write(
                    programs.resolve(name), conda.isPresent() ? conda.get().replace(program, own) : program);
            Files.setPosixFilePermissions(copy, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
    }

    /** Creates directories that everybody may read, whatever the umask. */
    private static Path directories(Path top, String names) throws IOException {
        Path directory = top;
        Files.setPosixFilePermissions(top, PosixFilePermissions.fromString("rwxr-xr-x"));
        for (Path name : Path.of(names)) {
            directory = FileTree.makeOpen(directory.resolve(name));
        }
        return directory;
    }

    /** Links each entry of {@code from} into {@code to}. Entries that exist there are kept. */
    private static void linkAll(Path from, Path to) throws IOException {
        for (Path file : Installation.children(from)) {
            Path link = to.resolve(file.getFileName());
            if (!Files.exists(link, LinkOption.NOFOLLOW_LINKS)) {
                Files.createSymbolicLink(link, file);
            }
        }
    }

    private static List<Path> ownDirectories(Path parent) throws IOException {
        return Installation.children(parent).stream()
                .filter(child -> child.getFileName().toString().startsWith(NAME))
                .toList();
    }
}
