package io.spg99.server.builds;

import io.spg99.base.file.FileTree;
import io.spg99.base.input.UserError;
import io.spg99.postgres.AddedBuild;
import io.spg99.postgres.BuildDirectories;
import io.spg99.postgres.MinorVersions;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.Programs;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Adds installations to the first of the {@link BuildDirectories}. An entry is a link that is made last, so a running
 * node never sees half of an installation. All methods block.
 */
public final class BuildInstaller {

    private static final Pattern VERSION = Pattern.compile("\\(PostgreSQL\\) (\\d+[^\\s]*)");
    private static final Duration VERSION_DEADLINE = Duration.ofSeconds(20);

    /**
     * One entry of the directories.
     *
     * @param build   empty if it has only client programs, or cannot be used
     * @param problem why it cannot be used
     */
    public record Listed(Path path, String version, Optional<AddedBuild> build, Optional<String> problem) {}

    private final BuildDirectories directories;
    private final OsUser user;
    private final Consumer<String> progress;

    /** @param user runs the servers */
    public BuildInstaller(BuildDirectories directories, OsUser user, Consumer<String> progress) {
        this.directories = directories;
        this.user = user;
        this.progress = progress;
    }

    /** Installs conda-forge's server, unless it is there, and makes it the preferred build of its major version. */
    public AddedBuild install(PostgresMajor major, boolean postgis) throws IOException {
        String plain = "conda-forge-" + major;
        String spatial = plain + "-postgis";
        // PostGIS stays installed, because databases may use it by now.
        boolean withPostgis = postgis || Files.exists(target().resolve(spatial));
        String entry = withPostgis ? spatial : plain;
        try (FileChannel file = lockFile()) {
            file.lock();
            return add(entry, examine(environment(entry, CondaForge.server(major, withPostgis)), Optional.of(major)));
        }
    }

    /** Makes the oldest server in a directory the preferred build of its major version. */
    public AddedBuild register(Path directory) throws IOException {
        return register(examine(directory, Optional.empty()));
    }

    /**
     * Like {@link #register(Path)}, but for one major version.
     *
     * @return empty if only {@link #addClients} can use the directory, which is all that an import needs
     */
    public Optional<AddedBuild> register(Path directory, PostgresMajor major) throws IOException {
        AddedBuild build;
        try {
            build = examine(directory, Optional.of(major));
        } catch (UserError e) {
            if (major == PostgresMajor.BUNDLED
                    || clientHome(directory, major.number()).isEmpty()) {
                throw e;
            }
            progress.accept("No server was added, because " + e.getMessage() + ".");
            return Optional.empty();
        }
        return Optional.of(register(build));
    }

    private AddedBuild register(AddedBuild build) throws IOException {
        try (FileChannel file = lockFile()) {
            file.lock();
            return add("local" + build.home().toString().replaceAll("[^\\w.]+", "-"), build);
        }
    }

    /**
     * Adds pg_dump and pg_restore of another major version, and returns their full version.
     *
     * @param directory the installation to use; empty to install conda-forge's
     */
    public String addClients(int major, Optional<Path> directory) throws IOException {
        String entry = BuildDirectories.CLIENT + major;
        try (FileChannel file = lockFile()) {
            file.lock();
            Path home = directory.isPresent()
                    ? clientHome(directory.get(), major)
                            .orElseThrow(
                                    () -> new UserError("there are no pg_dump and pg_restore in " + directory.get()))
                    : environment(entry, List.of("postgresql=" + major));
            String version = clientVersion(home);
            if (!version.matches(major + "(\\D.*)?")) {
                throw new UserError("the pg_dump in %s has version %s, not %d".formatted(home, version, major));
            }
            link(entry, home);
            return version;
        }
    }

