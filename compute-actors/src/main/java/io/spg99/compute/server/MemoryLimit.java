package io.spg99.compute.server;

import io.spg99.compute.spec.ServerProfile;
import io.spg99.postgres.NativeLibrary;
import io.spg99.postgres.PostgresMajor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps a server that needs too much memory from harming the node. The library {@code spg99_memory} fails the
 * statement that would exceed the profile. If the machine runs out of memory anyway, {@link OomScore} decides which
 * server the kernel ends.
 *
 * @param library empty if the limit is turned off
 */
record MemoryLimit(Optional<Path> library) {

    private static final String NAME = "spg99_memory";

    static MemoryLimit install(boolean enabled, PostgresMajor major, Path libraries) throws IOException {
        return new MemoryLimit(enabled ? Optional.of(NativeLibrary.install(NAME, major, libraries)) : Optional.empty());
    }

    /** Returns the line of {@code postgresql.conf} that sets the limit, or an empty string. */
    String setting(ServerProfile profile) {
        return library.isPresent() ? "spg99.memory_limit = " + profile.memoryMb() + "MB" : "";
    }

    /** Returns a copy of a server's environment with what the limit needs. Blocks. */
    Map<String, String> addTo(Map<String, String> environment, Path pgdata) throws IOException {
        Map<String, String> all = new HashMap<>(environment);

        if (library.isPresent()) {
            String entry = NativeLibrary.preloadEntry(NAME, library.get(), pgdata);
            all.merge("LD_PRELOAD", entry, (others, own) -> others + ":" + own);
        }
        return all;
    }
}
