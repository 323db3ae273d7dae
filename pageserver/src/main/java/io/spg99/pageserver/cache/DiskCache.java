package io.spg99.pageserver.cache;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.base.file.DiskSize;
import io.spg99.base.file.DurableFiles;
import io.spg99.base.file.FileTree;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.pages.PageKeys;
import java.io.EOFException;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chunks in a directory, up to a size limit. Any thread may call it, and all methods block. No method fails: a chunk that
 * cannot be written or read is simply not in the cache.
 */
final class DiskCache {

    private static final Logger LOG = LoggerFactory.getLogger(DiskCache.class);

    /** Warnings are at least this far apart, because a damaged disk would otherwise fill the log. */
    private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

    private record Found(CacheChunk chunk, int length, FileTime written) {}

    private final Path directory;
    private final long limit;
    private final ChunkIndex index;
    private final Counter damaged;
    private final AtomicLong temporaryFiles = new AtomicLong();
    private final AtomicLong nextWarningNanos = new AtomicLong(System.nanoTime());

    /** Takes over the chunks that an earlier run has left, and deletes all other files. */
    DiskCache(Path directory, long limit, MeterRegistry meters) {
        this.directory = directory;
        this.limit = limit;
        this.index = new ChunkIndex(limit / 2);
        this.damaged = Counter.builder("spg99.page.cache.damaged")
                .description("Chunks that were dropped because their file was missing or damaged")
                .register(meters);
        Gauge.builder("spg99.page.cache.bytes", index, ChunkIndex::bytes)
                .description("Size of the Pageserver's cache")
                .register(meters);
        Gauge.builder("spg99.page.cache.limit.bytes", () -> limit)
                .description("Limit of the Pageserver's cache")
                .register(meters);
        try {
            scan();
        } catch (IOException | UncheckedIOException e) {
            warn("the page cache cannot be read", directory, e);
        }
    }

    private void scan() throws IOException {
        List<Found> found = new ArrayList<>();
        for (Path timeline : FileTree.children(createPrivate(directory))) {
            if (!Files.isDirectory(timeline)) {
                delete(timeline);
                continue;
            }
            for (Path file : FileTree.children(timeline)) {
                BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
                int length = attributes.isRegularFile() ? ChunkFile.length(attributes.size()) : 0;
                CacheChunk.ofFile(String.valueOf(timeline.getFileName()), String.valueOf(file.getFileName()))
                        .filter(chunk -> length > 0)
                        .ifPresentOrElse(
                                chunk -> found.add(new Found(chunk, length, attributes.lastModifiedTime())),
                                () -> delete(file));
            }
        }
        found.sort(Comparator.comparing(Found::written));
        found.forEach(each -> index.add(each.chunk(), each.length()));
        index.shrinkTo(limit, Optional.empty()).forEach(this::deleteFile);
    }

    /** The cache has the data of all tenants, which PostgreSQL's user must not read. */
    private static Path createPrivate(Path directory) throws IOException {
        return Files.createDirectories(directory, DurableFiles.PRIVATE_DIRECTORY);
    }

    List<TimelineId> timelines() {
        return index.timelines();
    }

    boolean contains(CacheChunk chunk) {
        return index.contains(chunk);
    }

    /** Whether the timeline has less than half of the cache. */
    boolean isWithinShare(TimelineId timeline) {
        return index.isWithinShare(timeline);
    }

    /** Returns a whole chunk. */
    Optional<byte[]> read(CacheChunk chunk) {
        byte[] content = new byte[index.use(chunk)];
        return content.length > 0 && read(chunk, 0, content.length, content, 0)
                ? Optional.of(content)
                : Optional.empty();
    }

    /**
     * Copies {@code count} bytes, from byte {@code from} of the chunk on, to {@code into} at {@code at}.
     *
     * @return false if the cache does not have these bytes
     */
    boolean read(CacheChunk chunk, int from, int count, byte[] into, int at) {
        int length = index.use(chunk);
        if (length == 0) {
            return false;
        }
        Path file = directory.resolve(chunk.file());
        try {
            if (from + count > length) {
                throw new EOFException("the chunk has only " + length + " bytes");
            }
            ChunkFile.read(file, chunk, length, from, count, into, at);
            return true;
        } catch (IOException e) {
            // A chunk that is no longer in the index was evicted meanwhile.
            if (index.remove(chunk)) {
                damaged.increment();
                warn("a chunk of the page cache is damaged, and is fetched again", file, e);
                if (Files.notExists(file)) {
                    removeMissing(chunk.timeline());
                }
                delete(file);
            }
            return false;
        }
    }

    /** Files are seldom deleted alone, and a pull would skip the others while the index still has them. */
    private void removeMissing(TimelineId timeline) {
        index.chunksOf(timeline).stream()
                .filter(chunk -> Files.notExists(directory.resolve(chunk.file())))
                .forEach(index::remove);
    }

    /** Returns false if there is no room for the chunk. */
    boolean put(CacheChunk chunk, byte[] content) {
        Path file = directory.resolve(chunk.file());
        Path temporary = file.resolveSibling("new-" + temporaryFiles.incrementAndGet());
        try {
            createPrivate(Objects.requireNonNull(file.getParent()));
            File disk = directory.toFile();
            long room = Math.min(limit, DiskRoom.forCache(index.bytes() + disk.getUsableSpace(), DiskSize.of(disk)));
            Optional<TimelineId> growing = Optional.of(chunk.timeline());
            index.shrinkTo(room - ChunkIndex.charge(content.length), growing).forEach(this::deleteFile);
            if (content.length == 0 || room < ChunkIndex.charge(content.length)) {
                return false;
            }
            ChunkFile.write(temporary, chunk, content);
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
            index.add(chunk, content.length);
            // Other threads may have used the same room.
            index.shrinkTo(limit, growing).forEach(this::deleteFile);
            return true;
        } catch (IOException e) {
            warn("the page cache cannot be written, so more reads go to the bucket", file, e);
            delete(temporary);
            return false;
        }
    }

    void remove(CacheChunk chunk) {
        if (index.remove(chunk)) {
            deleteFile(chunk);
        }
    }

    void removeObject(String key) {
        removeObjects(PageKeys.timelineOf(key), key::equals);
    }

    void removeObjects(TimelineId timeline, Predicate<String> keys) {
        index.chunksOf(timeline).stream()
                .filter(chunk -> keys.test(chunk.key()))
                .forEach(this::remove);
    }

    void removeTimeline(TimelineId timeline) {
        index.chunksOf(timeline).forEach(index::remove);
        delete(directory.resolve(timeline.value()));
    }

    private void deleteFile(CacheChunk chunk) {
        delete(directory.resolve(chunk.file()));
    }

    private void delete(Path path) {
        try {
            FileTree.delete(path);
        } catch (IOException e) {
            warn("a file of the page cache cannot be deleted", path, e);
        }
    }

    private void warn(String what, Path path, Exception cause) {
        long now = System.nanoTime();
        long next = nextWarningNanos.get();
        if (now - next >= 0 && nextWarningNanos.compareAndSet(next, now + WARNING_INTERVAL.toNanos())) {
            LOG.warn("{}: path={} reason={}", what, path, cause.toString());
        }
    }
}
