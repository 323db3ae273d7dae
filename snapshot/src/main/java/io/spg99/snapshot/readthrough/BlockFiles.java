package io.spg99.snapshot.readthrough;

import io.spg99.base.file.DurableFiles;
import io.spg99.postgres.OsUser;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Creates the relation files of one data directory and writes blocks into them. Files are named by their index in the
 * {@link PresenceMap}. Any thread may call it, and calls block on the disk.
 */
final class BlockFiles {

    /** Creating a file takes about this long. The creator may be another process, which sends no signal at the end. */
    private static final Duration CREATION_POLL = Duration.ofNanos(200_000);

    private final Path pgdata;
    private final OsUser user;
    private final PresenceMap map;
    private final Duration creationLimit;

    /** Writers share it, and {@link #close} takes it alone. It guards {@link #closed}. */
    private final ReadWriteLock writing = new ReentrantReadWriteLock();

    private boolean closed;

    /** @param creationLimit how long to wait for another thread or process that is creating a file */
    BlockFiles(Path pgdata, OsUser user, PresenceMap map, Duration creationLimit) {
        this.pgdata = pgdata;
        this.user = user;
        this.map = map;
        this.creationLimit = creationLimit;
    }

    /** Waits for the running writes, and makes all later ones fail. */
    void close() {
        writing.writeLock().lock();
        try {
            closed = true;
        } finally {
            writing.writeLock().unlock();
        }
    }

    private Path path(int file) {
        return pgdata.resolve(map.file(file).path());
    }

    void write(int file, int first, ByteBuffer content) throws IOException {
        write(List.of(new FilePiece(file, first, content.remaining() / RelationFile.BLOCK)), content);
    }

    /** Writes {@code content}, which has the blocks of the pieces in their order. The caller has claimed them. */
    void write(List<FilePiece> pieces, ByteBuffer content) throws IOException {
        writing.readLock().lock();
        try {
            if (closed) {
                throw new IOException("the agent has ended: pgdata=" + pgdata);
            }
            writePieces(pieces, content);
        } finally {
            writing.readLock().unlock();
        }
    }

    private void writePieces(List<FilePiece> pieces, ByteBuffer content) throws IOException {
        Map<Integer, FileChannel> open = new HashMap<>();
        try {
            for (FilePiece piece : pieces) {
                FileChannel channel = open.get(piece.file());
                if (channel == null) {
                    createIfAbsent(piece.file());
                    channel = FileChannel.open(path(piece.file()), StandardOpenOption.WRITE);
                    open.put(piece.file(), channel);
                }
                int length = piece.count() * RelationFile.BLOCK;
                long position = (long) piece.first() * RelationFile.BLOCK;
                ByteBuffer part = content.slice(content.position(), length);
                while (part.hasRemaining()) {
                    position += channel.write(part, position);
                }
                content.position(content.position() + length);
            }
        } finally {
            for (FileChannel channel : open.values()) {
                channel.close();
            }
        }
    }

    /** Creates the sparse file unless it exists. If another thread or process is creating it, waits for that. */
    void createIfAbsent(int file) throws IOException {
        long deadline = System.nanoTime() + creationLimit.toNanos();
        while (!map.changePlace(file, PresenceMap.ABSENT, PresenceMap.CREATING)) {
            int place = map.place(file);
            if (place == PresenceMap.HERE || place == PresenceMap.GONE) {
                return;
            }
            if (System.nanoTime() - deadline > 0) {
                throw new IOException("who makes a file does not finish: file="
                        + map.file(file).path());
            }
            LockSupport.parkNanos(CREATION_POLL.toNanos());
        }
        Path path = path(file);
        boolean created = false;
        try {
            Files.createFile(path, DurableFiles.PRIVATE_FILE);
            user.own(path);
            try (RandomAccessFile sparse = new RandomAccessFile(path.toFile(), "rw")) {
                sparse.setLength((long) map.blocks(file) * RelationFile.BLOCK);
            }
            created = true;
        } finally {
            if (created) {
                map.markCreated(file);
            } else {
                map.changePlace(file, PresenceMap.CREATING, PresenceMap.ABSENT);
            }
        }
    }
}
