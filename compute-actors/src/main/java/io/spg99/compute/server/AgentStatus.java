package io.spg99.compute.server;

import io.spg99.compute.image.BaseImages;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.readthrough.ReadThroughFigures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import java.util.Optional;

/**
 * The status that a generation's agent gives to the extension spg99 at each sample. It is a JSON file in PGDATA, which
 * a function of the extension reads.
 *
 * <p>The file is overwritten in place, because a new file each second would slow the starts of other servers (ext4
 * without a journal). All numbers are padded, so that only digits change, and a reader finds valid JSON even during a
 * write.
 */
record AgentStatus(
        int generation, String profile, String timeline, Lsn snapshot, long cacheLimit, ReadThroughFigures cache) {

    /** @param cache empty if nothing is read through */
    static AgentStatus of(GenerationSpec spec, Lsn snapshot, Optional<ReadThroughFigures> cache) {
        ServerProfile profile = spec.profile();
        String timeline = spec.base().timeline().value();
        ReadThroughFigures figures = cache.orElse(ReadThroughFigures.NONE);
        return new AgentStatus(
                spec.generation(), profile.name(), timeline, snapshot, profile.cacheLimitBytes(), figures);
    }

    AgentStatus withCacheLimit(long bytes) {
        return new AgentStatus(generation, profile, timeline, snapshot, bytes, cache);
    }

    String json() {
        return String.format(
                Locale.ROOT,
                "{\"generation\":%10d,\"profile\":\"%s\",\"timeline\":\"%s\",\"snapshot_lsn\":%20s,"
                        + "\"cache_hits\":%19d,\"cache_misses\":%19d,\"cache_read_ahead\":%19d,\"cache_evictions\":%19d,"
                        + "\"cache_resident\":%19d,\"cache_changed\":%19d,\"cache_limit\":%19d}%n",
                generation,
                profile,
                timeline,
                Long.toUnsignedString(snapshot.value()),
                cache.hits(),
                cache.misses(),
                cache.aheadBlocks(),
                cache.evictedBlocks(),
                cache.residentBlocks(),
                cache.dirtyBlocks(),
                cacheLimit);
    }

    void write(Path pgdata) throws IOException {
        Path file = pgdata.resolve(BaseImages.STATUS_FILE);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.wrap(json().getBytes(StandardCharsets.US_ASCII)), 0);
        }
    }
}
