package io.spg99.benchmarks.workload;

import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.PageserverTime;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import io.spg99.harness.WriterAgent;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.postgres.wal.record.WalRecordWalker;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;

/** Follows the snapshots of the demo database from outside. Its writer must keep running meanwhile. */
public final class SnapshotWatch implements AutoCloseable {

    private static final Duration INTERVAL = Duration.ofMillis(100);

    /** The objects are listed this often, because tails of the WAL are soon replaced. */
    private static final int INTERVALS_PER_LISTING = 10;

    /** The Pageserver counts as busy in an interval if it replays for more than this share of it. */
    private static final double BUSY = 0.05;

    /** A snapshot that is due begins sooner than this. */
    private static final Duration IDLE = Duration.ofSeconds(3);

    private record Positions(Lsn wal, Lsn snapshot) {}

    private final DevProcess dev;
    private final ObjectStore objects;
    private final TimelineId timeline;
    private final boolean forcesCheckpoints;
    private final Connection connection;
    private final PageserverTime time;
    private final Set<String> keys = new HashSet<>();

    private Positions first;
    private Positions last;
    private PageserverTime.Reading firstUsed;
    private PageserverTime.Reading lastUsed;
    private long began;
    private long lastLook;
    private long lastBusy;
    private long busyNanos;
    private int snapshots;
    private long archivedBytes;
    private long snapshotBytes;
    private LongSummaryStatistics lags = new LongSummaryStatistics();

    /** @param forcesCheckpoints for a load that writes too little WAL to cause any */
    public SnapshotWatch(DevProcess dev, ObjectStore objects, boolean forcesCheckpoints)
            throws IOException, SQLException {
        this.dev = dev;
        this.objects = objects;
        this.timeline = CommonSteps.timeline(dev);
        this.forcesCheckpoints = forcesCheckpoints;
        this.connection = dev.connect();
        this.time = new PageserverTime(dev, timeline);
        this.first = this.last = positions(connection);
        this.firstUsed = this.lastUsed = time.read();
        this.began = this.lastLook = System.nanoTime();
        list();
    }

    /** Forgets what it has counted so far. */
    public void restart() throws IOException {
        list();
        first = last;
        firstUsed = lastUsed;
        began = lastLook;
        busyNanos = 0;
        snapshots = 0;
        archivedBytes = 0;
        snapshotBytes = 0;
        lags = new LongSummaryStatistics();
    }

    /** Returns when a snapshot has some of the WAL that is written from now on. */
    public void awaitNewWal() throws Exception {
        Lsn from = last.wal();
        until(() -> last.snapshot().isAfter(from));
    }

    /** Returns at the first snapshot at which both the count and the time are reached. */
    public void awaitSnapshots(int count, Duration least) throws Exception {
        while (snapshots < count || lastLook - began < least.toNanos()) {
            int seen = snapshots;
            until(() -> snapshots > seen);
        }
    }

    /**
     * After the last write, returns when less than {@code lag} bytes of the WAL are in no snapshot. A Pageserver that
     * has found no checkpoint waits for further WAL, so it gets some that changes no block.
     */
    public void awaitCatchUp(long lag) throws Exception {
        Lsn end = positions(connection).wal();
        WriterAgent.ofDemo(dev).checkpoint();
        lastBusy = System.nanoTime();
        until(() -> {
            boolean caughtUp = end.minus(last.snapshot()) < lag;
            if (!caughtUp && lastLook - lastBusy > IDLE.toNanos()) {
                WriterAgent.ofDemo(dev)
                        .number("SELECT count(pg_logical_emit_message(true, 'padding', repeat('x', %d)))"
                                .formatted(lag));
                lastBusy = System.nanoTime();
            }
            return caughtUp;
        });
    }

