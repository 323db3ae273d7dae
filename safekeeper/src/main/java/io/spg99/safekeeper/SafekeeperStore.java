package io.spg99.safekeeper;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.file.FileTree;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.safekeeper.log.FileWalDisk;
import io.spg99.safekeeper.log.SpareSegments;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The directory of one Safekeeper, locked for as long as this object lives.
 *
 * <pre>
 * lock                 held by the one process that uses the directory
 * spare/               segments to come
 * timelines/ID/        control file and segments of a timeline
 * </pre>
 */
record SafekeeperStore(Path timelinesDirectory, FileChannel lockFile, SpareSegments spares) implements Closeable {

    /** @throws IOException if the directory cannot be used, or another instance uses it */
    static SafekeeperStore open(Path directory) throws IOException {
        DurableFiles.createDirectories(directory);
        // The directory has the data of all tenants, and the secret of the Unix socket.
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
        FileChannel lockFile =
                FileChannel.open(directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            if (tryLock(lockFile) == null) {
                throw new IOException("another Safekeeper uses this directory: directory=" + directory);
            }
            Path timelines = directory.resolve("timelines");
            DurableFiles.createDirectories(timelines);
            return new SafekeeperStore(timelines, lockFile, new SpareSegments(directory.resolve("spare")));
        } catch (IOException e) {
            lockFile.close();
            throw e;
        }
    }

    private static @Nullable FileLock tryLock(FileChannel file) throws IOException {
        try {
            return file.tryLock();
        } catch (OverlappingFileLockException e) {
            return null;
        }
    }

    /** Timelines that have a directory. */
    List<TimelineId> timelines() throws IOException {
        return FileTree.children(timelinesDirectory).stream()
                .flatMap(file -> TimelineId.parse(String.valueOf(file.getFileName())).stream())
                .toList();
    }

    FileWalDisk disk(TimelineId timeline, int segmentSize) throws IOException {
        return FileWalDisk.of(directory(timeline), segmentSize, spares);
    }

    /** Returns null if the timeline was never created here. */
    @Nullable
    FileWalDisk existingDisk(TimelineId timeline) throws IOException {
        return FileWalDisk.existing(directory(timeline), spares);
    }

    void delete(TimelineId timeline) throws IOException {
        FileWalDisk.delete(directory(timeline));
    }

    private Path directory(TimelineId timeline) {
        return timelinesDirectory.resolve(timeline.value());
    }

    @Override
    public void close() throws IOException {
        spares.close();
        lockFile.close();
    }
}