    /** Returns the entries, the preferred one first. */
    public List<Listed> list() throws IOException {
        List<Listed> all = new ArrayList<>();
        for (BuildDirectories.Entry entry : directories.entries()) {
            try {
                Optional<AddedBuild> build =
                        entry.hasOnlyClients() ? Optional.empty() : Optional.of(AddedBuild.examine(entry.path(), user));
                String version = build.isPresent() ? build.get().version() : clientVersion(entry.path());
                all.add(new Listed(entry.path(), version, build, Optional.empty()));
            } catch (IOException e) {
                all.add(new Listed(entry.path(), "", Optional.empty(), Optional.of(reason(e))));
            }
        }
        return all;
    }

    private AddedBuild add(String entry, AddedBuild build) throws IOException {
        for (Listed other : list()) {
            Set<String> lost = new TreeSet<>(other.build()
                    .filter(known -> known.name().equals(build.name()))
                    .map(AddedBuild::extensions)
                    .orElse(Set.of()));
            lost.removeAll(build.extensions());
            if (!lost.isEmpty()) {
                throw new UserError(("%s would replace %s as the build %s, but lacks extensions that its databases may"
                                + " use (%s): install them, or delete that entry first")
                        .formatted(build.home(), other.path(), build.name(), String.join(", ", lost)));
            }
        }
        MinorVersions.missingFixes(build)
                .ifPresent(fault -> progress.accept(
                        "Warning: %s.%nFor production, %s.".formatted(fault, MinorVersions.remedy(build.major()))));
        link(entry, build.home());
        return build;
    }

    private AddedBuild examine(Path directory, Optional<PostgresMajor> major) {
        try {
            AddedBuild build = major.isPresent()
                    ? AddedBuild.examine(directory, major.get(), user)
                    : AddedBuild.examine(directory, user);
            build.requireWorking(user);
            return build;
        } catch (IOException e) {
            throw new UserError(reason(e));
        }
    }

    private Path environment(String entry, List<String> packages) throws IOException {
        Path environment = target().resolve("." + entry);
        // The file of pinned packages is written last.
        if (!Files.exists(environment.resolve("conda-meta/pinned"))) {
            progress.accept("Installing %s from conda-forge …".formatted(String.join(", ", packages)));
            CondaForge.install(environment, packages);
        }
        return environment;
    }

    private void link(String entry, Path home) throws IOException {
        Path aside = target().resolve(".link");
        Files.deleteIfExists(aside);
        Files.move(Files.createSymbolicLink(aside, home), target().resolve(entry), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Closing the file releases its lock. */
    private FileChannel lockFile() throws IOException {
        try {
            return FileChannel.open(
                    FileTree.makeOpen(target()).resolve(".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        } catch (AccessDeniedException e) {
            throw new UserError("cannot write to %s: run this as its owner, or name another directory in %s"
                    .formatted(target(), BuildDirectories.VARIABLE));
        }
    }

    private Path target() {
        return directories.directories().stream()
                .findFirst()
                .orElseThrow(() -> new UserError("name the directory for builds in " + BuildDirectories.VARIABLE));
    }

    /** Users may also name /usr or the directory of the programs, instead of the installation's directory. */
    private static Optional<Path> clientHome(Path named, int major) {
        return Stream.of("lib/postgresql/" + major, "pgsql-" + major, ".", "..")
                .map(below -> named.toAbsolutePath().resolve(below).normalize())
                .filter(home -> Files.isExecutable(home.resolve("bin/pg_dump"))
                        && Files.isExecutable(home.resolve("bin/pg_restore")))
                .findFirst();
    }

    private static String clientVersion(Path home) throws IOException {
        Matcher version = VERSION.matcher(Programs.run(
                List.of(home.resolve("bin/pg_dump").toString(), "--version"), Map.of(), "", VERSION_DEADLINE));
        if (!version.find()) {
            throw new IOException("the pg_dump in " + home + " does not report its version");
        }
        return version.group(1);
    }

    private static String reason(IOException failure) {
        return String.valueOf(failure.getMessage()).strip().replaceAll("\\s*\\R\\s*", " ");
    }
}
