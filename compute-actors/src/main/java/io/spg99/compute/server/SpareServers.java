package io.spg99.compute.server;

import io.spg99.base.file.FileTree;
import io.spg99.base.thread.Blocking;
import io.spg99.compute.image.ImageKeys;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.PostgresProcess;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps PostgreSQL servers waiting for a generation to take them. A spare server has read its configuration and
 * allocated its memory, because that part of a start needs nothing of a database. For each major version in use, one is
 * kept ready for the image that was used last. It costs a process with its shared memory.
 */
final class SpareServers implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SpareServers.class);

    /** The next spare server starts after this delay, when the start that took the last one is probably over. */
    private static final Duration REFILL_DELAY = Duration.ofSeconds(1);

    /** A server needs about 10 ms from its launch until it is held. */
    private static final Duration HELD_DEADLINE = Duration.ofSeconds(30);

    private static final Duration STOP_DEADLINE = Duration.ofSeconds(3);

    /** Starts a held server for an image in a directory, which does not exist yet. */
    @FunctionalInterface
    interface Maker {
        PostgresProcess make(String image, Path directory) throws IOException;
    }

    /** Ends what runs in a directory, and removes it with all that belongs to it. */
    @FunctionalInterface
    interface Remover {
        void remove(Path directory) throws IOException;
    }

    private record Spare(String image, Path directory, PostgresProcess server) {}

    private final Path directory;
    private final Maker maker;
    private final Remover remover;
    private final Runnable charge;
    private final Map<PostgresMajor, Spare> waiting = new ConcurrentHashMap<>();

    /** The major versions that have had a spare server. Guarded by this. */
    private final Set<PostgresMajor> used = EnumSet.noneOf(PostgresMajor.class);

    private final ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(
            1, task -> Thread.ofPlatform().name("spare-servers").daemon().unstarted(task));

    /**
     * @param directory the parent of the spares' data directories, on the same file system as those of the generations.
     *     It is created when needed, and may have other servers too
     * @param charge reserves the memory of one more server, for each major version after the first
     */
    SpareServers(Path directory, Maker maker, Remover remover, Runnable charge) {
        this.charge = charge;
        this.directory = directory;
        this.maker = maker;
        this.remover = remover;
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /**
     * Takes the waiting server, if it has this image and these programs, and renames its directory to {@code pgdata}.
     * Does not wait.
     *
     * @throws IOException if the directory could not be renamed
     */
    Optional<PostgresProcess> take(String image, PostgresBinaries programs, Path pgdata) throws IOException {
        Spare spare = waiting.remove(programs.major());
        refill(image, REFILL_DELAY);
        if (spare == null) {
            return Optional.empty();
        }
        if (!spare.image().equals(image)
                || !spare.server().binaries().equals(programs)
                || !spare.server().isAlive()) {
            executor.execute(() -> remove(spare));
            return Optional.empty();
        }
        Files.move(spare.directory(), pgdata, StandardCopyOption.ATOMIC_MOVE);
        return Optional.of(spare.server());
    }

    /** Makes a server for {@code image} wait, unless one waits already. */
    void refill(String image, Duration delay) {
        if (!executor.isShutdown()) {
            executor.schedule(() -> make(image), delay.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    CompletableFuture<?> makeSoon(String image) {
        return Blocking.run(executor, () -> {
            makeNow(image);
            return image;
        });
    }

    /** Returns the process ID of the server that waits for this major version. */
    Optional<Long> waiting(PostgresMajor major) {
        return Optional.ofNullable(waiting.get(major))
                .map(spare -> spare.server().pid());
    }

    private void make(String image) {
        try {
            makeNow(image);
        } catch (IOException e) {
            LOG.warn("cannot prepare a spare server, so the next start will be slower: directory={}", directory, e);
        }
    }

    /**
     * Makes a server for {@code image} wait, unless one waits already. Blocks.
     *
     * @throws IOException with PostgreSQL's reason, if the server does not start
     */
    synchronized void makeNow(String image) throws IOException {
        PostgresMajor major = ImageKeys.majorOf(image);
        if (waiting.containsKey(major)) {
            return;
        }
        if (used.add(major) && used.size() > 1) {
            charge.run();
        }
        // The directory must be exclusive, because removing it kills the processes that run in it.
        Path place = directory.resolve(UUID.randomUUID().toString());
        try {
            FileTree.makeOpen(directory);
            Spare spare = new Spare(image, place, maker.make(image, place));
            spare.server().held().toCompletableFuture().get(HELD_DEADLINE.toMillis(), TimeUnit.MILLISECONDS);
            waiting.put(major, spare);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException | ExecutionException e) {
            removeDirectory(place);
            throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
        } catch (TimeoutException e) {
            removeDirectory(place);
            throw new IOException("PostgreSQL did not start in time: limit=" + HELD_DEADLINE, e);
        }
    }

    private void remove(Spare spare) {
        Blocking.awaitEnd(spare.server().stop(PostgresProcess.Stop.IMMEDIATE, Duration.ZERO), STOP_DEADLINE)
                .ifPresent(e -> LOG.debug("a spare server does not end: directory={}", spare.directory(), e));
        removeDirectory(spare.directory());
    }

    private void removeDirectory(Path place) {
        try {
            remover.remove(place);
        } catch (IOException e) {
            LOG.warn("a spare server's directory could not be removed: directory={}", place, e);
        }
    }

    /** Ends the waiting servers and removes their files. Blocks, some milliseconds if all is well. */
    @Override
    public void close() {
        Blocking.shutDown(
                executor,
                STOP_DEADLINE,
                () -> LOG.warn("a spare server is still being prepared: directory={}", directory));
        PostgresMajor.ALL.forEach(
                major -> Optional.ofNullable(waiting.remove(major)).ifPresent(this::remove));
        try {
            Files.deleteIfExists(directory);
        } catch (DirectoryNotEmptyException e) {
            LOG.debug("others have spare servers there: directory={}", directory);
        } catch (IOException e) {
            LOG.warn("the spare servers' directory could not be removed: directory={}", directory, e);
        }
    }
}
