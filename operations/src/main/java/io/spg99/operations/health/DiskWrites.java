package io.spg99.operations.health;

import io.spg99.base.thread.Blocking;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Writes and syncs a small file on each file system of a node. Only a write finds a file system that is frozen, or that
 * ext4 has made read-only after an error. Each file system has one write at a time, on its own thread, because such a
 * write cannot be interrupted. The limits count examinations and not seconds, so that a pause of the machine does not
 * look like a disk fault. One thread calls this class.
 */
final class DiskWrites {

    /** A write begins in every second examination at most. */
    private static final int EVERY = 2;

    /** A write hangs if its device has finished no other write in this many examinations. */
    private static final int MOST_WITHOUT_PROGRESS = 5;

    /** This limit applies if the device is unknown, as with NFS or btrfs. Such a file system may only be busy. */
    private static final int MOST_WITHOUT_COUNTER = 15;

    /** A sync on a busy disk can wait behind gigabytes, but not for ever. */
    private static final int MOST_WHILE_BUSY = 60;

    /**
     * With less free space, a failed write may mean a full disk. The error's text cannot tell, because it is localized.
     */
    private static final long LEAST_FREE_BYTES = 1 << 20;

    private static final int FILE_BYTES = 4096;

    /** The field of a block device's {@code stat} that counts the finished writes. */
    private static final int FINISHED_WRITES = 4;

    private final Executor threads;
    private final Function<Path, OptionalLong> finishedWrites;
    private final Map<String, Watched> disks = new HashMap<>();

    DiskWrites() {
        this(write -> Thread.ofPlatform().daemon().name("disk-check").start(write), DiskWrites::finishedWrites);
    }

    /** @param finishedWrites returns how many writes the device of a directory has finished, if that is known */
    DiskWrites(Executor threads, Function<Path, OptionalLong> finishedWrites) {
        this.threads = threads;
        this.finishedWrites = finishedWrites;
    }

    /** Returns why each file system cannot be written, by its name. It waits for no write. */
    Map<String, String> examine(List<Disks.Mount> mounts) {
        Map<String, String> failures = new HashMap<>();
        for (Disks.Mount mount : mounts) {
            disks.computeIfAbsent(mount.name(), name -> new Watched())
                    .examine(scratch(mount))
                    .ifPresent(why -> failures.put(mount.name(), why));
        }
        return failures;
    }

    /** A file directly in {@code objects} would be an object. */
    private static Path scratch(Disks.Mount mount) {
        return mount.name().equals("objects") ? mount.directory().resolve(".tmp") : mount.directory();
    }

    private final class Watched {

        private CompletableFuture<Optional<String>> write = CompletableFuture.completedFuture(Optional.empty());

        /** The examinations since that write began, and since its device last finished a write. */
        private int age = EVERY;

        private int withoutProgress;
        private OptionalLong finished = OptionalLong.empty();

        /** The last failure, which stays until a write succeeds. */
        private Optional<String> failure = Optional.empty();

        Optional<String> examine(Path directory) {
            age++;
            if (write.isDone()) {
                failure = write.exceptionally(unexpected -> Optional.empty()).join();
                if (age >= EVERY) {
                    age = 0;
                    withoutProgress = 0;
                    finished = finishedWrites.apply(directory);
                    write = Blocking.run(threads, () -> write(directory));
                }
            } else if (hangs(directory)) {
                failure = Optional.of("a write does not end");
            }
            return failure;
        }

        private boolean hangs(Path directory) {
            OptionalLong now = finishedWrites.apply(directory);
            withoutProgress = now.equals(finished) ? withoutProgress + 1 : 0;
            finished = now;
            return age >= MOST_WHILE_BUSY
                    || withoutProgress >= (now.isPresent() ? MOST_WITHOUT_PROGRESS : MOST_WITHOUT_COUNTER);
        }
    }

    /** Returns why the write has failed, without the path, because anybody can read health. */
    private static Optional<String> write(Path directory) {
        // The file is unlinked as soon as it is open.
        try (FileChannel file = FileChannel.open(
                directory.resolve(Disks.CHECK_FILE + UUID.randomUUID()),
                StandardOpenOption.CREATE_NEW,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
            file.write(ByteBuffer.allocate(FILE_BYTES));
            file.force(false);
            return Optional.empty();
        } catch (NoSuchFileException | AccessDeniedException e) {
            // The measurement of the disk reports these, if the node needs the directory.
            return Optional.empty();
        } catch (IOException e) {
            String reason = String.valueOf(e instanceof FileSystemException named ? named.getReason() : e.getMessage());
            boolean isShortage = directory.toFile().getUsableSpace() < LEAST_FREE_BYTES
                    || Stream.of("No space left", "quota exceeded", "Too many open files")
                            .anyMatch(reason::contains);
            return isShortage ? Optional.empty() : Optional.of(reason);
        }
    }

    static OptionalLong finishedWrites(Path directory) {
        try {
            // The two numbers of a device are interleaved, as makedev(3) describes.
            long device = (Long) Files.getAttribute(directory, "unix:dev");
            long major = (device >> 8) & 0xfff;
            long minor = (device & 0xff) | ((device >> 12) & 0xffffff00L);
            String stat = Files.readString(Path.of("/sys/dev/block/" + major + ":" + minor + "/stat"));
            return OptionalLong.of(Long.parseLong(stat.strip().split(" +", -1)[FINISHED_WRITES]));
        } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
            return OptionalLong.empty();
        }
    }
}
