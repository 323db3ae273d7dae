package io.spg99.storage.postgres;

import io.spg99.storage.file.FileTree;
import io.spg99.storage.postgres.PostgresBinaries.Layout;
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
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A PostgreSQL that is installed on this machine, with the extensions that were installed for it.
 *
 * <p>Nothing is written there. The platform has a directory of its own, with the programs, in which all else is a symbolic link: PostgreSQL
 * looks for its files around its programs, and there the platform can add and replace some. What is installed or upgraded later is
 * found at the next start.
 */
public final class InstalledPostgres {

    private static final int MAJOR = 17;

    private static final List<String> PROGRAMS = List.of("postgres", "initdb");

    /** One of them is in every directory of the kind. */
    private static final String A_LIBRARY = "plpgsql.so";

    private static final String A_SHARED_FILE = "postgres.bki";

    private static final Pattern VERSION = Pattern.compile("\\(PostgreSQL\\) ((\\d+)\\.\\d+)");

    private static final Duration VERSION_DEADLINE = Duration.ofSeconds(20);

    private static final String NAME = "installed-";

    /** There Debian and its derivatives have a version's programs and libraries. */
    private static final String DEBIAN = "lib/postgresql/" + MAJOR;

    private static final List<Layout> LAYOUTS = List.of(
            new Layout(DEBIAN + "/bin", DEBIAN + "/lib", "share/postgresql/" + MAJOR),
            Layout.PREFIX,
            // A prefix that has the word in its name already.
            new Layout("bin", "lib", "share"),
            new Layout("bin", "lib", "share/postgresql"));

    private InstalledPostgres() {}

    /**
     * @param home      what {@code lib/postgresql/17} and {@code share/postgresql/17} are in, such as {@code /usr}, or {@code bin}, {@code lib}
     *                  and {@code share}; or the former's {@code lib/postgresql/17}
     * @param directory for the platform's own; older ones there are removed
     * @param user      must be able to run it
     * @throws IOException if it cannot be used; the message says why
     */
    public static PostgresBinaries open(Path home, Path directory, OsUser user) throws IOException {
        Path named = home.toAbsolutePath().normalize();
        Path root = named.endsWith(DEBIAN) ? named.resolve("../../..").normalize() : named;
        Optional<Layout> found = layout(root);
        if (found.isEmpty()) {
            throw new IOException("there is no PostgreSQL " + MAJOR + " in " + home + ": expected " + DEBIAN
                    + " and share/postgresql/" + MAJOR + " in it, or bin, lib and share, with the server's files");
        }
        Layout layout = found.get();
        for (String program : PROGRAMS) {
            if (!Files.isExecutable(root.resolve(layout.programs()).resolve(program))) {
                throw new IOException(
                        "the PostgreSQL in " + home + " lacks a program: " + layout.programs() + "/" + program);
            }
        }
        String version = version(root.resolve(layout.programs()).resolve("postgres"), home, user);
        Path own = directory.toAbsolutePath().resolve(NAME + version + "-" + digest(root, layout));
        PostgresBinaries.requireShellSafe(own);
        if (!Files.isDirectory(own)) {
            make(root, layout, own);
        }
        removeOthers(own);
        return new PostgresBinaries(own, version, layout);
    }

    private static Optional<Layout> layout(Path root) {
        return LAYOUTS.stream()
                .filter(layout -> Files.isDirectory(root.resolve(layout.programs()))
                        && Files.exists(root.resolve(layout.libraries()).resolve(A_LIBRARY))
                        && Files.exists(root.resolve(layout.shared()).resolve(A_SHARED_FILE)))
                .findFirst();
    }

    private static String version(Path program, Path home, OsUser user) throws IOException {
        String said;
        try {
            said = Programs.run(
                    user,
                    List.of(program.toString(), "--version"),
                    PostgresProcess.environment(),
                    "",
                    VERSION_DEADLINE);
        } catch (IOException e) {
            throw new IOException(
                    "the PostgreSQL in " + home + " cannot be run by user " + user.name() + ": " + e.getMessage(), e);
        }
        Matcher version = VERSION.matcher(said);
        if (!version.find()) {
            throw new IOException("the PostgreSQL in " + home + " does not tell its version: " + said.strip());
        }
        if (Integer.parseInt(version.group(2)) != MAJOR) {
            throw new IOException("the PostgreSQL in " + home + " is " + version.group(1) + ", and must be " + MAJOR);
        }
        return version.group(1);
    }

    /** Of what the directory is made of: another one where something was installed, upgraded or removed. */
    private static String digest(Path root, Layout layout) throws IOException {
        MessageDigest digest;
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
        for (String part :
                List.of(layout.programs(), layout.libraries(), layout.shared(), layout.shared() + "/extension")) {
            for (Path file : children(root.resolve(part))) {
                BasicFileAttributes attributes =
                        Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
                String line = file + " " + attributes.size() + " " + attributes.lastModifiedTime() + "\n";
                digest.update(line.getBytes(StandardCharsets.UTF_8));
            }
        }
        return HexFormat.of().formatHex(digest.digest(), 0, 8);
    }

    private static void make(Path root, Layout layout, Path own) throws IOException {
        FileTree.makeParentOpen(own);
        Path aside = Files.createTempDirectory(own.getParent(), ".installed-");
        try {
            Path programs = directories(aside, layout.programs());
            for (String program : PROGRAMS) {
                // Not a link: the program's real place is where PostgreSQL begins to look.
                Path copy = programs.resolve(program);
                Files.copy(root.resolve(layout.programs()).resolve(program), copy);
                Files.setPosixFilePermissions(copy, PosixFilePermissions.fromString("rwxr-xr-x"));
            }
            linkAll(root.resolve(layout.libraries()), directories(aside, layout.libraries()));
            if (layout.programs().equals("bin")) {
                // What the programs themselves may have been built to load from beside them.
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
                throw e; // or else another process was faster
            }
        } finally {
            FileTree.delete(aside);
        }
    }

    /** For everybody to read, whatever the umask. */
    private static Path directories(Path top, String names) throws IOException {
        Path directory = top;
        Files.setPosixFilePermissions(top, PosixFilePermissions.fromString("rwxr-xr-x"));
        for (Path name : Path.of(names)) {
            directory = FileTree.makeOpen(directory.resolve(name));
        }
        return directory;
    }

    /** What is there already is left as it is. */
    private static void linkAll(Path from, Path to) throws IOException {
        for (Path file : children(from)) {
            Path link = to.resolve(file.getFileName());
            if (!Files.exists(link, LinkOption.NOFOLLOW_LINKS)) {
                Files.createSymbolicLink(link, file);
            }
        }
    }

    private static void removeOthers(Path own) throws IOException {
        for (Path other : children(Objects.requireNonNull(own.getParent()))) {
            if (other.getFileName().toString().startsWith(NAME) && !other.equals(own)) {
                FileTree.delete(other);
            }
        }
    }

    private static List<Path> children(Path directory) throws IOException {
        try (Stream<Path> children = Files.list(directory)) {
            return children.sorted().toList();
        }
    }
}
