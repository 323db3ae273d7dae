package io.spg99.snapshot.readthrough;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives back the disk space of blocks that a sweep has claimed, and keeps the program running that punches the holes.
 * {@link #start} and {@link #remove} need the lock of {@link ClockSweep}. Any thread may call the other methods.
 */
final class BlockRemover {

    /** All parts of the agent log under one name. */
    private static final Logger LOG = LoggerFactory.getLogger(ReadThrough.class);

    private final Path pgdata;
    private final Path shared;
    private final PresenceMap map;
    private final CacheLimit limit;
    private final BooleanSupplier closed;

    private final AtomicLong freed = new AtomicLong();

    /** The program that punches holes. It is started when it is first needed, and again after it has failed. */
    private volatile @Nullable HolePunch punch;

    BlockRemover(Path pgdata, Path shared, PresenceMap map, CacheLimit limit, BooleanSupplier closed) {
        this.pgdata = pgdata;
        this.shared = shared;
        this.map = map;
        this.limit = limit;
        this.closed = closed;
    }

    /** Starts the program unless it runs. A sweep calls this before its first claim, so that no read waits for a start. */
    void start() throws IOException {
        if (punch == null) {
            punch = HolePunch.start(pgdata, shared);
            if (closed.getAsBoolean()) {
                stop(); // The agent's own call may have come before the program started.
            }
        }
    }

    /** Punches out claimed blocks and releases them. Returns false if the file system has no holes. */
    boolean remove(int file, int first, int end) throws IOException {
        HolePunch program = Objects.requireNonNull(punch);
        map.countEviction(file);
        try {
            long offset = (long) first * RelationFile.BLOCK;
            program.punch(map.file(file).path(), offset, (long) (end - first) * RelationFile.BLOCK);
            limit.countEvicted(end - first);
            freed.addAndGet(end - first);
            return true;
        } catch (HolePunch.NoHolesException e) {
            limit.lift();
            LOG.warn(
                    "what is read stays on the disk until the generation ends, whatever the cache's limit: "
                            + "pgdata={} {}",
                    pgdata,
                    e.getMessage());
            return false;
        } catch (IOException e) {
            // The program may have ended. The next eviction starts another.
            punch = null;
            closeAfterFailure(program, e);
            throw e;
        } finally {
            // The blocks are missing after a failure too, because some of them may have been punched out.
            for (int block = first; block < end; block++) {
                map.change(file, block, PresenceMap.FILLING, PresenceMap.MISSING);
            }
        }
    }

    private static void closeAfterFailure(HolePunch failed, IOException reason) {
        try {
            failed.close();
        } catch (IOException e) {
            reason.addSuppressed(e);
        }
    }

    /** Returns how many blocks were removed since {@link #resetFreed}. */
    long freed() {
        return freed.get();
    }

    void resetFreed() {
        freed.set(0);
    }

    /** Ends the program that punches holes. It takes no lock, so that it does not wait for a running eviction. */
    void stop() throws IOException {
        HolePunch running = punch;
        if (running != null) {
            running.close();
        }
    }
}
