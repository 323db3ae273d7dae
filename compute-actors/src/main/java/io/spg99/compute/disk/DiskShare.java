package io.spg99.compute.disk;

import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.readthrough.ReadThroughFigures;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** One server's part of the node's disk. Any thread may call the public methods, and they do not block. */
public final class DiskShare {

    private static final long MIB = 1 << 20;

    /** Caches give room back within this time, and a server gets new credit. */
    static final Duration SHORT_PATIENCE = Duration.ofSeconds(3);

    /** A snapshot or the drop of a slot gives room back within this time. */
    static final Duration LONG_PATIENCE = Duration.ofSeconds(60);

    /** A snapshot of less WAL frees nothing that is worth a wait. */
    private static final long NOTABLE_LAG = 8 * MIB;

    /** The Safekeepers and the cache free their space a moment after the snapshot. */
    private static final long AFTER_SNAPSHOT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A server keeps this much WAL even without a slot ({@code wal_keep_size}). */
    private static final long USUAL_WAL = 128 * MIB;

    private static final long HELD_BACK_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** An idle server's report is read at this interval while the disk has room. Its files are measured less often. */
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long MEASURE_IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Measuring a server takes at most this part of the time, however many files it has. */
    private static final int MEASURING_PARTS = 50;

    private final Path pgdata;
    private final String databaseId;
    private final Optional<String> tenant;
    private final Supplier<Optional<ReadThroughFigures>> cache;

    private volatile DiskUse use = DiskUse.NONE;
    private volatile DiskFile.Report report = DiskFile.Report.NONE;
    private volatile long snapshotEnd;

    /** The free bytes above the server's floor, which is negative below it. */
    private volatile long room = Long.MAX_VALUE / 2;

    // Only the thread of DiskShares uses the following fields. The times are those of System.nanoTime.

    private Optional<DiskFile.Rule> rule = Optional.empty();

    /** What the server had written at the last measurement, or -1. */
    private long measuredWritten = -1;

    private long measuredAt;
    private long measuringTook;
    private long lookedAt;
    private long activeAt;
    private long laggedAt;

    /** @param tenant empty for the system database, which has no floor */
    DiskShare(
            Path pgdata,
            String databaseId,
            Optional<String> tenant,
            Supplier<Optional<ReadThroughFigures>> cache,
            long now) {
        this.pgdata = pgdata;
        this.databaseId = databaseId;
        this.tenant = tenant;
        this.cache = cache;
        this.measuredAt = now;
        this.lookedAt = now;
        this.activeAt = now;
        this.laggedAt = now - AFTER_SNAPSHOT_NANOS;
    }

    /** Returns the bytes of the server's files that are not in its cache. */
    public long bytesBesideCache() {
        return use.files();
    }

    /** Returns whether a statement has lately waited or failed because of the disk. */
    public boolean isHeldBack() {
        long at = report.shortAtNanos();
        return at != 0 && System.nanoTime() - at < HELD_BACK_NANOS;
    }

    /** Takes the end of a writer's newest snapshot. */
    public void onSnapshot(Lsn end) {
        snapshotEnd = end.value();
    }

    /** Returns the server's own WAL that is in no snapshot, and that the Safekeepers therefore keep. */
    private long lagBytes() {
        DiskFile.Report known = report;
        return Math.max(0, known.walEnd() - Math.max(known.walStart(), snapshotEnd));
    }

    /** Returns whether a snapshot would give a server that is held back more room. */
    public boolean needsSnapshot() {
        return isHeldBack() && lagBytes() >= NOTABLE_LAG;
    }

    /** Returns the bytes that the server may still add. */
    public long roomBytes() {
        return Math.max(0, room);
    }

    /** Returns the bytes of WAL on this disk. */
    public long walBytes() {
        return use.wal();
    }

    /**
     * Returns how much WAL a slot may keep on this disk, if it keeps so much now. A slot is not given up for a shortage
     * that the server's other files have caused.
     */
    public long slotLimit(long keptBytes) {
        DiskUse known = use;
        return Math.max(keptBytes + room, Math.max(USUAL_WAL, known.written() - known.wal()));
    }

    String databaseId() {
        return databaseId;
    }

    Optional<FreeSpaceFloors.Claim> claim() {
        return tenant.map(name -> new FreeSpaceFloors.Claim(name, use.written() + lagBytes()));
    }

    /**
     * Reads the server's report if that is due, and measures its files if they may have changed. Blocks.
     *
     * @param tight whether the disk is so full that a floor may soon matter
     */
    void look(long now, boolean tight) throws IOException {
        if (!tight && now - lookedAt < Math.min(lookedAt - activeAt, LONGEST_PAUSE_NANOS)) {
            return;
        }
        lookedAt = now;
        DiskFile.Report read = DiskFile.read(pgdata);
        if (!read.equals(report)) {
            activeAt = now;
        }
        report = read;
        // Files also shrink without a write, as when a sort ends or a checkpoint removes WAL.
        boolean mayHaveChanged = read.written() != measuredWritten
                || now - measuredAt >= (tight ? LONGEST_PAUSE_NANOS : MEASURE_IDLE_NANOS)
                || measuredAt - activeAt < AFTER_SNAPSHOT_NANOS;
        if (mayHaveChanged && now - measuredAt >= MEASURING_PARTS * measuringTook) {
            long began = System.nanoTime();
            use = DiskUse.measure(pgdata, cache.get());
            // A pause of this process must not leave the server without new credit for minutes.
            measuringTook = Math.min(System.nanoTime() - began, SHORT_PATIENCE.toNanos() / 2 / MEASURING_PARTS);
            measuredAt = now;
            measuredWritten = read.written();
        }
    }

    /** Gives the server its floor, if that has changed. Blocks. */
    void apply(FreeSpaceFloors floors, long total, long free, long mostForWal, long now) throws IOException {
        DiskFile.Rule next = claim().map(claim -> ruleFor(claim, floors, total, free, mostForWal, now))
                .orElse(DiskFile.Rule.NONE);
        // On a disk with much room, a change of rank alone is not worth a write for each idle server.
        boolean isDue = lookedAt == now
                || rule.filter(old -> old.snapshotEnd() == next.snapshotEnd()).isEmpty();
        if (measuredWritten >= 0 && isDue && !rule.equals(Optional.of(next))) {
            DiskFile.write(pgdata, next);
            rule = Optional.of(next);
        }
    }

    private DiskFile.Rule ruleFor(
            FreeSpaceFloors.Claim claim, FreeSpaceFloors floors, long total, long free, long mostForWal, long now) {
        long reserve = FreeSpaceFloors.reserve(total);
        long floor = floors.of(claim) / MIB * MIB;
        // A slot reaches its limit a little before the writes of its database stop for good.
        room = free - floor - reserve / 32;
        if (lagBytes() >= NOTABLE_LAG) {
            laggedAt = now;
        }
        boolean mayGetRoom =
                now - laggedAt < AFTER_SNAPSHOT_NANOS || use.wal() > Math.max(USUAL_WAL * 5 / 4, use.written() / 2);
        return new DiskFile.Rule(
                floor,
                measuredWritten + credit(free - floor),
                Math.max(floor, reserve),
                mayGetRoom ? LONG_PATIENCE : SHORT_PATIENCE,
                snapshotEnd,
                mostForWal);
    }

    /** Returns how much a server may write at its own floor before it has to be measured again. */
    static long credit(long roomBytes) {
        return Math.clamp(roomBytes / 4 / MIB, 1, 64) * MIB;
    }
}
