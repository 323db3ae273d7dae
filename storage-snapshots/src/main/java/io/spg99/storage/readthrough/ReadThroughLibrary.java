package io.spg99.storage.readthrough;

import io.spg99.storage.postgres.NativeLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** The library that is preloaded into PostgreSQL. */
public final class ReadThroughLibrary {

    private static final String NAME = "spg99_readthrough";

    /** In a data directory, if it is needed. */
    private static final String LINK = "spg99_readthrough.so";

    /** What the linker takes as it is. It also replaces words that begin with a dollar sign. */
    private static final Pattern PLAIN = Pattern.compile("[^\\s:$]+");

    private final Path path;

    private ReadThroughLibrary(Path path) {
        this.path = path;
    }

    /**
     * Puts it into {@code directory}, which PostgreSQL's user can reach.
     *
     * @return empty if it was not built, for want of a C compiler: everything must be fetched before PostgreSQL starts then
     */
    public static Optional<ReadThroughLibrary> install(Path directory) throws IOException {
        return NativeLibrary.install(NAME, directory).map(ReadThroughLibrary::new);
    }

    /**
     * What PostgreSQL must have in its environment. The presence map must be there before it opens its first relation, which
     * a server that is held does not do. The dynamic linker splits the library's name at spaces and colons and has no quotes: a path
     * with such characters is reached by a link in {@code pgdata}.
     *
     * @param shared as in {@link ReadThrough#prepare}
     * @param pgdata where the server starts, as {@link io.spg99.storage.postgres.PostgresProcess} does
     */
    public Map<String, String> environment(Path shared, Path pgdata) throws IOException {
        String preload = path.toString();
        if (!PLAIN.matcher(preload).matches()) {
            Path link = pgdata.resolve(LINK);
            if (!Files.isSymbolicLink(link)) {
                Files.createSymbolicLink(link, path);
            }
            preload = "./" + LINK;
        }
        return Map.of(
                "LD_PRELOAD",
                preload,
                "SPG99_READTHROUGH",
                shared.toAbsolutePath().toString());
    }
}
