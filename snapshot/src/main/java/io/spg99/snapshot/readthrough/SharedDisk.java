package io.spg99.snapshot.readthrough;

import io.spg99.base.file.DiskSize;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lends the free space of a disk to the caches on it, and takes it back when anything else needs it. All caches may
 * borrow the same amount, so the one that has borrowed most gives back first.
 *
 * <p>The amount follows the measured free space, which includes whatever else is written to the disk. The class has a
 * thread of its own, because a node's other threads may all be waiting for object storage. Any thread may call it.
 */
public final class SharedDisk implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SharedDisk.class);

    /** A kubelet evicts pods when less than 15 % of a disk is free, and the page cache leaves a fifth. */
    private static final int RESERVE_PARTS = 4;

    /** The bytes that a file system which reports no size is taken to lack, so that it lends nothing. */
    private static final long UNKNOWN_SHORTAGE = 16L << 30;

    /** A Safekeeper limits WAL below 256 MiB or a quarter of the disk. */
    private static final long SMALL_DISK_RESERVE = 512L << 20;

    /** More blocks than any disk has. */
    private static final long ANY_ROOM = 1L << 50;

    /** A cache that fills at full speed can take about this many blocks (1 GiB) in a quiet interval. */
    private static final long NEAR_BLOCKS = 1L << 17;

    /** Idle files may take this part of the free space within the reserve, or a well-filled disk could have none. */
    private static final int IDLE_PARTS = 16;

    private static final Duration BUSY_INTERVAL = Duration.ofMillis(100);

    /** This interval applies while all caches are far below their shares. */
    private static final Duration QUIET_INTERVAL = Duration.ofSeconds(1);

    /**
     * What one cache has and may get, in blocks.
     *
     * @param size of the database at its start
     * @param kept see {@link CacheLimit#keptBlocks}
     */
    record Claim(long share, boolean borrows, long size, long resident, long kept) {

        long borrowed() {
            return borrows ? Math.max(0, resident - share) : 0;
        }

        /** A database that is smaller than its share needs only its own size. */
        long unusedShare() {
            return Math.max(0, Math.min(share, size) - resident);
        }

        long returnedAt(long loan) {
            return Math.max(0, borrowed() - Math.max(loan, kept - share));
        }
    }

    /** Files that no server uses. Their space counts as free, so they go before any cache must give something back. */
    public interface IdleFiles {

        /** Returns what they take, with those that are still being deleted. */
        long bytes();

        /** Begins to delete as many as is needed for the rest to fit. Does not block. */
        void shrinkTo(long bytes);
    }

    private final Supplier<List<ReadThrough>> caches;
    private volatile Optional<IdleFiles> idle = Optional.empty();
    private final CountDownLatch closed = new CountDownLatch(1);

    /** @param caches returns those that are on the disk now */
    public SharedDisk(Supplier<List<ReadThrough>> caches) {
        this.caches = caches;
    }

    /**
     * Begins to lend. The caches give up a part of their shares rather than fill the disk. Must be called at most once.
     *
     * @param nearlyFull returns for the size of a disk the free space at which health warns, both in bytes
     * @param leastFree returns for the size of a disk the free space at which they do so, both in bytes
     */
    public void start(Path directory, LongUnaryOperator nearlyFull, LongUnaryOperator leastFree) {
        Thread.ofPlatform().name("shared-disk").daemon().start(() -> run(directory.toFile(), nearlyFull, leastFree));
    }

    /** Limits these files from now on. */
    public void limit(IdleFiles files) {
        idle = Optional.of(files);
    }

    private void run(File disk, LongUnaryOperator nearlyFull, LongUnaryOperator leastFree) {
        try {
            Duration pause = Duration.ZERO;
            while (!closed.await(pause.toMillis(), TimeUnit.MILLISECONDS)) {
                pause = QUIET_INTERVAL;
                try {
                    long total = DiskSize.of(disk);
                    long free = disk.getUsableSpace();
                    long warned = nearlyFull.applyAsLong(total);
                    long lendable = idle.map(files -> shrink(files, total, free, warned))
                            .orElse(0L);
                    long spare = total == 0 ? -UNKNOWN_SHORTAGE : free + lendable - reserve(total, warned);
                    long room = total == 0 ? ANY_ROOM : (free - leastFree.applyAsLong(total)) / RelationFile.BLOCK;
                    if (lend(spare / RelationFile.BLOCK, room)) {
                        pause = BUSY_INTERVAL;
                    }
                } catch (RuntimeException e) {
                    LOG.warn("the limits of the block caches were not adjusted: directory={}", disk, e);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the bytes that are never lent: more than any other user of the disk wants to be free. */
    static long reserve(long total, long nearlyFull) {
        return Math.max(total / RESERVE_PARTS, leastReserve(total, nearlyFull));
    }

    /** With less free space, a warning or a limit on WAL is near. */
    private static long leastReserve(long total, long nearlyFull) {
        return Math.max(2 * nearlyFull, Math.min(SMALL_DISK_RESERVE, total / 2));
    }

    /** Limits the idle files to what is not needed, and returns how many of their bytes the caches may claim. */
    static long shrink(IdleFiles files, long total, long free, long nearlyFull) {
        long taken = files.bytes();
        long withinReserve = Math.max(0, free + taken - leastReserve(total, nearlyFull)) / IDLE_PARTS;
        long beyondReserve = free + taken - reserve(total, nearlyFull);
        files.shrinkTo(Math.min(total / 2, Math.max(withinReserve, beyondReserve)));
        return Math.max(0, taken - withinReserve);
    }

    /**
     * Sets the limits of all caches, starts the evictions that are due, and returns whether any cache borrows or may soon
     * do so.
     *
     * @param spare the free blocks beyond the reserve; negative if less than the reserve is free
     */
    boolean lend(long spare) {
        return lend(spare, ANY_ROOM);
    }

    /** @param room the blocks that the caches may still take, even within their shares */
    boolean lend(long spare, long room) {
        List<ReadThrough> all = caches.get();
        List<Claim> claims = all.stream().map(ReadThrough::claim).toList();
        long loan = loan(claims, spare);
        long most = most(claims, room);
        long unclaimed = Math.max(
                0, spare - claims.stream().mapToLong(Claim::unusedShare).sum());
        for (int i = 0; i < all.size(); i++) {
            all.get(i).lend(loan, most);
            all.get(i).fillUpTo(claims.get(i).share + claims.get(i).borrowed() + unclaimed);
        }
        return claims.stream()
                .anyMatch(claim -> (claim.borrows && claim.resident > claim.share / 2)
                        || (room < NEAR_BLOCKS && claim.unusedShare() > Math.max(0, room)));
    }

    /** Returns how many blocks any one cache may have, whatever its share is. The largest gives back first. */
    static long most(List<Claim> claims, long room) {
        long largest = claims.stream().mapToLong(Claim::resident).max().orElse(0);
        return room >= 0
                ? largest + room
                : highestThatReturns(
                        -room,
                        largest,
                        most -> claims.stream()
                                .mapToLong(claim -> Math.max(0, claim.resident - Math.max(most, claim.kept)))
                                .sum());
    }

    /** Returns how many blocks each cache may have beyond its share, so that all can still fill their shares. */
    static long loan(List<Claim> claims, long spare) {
        long room = spare - claims.stream().mapToLong(Claim::unusedShare).sum();
        long largest = claims.stream().mapToLong(Claim::borrowed).max().orElse(0);
        if (room >= 0) {
            return largest + room;
        }
        return highestThatReturns(
                -room,
                largest,
                loan -> claims.stream()
                        .mapToLong(claim -> claim.returnedAt(loan))
                        .sum());
    }

    /** This is a binary search for the highest limit at which the caches give back enough. */
    private static long highestThatReturns(long wanted, long largest, LongUnaryOperator returnedAt) {
        long low = 0;
        long high = largest;
        while (low < high) {
            long middle = (low + high + 1) / 2;
            if (returnedAt.applyAsLong(middle) >= wanted) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Returns what the caches hold beyond their shares. */
    public long borrowedBytes() {
        return caches.get().stream()
                        .mapToLong(cache -> cache.claim().borrowed())
                        .sum()
                * RelationFile.BLOCK;
    }

    /** Returns what the caches can still fetch within their shares. */
    public long unusedShareBytes() {
        return caches.get().stream()
                        .mapToLong(cache -> cache.claim().unusedShare())
                        .sum()
                * RelationFile.BLOCK;
    }

    @Override
    public void close() {
        closed.countDown();
    }
}
