package io.spg99.postgres;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The directories in which this machine remembers its PostgreSQL installations. Each entry is an installation, or a
 * link to one, with its programs in {@code bin}. Entries whose name begins with a dot are ignored.
 */
public record BuildDirectories(List<Path> directories) {

    /** The launcher sets this variable. */
    public static final String VARIABLE = "SPG99_POSTGRES_BUILDS";

    /** The name of an entry begins with this if it is only there for pg_dump and pg_restore. */
    public static final String CLIENT = "client-";

    /**
     * @param addedAt when the installation was last added
     */
    public record Entry(Path path, FileTime addedAt) {

        public boolean hasOnlyClients() {
            return String.valueOf(path.getFileName()).startsWith(CLIENT);
        }
    }

    public BuildDirectories {
        directories = List.copyOf(directories);
    }

    public static BuildDirectories ofThisProcess() {
        return new BuildDirectories(Stream.of(
                        Objects.requireNonNullElse(System.getenv(VARIABLE), "").split(":"))
                .filter(name -> !name.isEmpty())
                .map(name -> Path.of(name).toAbsolutePath())
                .toList());
    }

    /** Returns the entries, the preferred one first: by directory, and within a directory the latest first. */
    public List<Entry> entries() throws IOException {
        List<Entry> all = new ArrayList<>();
        for (Path directory : directories) {
            List<Entry> entries = new ArrayList<>();
            for (Path path : Installation.children(directory)) {
                if (!path.getFileName().toString().startsWith(".")) {
                    entry(path).ifPresent(entries::add);
                }
            }
            entries.sort(Comparator.comparing(Entry::addedAt).reversed());
            all.addAll(entries);
        }
        return all;
    }

    private static Optional<Entry> entry(Path path) throws IOException {
        try {
            return Optional.of(new Entry(path, Files.getLastModifiedTime(path, LinkOption.NOFOLLOW_LINKS)));
        } catch (NoSuchFileException removedMeanwhile) {
            return Optional.empty();
        }
    }
}
