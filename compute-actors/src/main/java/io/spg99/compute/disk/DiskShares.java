package io.spg99.compute.disk;

import io.spg99.base.file.DiskSize;
import io.spg99.postgres.OsUser;
import io.spg99.snapshot.readthrough.ReadThroughFigures;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures what the servers of a node take on its disk, and gives each its {@link FreeSpaceFloors floor}. The servers compare the
 * free space with their floors themselves, so a fast writer cannot overrun the next round. The class has a thread of its
 * own, because a node's other threads may all be waiting for object storage. Any thread may call it.
 */
public final class DiskShares implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DiskShares.class);

    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration TIGHT_INTERVAL = Duration.ofMillis(250);

    private static final int TIGHT_RESERVES = 2;

    /** A writer leaves up to this many further reserves for its WAL that is in no snapshot. */
    private static final int RESERVES_FOR_WAL = 4;

    /** A database that takes less than this part of the reserve has not filled the disk. */
    private static final int NOTABLE_PARTS = 8;

    /**
     * The database that takes most of the disk.
     *
     * @param bytes what it has written and still needs, with its WAL that is in no snapshot
     * @param holdsBack whether the disk is so full that statements of some database wait or fail
     */
    public record Largest(String databaseId, long bytes, boolean holdsBack) {}

    private final File disk;
    private final Function<Path, Optional<ReadThroughFigures>> caches;
    private final Map<Path, DiskShare> shares = new ConcurrentHashMap<>();
    private final CountDownLatch closed = new CountDownLatch(1);

    private volatile boolean hasStorage;
    private volatile Runnable makeRoom = () -> {};
    private volatile Optional<Largest> largest = Optional.empty();

    /**
     * @param directory holds the data directories
     * @param caches returns the figures of a data directory's cache, if it has one
     */
    public DiskShares(Path directory, Function<Path, Optional<ReadThroughFigures>> caches) {
        this.disk = directory.toFile();
        this.caches = caches;
    }

    /** Gives a new data directory the floor of a database that holds little. Call it before the server starts. Blocks. */
    public static void prepare(Path pgdata, OsUser user) throws IOException {
        File directory = pgdata.toFile();
        long total = DiskSize.of(directory);
        long floor = FreeSpaceFloors.least(total);
        long credit = DiskShare.credit(directory.getUsableSpace() - floor);
        DiskFile.create(
                pgdata,
                new DiskFile.Rule(floor, credit, FreeSpaceFloors.reserve(total), DiskShare.SHORT_PATIENCE, 0, 0),
                user);
    }

    /**
     * Returns the free bytes that caches leave on a disk of this size, even within their shares. It is less than the
     * reserve, so that the writes of one database cannot displace the caches of the others.
     */
    public static long leftByCaches(long totalBytes) {
        return FreeSpaceFloors.reserve(totalBytes) / 4 * 3;
    }

    /** Must be called at most once. */
    public void start() {
        Thread.ofPlatform().name("disk-shares").daemon().start(this::run);
    }

    /** Lets writers leave room for what a Safekeeper or a Pageserver on this disk needs for their WAL. */
    public void shareWithStorage() {
        hasStorage = true;
    }

    /** Runs {@code task} in each round in which a statement has lacked room. It must not block. */
    public void whenShort(Runnable task) {
        makeRoom = task;
    }

    /** @param tenant empty for the system database, which is never held back */
    public void add(Path pgdata, String databaseId, Optional<String> tenant) {
        shares.put(pgdata, new DiskShare(pgdata, databaseId, tenant, () -> caches.apply(pgdata), System.nanoTime()));
    }

    public void remove(Path pgdata) {
        shares.remove(pgdata);
    }

    public Optional<DiskShare> of(Path pgdata) {
        return Optional.ofNullable(shares.get(pgdata));
    }

    /** Returns empty if no database takes a notable part of the disk. */
    public Optional<Largest> largest() {
        return largest;
    }

    private void run() {
        try {
            Duration pause = INTERVAL;
            while (!closed.await(pause.toMillis(), TimeUnit.MILLISECONDS)) {
                try {
                    pause = divide(DiskSize.of(disk), disk.getUsableSpace(), System.nanoTime())
                            ? TIGHT_INTERVAL
                            : INTERVAL;
                } catch (RuntimeException e) {
                    LOG.warn("the disk was not divided among the servers: directory={}", disk, e);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Makes one round, and returns whether the disk is so full that a floor may soon matter. */
    boolean divide(long total, long measuredFree, long now) {
        // A file system that reports no size is not limited.
        long free = total == 0 ? Long.MAX_VALUE / 2 : measuredFree;
        long reserve = FreeSpaceFloors.reserve(total);
        boolean tight = free < TIGHT_RESERVES * reserve;
        List<DiskShare> all = List.copyOf(shares.values());
        all.forEach(share -> attempt(share, () -> share.look(now, tight)));
        FreeSpaceFloors floors = new FreeSpaceFloors(
                total, all.stream().flatMap(share -> share.claim().stream()).toList());
        all.forEach(share -> attempt(
                share, () -> share.apply(floors, total, free, hasStorage ? RESERVES_FOR_WAL * reserve : 0, now)));
        boolean holdsBack = all.stream().anyMatch(DiskShare::isHeldBack);
        if (holdsBack) {
            makeRoom.run();
        }
        largest = all.stream()
                .flatMap(share ->
                        share.claim().map(claim -> new Largest(share.databaseId(), claim.bytes(), holdsBack)).stream())
                .max(Comparator.comparingLong(Largest::bytes))
                .filter(found -> found.bytes() >= reserve / NOTABLE_PARTS);
        return tight;
    }

    private interface Work {
        void run() throws IOException;
    }

    /** A directory may be removed at any time. Otherwise the next round tries again. */
    private static void attempt(DiskShare share, Work work) {
        try {
            work.run();
        } catch (IOException e) {
            LOG.debug("cannot update a server's share of the disk: database={}", share.databaseId(), e);
        }
    }

    @Override
    public void close() {
        closed.countDown();
    }
}
