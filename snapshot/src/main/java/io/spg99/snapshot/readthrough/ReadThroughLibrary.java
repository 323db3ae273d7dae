package io.spg99.snapshot.readthrough;

import io.spg99.postgres.NativeLibrary;
import io.spg99.postgres.PostgresMajor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;

/** The library that is preloaded into PostgreSQL. */
public final class ReadThroughLibrary {

    private static final String NAME = "spg99_readthrough";

    private final Map<PostgresMajor, Path> paths;

    private ReadThroughLibrary(Map<PostgresMajor, Path> paths) {
        this.paths = paths;
    }

    /** Installs the library in {@code directory}, which PostgreSQL's user must be able to reach. */
    public static ReadThroughLibrary install(Path directory) throws IOException {
        Map<PostgresMajor, Path> paths = new EnumMap<>(PostgresMajor.class);
        for (PostgresMajor major : PostgresMajor.ALL) {
            paths.put(major, NativeLibrary.install(NAME, major, directory));
        }
        return new ReadThroughLibrary(paths);
    }

    /**
     * Returns the variables that PostgreSQL needs in its environment. The presence map must exist before the server
     * opens its first relation, which a held server has not done yet.
     *
     * @param shared as in {@link ReadThrough#prepare}
     * @param pgdata where the server starts, as {@link io.spg99.postgres.PostgresProcess} does; its {@code
     *     PG_VERSION} selects the library
     */
    public Map<String, String> environment(Path shared, Path pgdata) throws IOException {
        Path path = Objects.requireNonNull(
                paths.get(PostgresMajor.ofDirectory(pgdata).orElse(PostgresMajor.BUNDLED)));
        return Map.of(
                "LD_PRELOAD",
                NativeLibrary.preloadEntry(NAME, path, pgdata),
                "SPG99_READTHROUGH",
                shared.toAbsolutePath().toString());
    }
}
