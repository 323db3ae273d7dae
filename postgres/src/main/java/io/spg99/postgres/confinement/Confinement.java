package io.spg99.postgres.confinement;

import com.typesafe.config.Config;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.Programs;
import io.spg99.postgres.ServerLauncher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Starts servers through the program {@code spg99_confine}, which applies the kernel's Landlock and then becomes
 * {@code postgres}. Where that is impossible, servers run unconfined, unless {@code minAbi} forbids it.
 *
 * @param minAbi   the oldest Landlock ABI with which servers may run; 0 also admits a kernel without Landlock
 * @param readable the operator's further paths, which every server may read
 */
public record Confinement(boolean enabled, int minAbi, List<Path> readable) {
    public static final Confinement DEFAULT = new Confinement(true, 0, List.of());

    private static final Duration PROBE_LIMIT = Duration.ofSeconds(30);

    /** Caches the ABI for each directory that was probed. */
    private static final Map<Path, Integer> ABIS = new ConcurrentHashMap<>();

    public Confinement {
        readable = List.copyOf(readable);
    }

    public static Confinement of(Config root) {
        Config settings = root.getConfig("spg99.confinement");
        return new Confinement(
                settings.getBoolean("enabled"),
                settings.getInt("min-landlock-abi"),
                settings.getStringList("readable-paths").stream().map(Path::of).toList());
    }

    /**
     * Returns the Landlock ABI that confines servers, or 0 if they run unconfined. Blocks at the first call.
     *
     * @param directory gets the program, and is on the servers' file system
     * @throws TooOldException if the result is below {@code minAbi}
     */
    public int abi(Path directory) throws IOException {
        int abi = enabled ? probe(directory) : 0;
        if (abi < minAbi) {
            throw new TooOldException(
                    "spg99.confinement.min-landlock-abi is %d, but %s".formatted(minAbi, describe(abi)));
        }
        return abi;
    }

    /** Says what a result of {@link #abi} means, as the clause of a sentence. */
    public String describe(int abi) {
        if (abi > 0) {
            return "servers are confined with Landlock ABI " + abi;
        }
        return "servers are not confined, because "
                + (enabled ? "the kernel or the file system has no Landlock" : "spg99.confinement.enabled is false");
    }

    private static int probe(Path directory) throws IOException {
        Integer abi = ABIS.get(directory);
        if (abi == null) {
            abi = ask(ServerLauncher.install(directory), directory.toAbsolutePath());
            // Each pass of a repeated copy of the bucket has a temporary directory of its own.
            ABIS.keySet().removeIf(Files::notExists);
            ABIS.put(directory, abi);
        }
        return abi;
    }

    private static int ask(Path program, Path directory) throws IOException {
        List<String> command = List.of(program.toString(), "--probe", directory.toString());
        // The dynamic linker may print warnings before the answer.
        return Integer.parseInt(Programs.run(command, PostgresProcess.environment(), "", PROBE_LIMIT)
                .lines()
                .toList()
                .getLast());
    }

    /**
     * Returns a launch of the same server that can use only {@code access}, its data directory, and what every server
     * needs. Blocks briefly.
     */
    public PostgresProcess.Launch apply(PostgresProcess.Launch launch, AllowedPaths access) throws IOException {
        List<String> rules = rules(
                List.of(launch.binaries()), access.reading(preloaded(launch)).writing(launch.dataDirectory()));
        if (rules.isEmpty()) {
            return launch;
        }
        return new PostgresProcess.Launch(
                launch.binaries(),
                launch.user(),
                launch.dataDirectory(),
                launch.environment(),
                launch.settings(),
                launch.held(),
                launch.log(),
                rules);
    }

    /** Returns the same command, which can use only {@code access} and what the servers of these builds need. */
    public List<String> apply(List<String> command, List<PostgresBinaries> builds, AllowedPaths access)
            throws IOException {
        List<String> rules = rules(builds, access);
        List<String> confined = new ArrayList<>();
        if (!rules.isEmpty()) {
            confined.add(ServerLauncher.install(builds.getFirst().platformLibraries())
                    .toString());
            confined.addAll(rules);
            confined.add("--");
        }
        confined.addAll(command);
        return confined;
    }

    /** Returns the rules for the program. There are none if nothing is confined here. */
    private List<String> rules(List<PostgresBinaries> builds, AllowedPaths access) throws IOException {
        if (abi(builds.getFirst().platformLibraries()) == 0) {
            return List.of();
        }
        AllowedPaths all = access.reading(readable.toArray(Path[]::new));
        for (PostgresBinaries build : builds) {
            all = CommonAccess.of(build).and(all);
        }
        return all.rules();
    }

    private static Path[] preloaded(PostgresProcess.Launch launch) {
        return Stream.of(launch.environment().getOrDefault("LD_PRELOAD", "").split(":"))
                .map(launch.dataDirectory()::resolve)
                .toArray(Path[]::new);
    }

    /** The operator has required a Landlock ABI that this machine does not offer. */
    public static final class TooOldException extends IOException {
        private static final long serialVersionUID = 1L;

        private TooOldException(String message) {
            super(message);
        }
    }
}
