package io.spg99.postgres;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.PostgresBinaries.Layout;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The files of an installed PostgreSQL that has everything the platform needs.
 *
 * @param root    the directory that the paths of {@code layout} start from
 * @param version for instance {@code 17.10}
 */
record Installation(Path root, Layout layout, String version, PostgresMajor major) {

    static final List<String> PROGRAMS = List.of("postgres", "initdb");

    /** A program takes some milliseconds to print its version or its directories. */
    static final Duration PROGRAM_DEADLINE = Duration.ofSeconds(20);

    private static final Pattern VERSION = Pattern.compile("\\(PostgreSQL\\) ((\\d+)\\S*)");

    private static final Pattern ICU = Pattern.compile("libicui18n\\.so\\.(\\d+)");

    /** Prints the first path of its input that the user cannot enter or read. Mode bits would miss access lists. */
    private static final String FIND_UNREADABLE = """
            while IFS= read -r path; do
                if [ -d "$path" ]; then [ -x "$path" ]; else [ -r "$path" ]; fi || { printf %s "$path"; break; }
            done""";

    /** Finds the oldest major version that is in {@code home}, and otherwise fails as for the bundled one. */
    static Installation find(Path home, OsUser user) throws IOException {
        for (PostgresMajor major : PostgresMajor.ALL) {
            if (Files.isDirectory(home) && has(root(home.toRealPath(), major), major)) {
                return find(home, major, user);
            }
        }
        return find(home, PostgresMajor.BUNDLED, user);
    }

    /** The first line of the initial catalog names its version, so this works even if the programs do not run. */
    private static boolean has(Path root, PostgresMajor major) throws IOException {
        Optional<Path> catalog = layout(root, major)
                .map(layout -> root.resolve(layout.shared()).resolve("postgres.bki"))
                .filter(Files::isReadable);
        if (catalog.isEmpty()) {
            return false;
        }
        try (BufferedReader lines = Files.newBufferedReader(catalog.get(), StandardCharsets.ISO_8859_1)) {
            return ("# PostgreSQL " + major).equals(lines.readLine());
        }
    }

    /**
     * @param user runs the servers
     * @throws IOException if the platform cannot use what is in {@code home}; the message says why
     */
    static Installation find(Path home, PostgresMajor major, OsUser user) throws IOException {
        if (!Files.isDirectory(home) || !Files.isExecutable(home)) {
            throw new IOException(home + " is not a directory, or user " + OsUser.own() + " cannot enter it");
        }
        Path root = root(home.toRealPath(), major);
        Optional<Layout> found = layout(root, major);
        if (found.isEmpty()) {
            throw new IOException("there is no PostgreSQL " + major + " in " + home + otherVersions(root, major)
                    + ": install its server, and name the directory that has its bin, lib and share");
        }
        Layout layout = found.get();
        for (String program : PROGRAMS) {
            if (!Files.isExecutable(root.resolve(layout.programs()).resolve(program))) {
                throw new IOException("the PostgreSQL in " + home + " lacks a program: " + layout.programs() + "/"
                        + program + "; install the server's package");
            }
        }
        requireReadable(root, layout, user);
        String version = version(root.resolve(layout.programs()).resolve("postgres"), major, home, user);
        requireContrib(root, layout, major, home);
        return new Installation(root, layout, version, major);
    }

    /** The programs and libraries of Debian's, Ubuntu's and PGDG's .deb packages are here. */
    private static String debian(PostgresMajor major) {
        return "lib/postgresql/" + major;
    }

    private static Optional<Layout> layout(Path root, PostgresMajor major) {
        return Stream.of(
                        new Layout(debian(major) + "/bin", debian(major) + "/lib", "share/postgresql/" + major),
                        Layout.PREFIX,
                        // conda-forge's packages, PGDG's .rpm packages, and a build from source with the default
                        // prefix.
                        new Layout("bin", "lib", "share"),
                        new Layout("bin", "lib", "share/postgresql"))
                .filter(layout -> Files.exists(root.resolve(layout.libraries()).resolve("plpgsql.so"))
                        && Files.exists(root.resolve(layout.shared()).resolve("postgres.bki")))
                .findFirst();
    }

    /** People also name the directory of the programs, or that of one version, or /usr. */
    private static Path root(Path named, PostgresMajor major) {
        Path directory = named.endsWith("bin") ? named.resolve("..").normalize() : named;
        if (directory.endsWith(debian(major))) {
            return directory.resolve("../../..").normalize();
        }
        // PGDG's .rpm packages have everything here.
        Path rpm = directory.resolve("pgsql-" + major);
        return Files.isDirectory(rpm) ? rpm : directory;
    }