    /** Keeps counting until the condition holds. */
    public void until(Callable<Boolean> condition) throws Exception {
        long start = System.nanoTime();
        for (int looks = 1; !condition.call(); looks++) {
            if (System.nanoTime() - start > MeasuredDatabase.LIMIT.toNanos()) {
                throw new IllegalStateException(
                        "the snapshots do not advance: " + last + " limit=" + MeasuredDatabase.LIMIT);
            }
            if (forcesCheckpoints && looks % INTERVALS_PER_LISTING == 2) {
                WriterAgent.ofDemo(dev).checkpoint();
            }
            Thread.sleep(INTERVAL);
            boolean advanced = look();
            if (advanced || looks % INTERVALS_PER_LISTING == 0) {
                list();
            }
        }
    }

    /** Returns whether there is a new snapshot. */
    private boolean look() throws IOException, SQLException {
        Positions now = positions(connection);
        PageserverTime.Reading used = time.read();
        long at = System.nanoTime();
        if (used.since(lastUsed).replaying() > BUSY * (at - lastLook)) {
            busyNanos += at - lastLook;
            lastBusy = at;
        }
        boolean advanced = now.snapshot().isAfter(last.snapshot());
        if (advanced) {
            snapshots++;
        }
        lags.accept(now.wal().minus(now.snapshot()));
        last = now;
        lastUsed = used;
        lastLook = at;
        return advanced;
    }

    private static Positions positions(Connection connection) throws SQLException {
        return Queries.one(
                connection,
                "SELECT wal_lsn, coalesce(snapshot_lsn, '0/0') FROM spg99.status",
                row -> new Positions(Lsn.parse(row.getString(1)), Lsn.parse(row.getString(2))));
    }

    private void list() throws IOException {
        String prefix = "timelines/" + timeline.value() + "/";
        for (ListedObject object : objects.describe(prefix)) {
            if (!keys.add(object.key())) {
                continue;
            }
            if (object.key().startsWith(prefix + "wal/") || object.key().startsWith(prefix + "tail/")) {
                archivedBytes += object.bytes();
            } else {
                snapshotBytes += object.bytes();
            }
        }
    }

    /** Reads the WAL of the counted snapshots from the archive. */
    public ReplayFigures cost() throws IOException {
        Manifest newest = new SnapshotStore(objects, timeline).newest().orElseThrow();
        int segmentSize = newest.segmentSize();
        WalArchive archive = new WalArchive(objects, timeline, segmentSize);
        TimelineBase base = new TimelineBase(timeline, newest.systemIdentifier(), segmentSize, Lsn.ZERO, new byte[0]);
        WalHistory history = archive.end(base, first.snapshot()).history();
        ChangedBlocks blocks = new ChangedBlocks();
        WalRecordWalker walker =
                WalRecordWalker.withListener(newest.systemIdentifier(), segmentSize, history, first.snapshot(), blocks);
        archive.read(base, history, first.snapshot(), last.snapshot(), walker::accept);
        return new ReplayFigures(
                replayedBytes(),
                blocks.count(),
                Duration.ofNanos(busyNanos),
                Duration.ofNanos(lastUsed.since(firstUsed).total()));
    }

    private long replayedBytes() {
        return last.snapshot().minus(first.snapshot());
    }

    public String describeWork() {
        double seconds = (lastLook - began) / 1e9;
        return "%d snapshots in %.1f s, while the writer made %.1f MB/s; seconds of CPU: %s"
                .formatted(
                        snapshots,
                        seconds,
                        last.wal().minus(first.wal()) / 1e6 / seconds,
                        lastUsed.since(firstUsed).nanos().entrySet().stream()
                                .map(kind -> "%s %.2f".formatted(kind.getKey(), kind.getValue() / 1e9))
                                .collect(Collectors.joining(", ")));
    }

    public String describeLag() {
        return "WAL in no snapshot: mean %.1f MB, most %.1f MB".formatted(lags.getAverage() / 1e6, lags.getMax() / 1e6);
    }

    /** The archive counts against the WAL that was written, and the snapshots against the WAL in them. */
    public String describeUploads() {
        double archive = (double) archivedBytes / last.wal().minus(first.wal());
        double layers = (double) snapshotBytes / replayedBytes();
        return "%.2f bytes for each byte of WAL (archive %.2f, snapshots %.2f)"
                .formatted(archive + layers, archive, layers);
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
