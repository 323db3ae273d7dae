package io.spg99.compute.server;

import io.spg99.compute.cpu.CpuFile;
import io.spg99.compute.image.ImageKeys;
import io.spg99.compute.limit.LimitsLibrary;
import io.spg99.compute.sibling.RequestFiles;
import io.spg99.postgres.NativeLibrary;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.confinement.SocketLogin;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The platform's libraries for the servers of one major version.
 *
 * @param preloaded for {@code shared_preload_libraries}, the guard first: paths, or names of PostgreSQL's own
 */
record ServerLibraries(List<String> preloaded, MemoryLimit memory, LimitsLibrary writeLimits) {

    /**
     * This library reports the state of a client's session to the Gateway, which shares no connection without it. The
     * Gateway's module builds it, so the tests of earlier modules lack it.
     */
    private static final String SESSION = "spg99_session";

    private static final List<String> ALWAYS = List.of(
            "spg99_guard",
            SocketLogin.LIBRARY,
            SESSION,
            OwnerLibrary.NAME,
            "spg99_lz4",
            "spg99_errors",
            "spg99_interrupt",
            CommitLatency.LIBRARY,
            "spg99_notable",
            CpuFile.NAME,
            RequestFiles.LIBRARY,
            // Later hooks run first, so this one refuses a statement before the others act on it.
            "spg99_read_only");

    /** Writes the libraries of all major versions beside the standard build. Blocks. */
    static Function<String, ServerLibraries> byImage(ServerPrograms programs, boolean limitsMemory) throws IOException {
        Map<PostgresMajor, ServerLibraries> all = new EnumMap<>(PostgresMajor.class);
        for (PostgresMajor major : PostgresMajor.ALL) {
            all.put(major, install(major, programs, limitsMemory));
        }
        return image -> Objects.requireNonNull(all.get(ImageKeys.majorOf(image)));
    }

    private static ServerLibraries install(PostgresMajor major, ServerPrograms programs, boolean limitsMemory)
            throws IOException {
        Path directory = programs.libraries();
        List<Path> paths = new ArrayList<>();
        for (String name : ALWAYS) {
            if (!name.equals(SESSION) || NativeLibrary.exists(name)) {
                paths.add(NativeLibrary.install(name, major, directory));
            }
        }
        MemoryLimit memory = MemoryLimit.install(limitsMemory, major, directory);
        memory.library().ifPresent(paths::add);
        // Its wait before a commit comes first, and so does not count as the commit's latency.
        LimitsLibrary writeLimits = LimitsLibrary.install(major, directory);
        paths.add(writeLimits.path());
        if (programs.statistics().isPresent()) {
            // This library loads pg_stat_statements itself, so it must come before that.
            paths.add(NativeLibrary.install("spg99_statistics", major, directory));
        }
        return new ServerLibraries(
                Stream.concat(paths.stream().map(Path::toString), programs.statistics().stream())
                        .toList(),
                memory,
                writeLimits);
    }

    /** Later hooks run first. So with the chosen libraries right after the guard, none can bypass the platform's. */
    List<String> preloadedWith(List<String> chosen) {
        List<String> all = new ArrayList<>(preloaded);
        all.addAll(1, chosen);
        return all;
    }

    /** Returns a copy of a server's environment with what the libraries need. Blocks. */
    Map<String, String> addTo(Map<String, String> environment, Path pgdata) throws IOException {
        return writeLimits.addTo(memory.addTo(environment, pgdata), pgdata);
    }
}