    /** Debian has a directory for each major version, and {@code root} may be one of them. */
    private static String otherVersions(Path root, PostgresMajor major) throws IOException {
        List<Path> candidates = new ArrayList<>(List.of(root));
        candidates.addAll(children(root.resolve("lib/postgresql")));
        String versions = candidates.stream()
                .filter(directory -> Files.exists(directory.resolve("bin/postgres")))
                .map(directory -> String.valueOf(directory.getFileName()))
                .filter(name -> name.matches("[0-9.]+") && !name.equals(String.valueOf(major)))
                .collect(Collectors.joining(", "));
        return versions.isEmpty() ? "" : ", only PostgreSQL " + versions;
    }

    private static void requireReadable(Path root, Layout layout, OsUser user) throws IOException {
        List<Path> paths = new ArrayList<>();
        for (Path directory : directories(root, layout)) {
            for (int names = 1; names <= directory.getNameCount(); names++) {
                paths.add(Path.of("/").resolve(directory.subpath(0, names)));
            }
        }
        PROGRAMS.forEach(program -> paths.add(root.resolve(layout.programs()).resolve(program)));
        paths.addAll(children(root.resolve(layout.libraries())).stream()
                .filter(file -> file.toString().endsWith(".so"))
                .toList());
        paths.addAll(children(root.resolve(layout.shared()).resolve("extension")));
        String input =
                paths.stream().filter(Files::exists).map(path -> path + "\n").collect(Collectors.joining());
        String unreadable = Programs.run(
                user,
                List.of("/bin/sh", "-c", FIND_UNREADABLE),
                PostgresProcess.environment(),
                input,
                PROGRAM_DEADLINE);
        if (!unreadable.isEmpty()) {
            throw new IOException("the servers run as user " + user.name() + ", which has no access to " + unreadable
                    + ": give that user access, or install PostgreSQL in a directory that all users can read");
        }
    }

    private static String version(Path program, PostgresMajor major, Path home, OsUser user) throws IOException {
        String output;
        try {
            output = Programs.run(user, List.of(program.toString(), "--version"), PROGRAM_DEADLINE);

        } catch (IOException e) {
            throw new IOException(
                    "the PostgreSQL in " + home + " cannot be run by user " + user.name() + ": " + e.getMessage(), e);
        }
        Matcher version = VERSION.matcher(output);
        if (!version.find()) {
            throw new IOException("the PostgreSQL in " + home + " does not report its version: " + output.strip());
        }
        if (!version.group(1).matches(major + "\\.\\d+")) {
            throw new IOException("the PostgreSQL in " + home + " is " + version.group(1) + ", and must be " + major);
        }
        return version.group(1);
    }

    /** The platform itself needs pg_stat_statements, and databases may use any other extension of contrib. */
    private static void requireContrib(Path root, Layout layout, PostgresMajor major, Path home) throws IOException {
        for (String file : List.of(
                layout.libraries() + "/pg_stat_statements.so",
                layout.shared() + "/extension/pg_stat_statements.control")) {
            if (!Files.exists(root.resolve(file))) {
                throw new IOException("the PostgreSQL in " + home + " lacks the contrib extensions (" + file
                        + "): install them, for instance with the package postgresql" + major + "-contrib");
            }
        }
    }

    private static List<Path> directories(Path root, Layout layout) {
        return Stream.of(layout.programs(), layout.libraries(), layout.shared(), layout.shared() + "/extension")
                .map(root::resolve)
                .toList();
    }

    /** The directories in which a package adds or replaces files. */
    List<Path> directories() {
        return directories(root, layout);
    }

    byte[] program(String name) throws IOException {
        return Files.readAllBytes(root.resolve(layout.programs()).resolve(name));
    }

    /** See {@link PostgresBinaries#build}. */
    String build() throws IOException {
        Matcher icu = ICU.matcher(new String(program("postgres"), StandardCharsets.ISO_8859_1));
        return icu.find() ? "installed-icu" + icu.group(1) : "installed";
    }

    String buildName() throws IOException {
        return buildName(major, root.resolve(layout.programs()).resolve("postgres"));
    }

    /** The name says what stored data depends on: the major version, the version of ICU, and lz4. */
    static String buildName(PostgresMajor major, Path server) throws IOException {
        String program = Files.readString(server, StandardCharsets.ISO_8859_1);
        Matcher icu = ICU.matcher(program);
        return major + (icu.find() ? "-icu" + icu.group(1) : "") + (program.contains("liblz4.so") ? "-lz4" : "");
    }

    /** Returns the entries sorted by name; none if it is not a directory. */
    static List<Path> children(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        return FileTree.children(directory).stream().sorted().toList();
    }
}
