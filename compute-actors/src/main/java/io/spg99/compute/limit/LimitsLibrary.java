package io.spg99.compute.limit;

import io.spg99.postgres.NativeLibrary;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresMajor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * The library {@code spg99_limits}, which enforces {@link WriteLimits}. It maps a file of the data directory that has
 * the two limits as 64-bit integers in the machine's byte order.
 */
public record LimitsLibrary(Path path) {

    /** The name of both the library and the file. */
    private static final String NAME = "spg99_limits";

    public static LimitsLibrary install(PostgresMajor major, Path libraries) throws IOException {
        return new LimitsLibrary(NativeLibrary.install(NAME, major, libraries));
    }

    /** Writes the file, which a server needs to start. A running server sees the change at once. Blocks. */
    public static void write(Path pgdata, WriteLimits limits, OsUser user) throws IOException {
        ByteBuffer content = ByteBuffer.allocate(2 * Long.BYTES).order(ByteOrder.nativeOrder());
        content.putLong(limits.storageBytes()).putLong(limits.walRate());
        user.writePrivate(pgdata.resolve(NAME), content.array());
    }

    /** Returns a copy of a server's environment that preloads this library before all others. Blocks. */
    public Map<String, String> addTo(Map<String, String> environment, Path pgdata) throws IOException {
        Map<String, String> all = new HashMap<>(environment);
        String entry = NativeLibrary.preloadEntry(NAME, path, pgdata);
        all.merge("LD_PRELOAD", entry, (others, own) -> own + ":" + others);
        return all;
    }
}
