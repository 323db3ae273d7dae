package io.spg99.storage.safekeeper;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Writes WAL as segment files under PostgreSQL's names, for the {@code pg_wal} of a new generation. The files have their
 * full size (sparse) and are not synced: a compute's disk is a cache.
 */
public final class WalSegmentFiles implements WalSink, Closeable {

    private static final int READ_BUFFER = 128 << 10;

    private final Path directory;
    private final WalHistory history;
    private final int segmentSize;
    private boolean readable;
    private long open = -1;
    private @Nullable FileChannel channel;

    /** @param history lineage of the WAL; a segment's file is named after the newest generation that begins in or before it */
    public WalSegmentFiles(Path directory, WalHistory history, int segmentSize) {
        this.directory = directory;
        this.history = history;
        this.segmentSize = segmentSize;
    }

    /** Returns an instance for the {@code pg_wal} of a server that may already be running, as another user. */
    public static WalSegmentFiles forServer(Path pgWal, WalHistory history, int segmentSize) {
        WalSegmentFiles files = new WalSegmentFiles(pgWal, history, segmentSize);
        files.readable = true;
        return files;
    }

    @Override
    public void accept(Lsn at, ByteBuffer bytes) throws IOException {
        Lsn next = at;
        while (bytes.hasRemaining()) {
            int offset = next.offset(segmentSize);
            ByteBuffer part = bytes.slice();
            part.limit(Math.min(part.remaining(), segmentSize - offset));
            int length = part.remaining();
            FileChannel file = segment(next.segment(segmentSize));
            while (part.hasRemaining()) {
                file.write(part, offset + part.position());
            }
            bytes.position(bytes.position() + length);
            next = next.plus(length);
        }
    }

    /** Returns a supplier of the WAL that was written to these files. It works after {@link #close} too. */
    public WalSupplier written() {
        return (from, to, sink) -> {
            try (FileChannel file = FileChannel.open(path(from.segment(segmentSize)))) {
                ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(READ_BUFFER, to.minus(from)));
                for (Lsn at = from; at.isBefore(to); ) {
                    buffer.clear().limit((int) Math.min(buffer.capacity(), to.minus(at)));
                    int length = file.read(buffer, at.offset(segmentSize));
                    if (length < 0) {
                        throw new EOFException("a WAL file is too short: directory=" + directory + " position=" + at);
                    }
                    sink.accept(at, buffer.flip());
                    at = at.plus(length);
                }
            }
        };
    }

    private Path path(long segment) {
        return directory.resolve(
                WalSegmentName.of(history.generationOfSegment(segment, segmentSize), segment, segmentSize));
    }

    private FileChannel segment(long segment) throws IOException {
        FileChannel file = channel;
        if (file == null || open != segment) {
            close();
            if (readable && !Files.exists(path(segment))) {
                FileTree.writeReadable(path(segment), new byte[0]);
            }
            file = FileChannel.open(path(segment), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            channel = file;
            open = segment;
            if (file.size() < segmentSize) {
                // The last byte gives the file its size.
                file.write(ByteBuffer.allocate(1), segmentSize - 1L);
            }
        }
        return file;
    }

    @Override
    public void close() throws IOException {
        FileChannel file = channel;
        channel = null;
        if (file != null) {
            file.close();
        }
    }
}
