package io.spg99.benchmarks.history;

import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.DemoStatus;
import io.spg99.benchmarks.workload.Healing;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.harness.DevProcess;
import io.spg99.harness.PostgresProcesses;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** What random updates of single rows upload on one platform, and how long a branch and a crash then take. */
public final class UploadWork {

    /** The rows have 170 bytes, which compress by half. */
    private static final int ROWS_PER_MEGABYTE = 5376;

    private static final int ROWS_PER_COMMIT = 20;
    private static final String SNAPSHOTS = "snapshots/";

    /**
     * @param ratio the bytes that are uploaded for each byte of WAL in the long run
     */
    record Result(double ratio, Duration branch, Duration crash) {}

    /** @param meanLag the WAL after the newest snapshot, on average */
    private record Uploads(double ratio, long meanLag) {}

    private final String name;
    private final DevProcess dev;
    private final PlatformDatabase database;

    UploadWork(String name, DevProcess dev, int megabytes) {
        this(name, dev, new PlatformDatabase(dev, dev.get("database"), megabytes * ROWS_PER_MEGABYTE));
    }

    /** @param database the demo database */
    public UploadWork(String name, DevProcess dev, PlatformDatabase database) {
        this.name = name;
        this.dev = dev;
        this.database = database;
    }

    /** @param script a new file */
    Result measure(int rate, Duration duration, Path script) throws Exception {
        CommonSteps.executeAndClose(
                database.connect(),
                "CREATE TABLE pgbench_accounts WITH (fillfactor = 90) AS SELECT aid, 0 AS abalance,"
                        + " encode(sha512(aid::text::bytea), 'hex') AS filler FROM generate_series(1, "
                        + database.accounts() + ") aid",
                "ALTER TABLE pgbench_accounts ADD PRIMARY KEY (aid)",
                "VACUUM (FREEZE, ANALYZE) pgbench_accounts");
        database.rest();
        Uploads uploads = watch(new FutureTask<>(() -> updateRows(database.pgbench(), rate, duration, script)));
        database.rest();
        write(uploads.meanLag());
        Duration branch = database.copyToFirstRow();
        DemoStatus before = DemoStatus.of(dev);
        ProcessHandle.of(PostgresProcesses.postmaster(dev.data(), before.id()))
                .orElseThrow()
                .destroyForcibly();
        Duration crash = Healing.heal(
                dev,
                "UPDATE pgbench_accounts SET abalance = (" + Healing.laterGeneration(before.generation())
                        + ") WHERE aid = 1");
        System.out.printf(
                "%s: after the mean lag of %.0f MB, a branch took %d ms and a crash %d ms%n",
                name, uploads.meanLag() / 1e6, branch.toMillis(), crash.toMillis());
        return new Result(uploads.ratio(), branch, crash);
    }

    /** Runs updates of the existing accounts, and returns the bytes that they upload for each byte of WAL. */
    public double ratio(FutureTask<?> updates) throws Exception {
        return watch(updates).ratio();
    }

    /** Updates {@code rate} random accounts a second on any server, and returns how many it has updated. */
    public long updateRows(PgBench server, int rate, Duration duration, Path script) throws IOException {
        Files.writeString(script, update(ROWS_PER_COMMIT));
        List<String> options = List.of("--rate=" + Math.ceilDiv(rate, ROWS_PER_COMMIT), "--file=" + script);
        return (long) server.run(2, duration, options).ends().size() * ROWS_PER_COMMIT;
    }

    private String update(int rows) {
        return "UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = ANY (ARRAY(SELECT random(1, %d) FROM generate_series(1, %d)))"
                .formatted(database.accounts(), rows);
    }

    /** Lists the objects every second while the load runs, because tails of the WAL are soon replaced. */
    private Uploads watch(FutureTask<?> load) throws Exception {
        ObjectStore objects = LocalObjectStore.forReading(dev.data().resolve("objects"));
        SnapshotStore store = new SnapshotStore(objects, CommonSteps.timeline(dev));
        String prefix = "timelines/" + database.timeline() + "/";
        Lsn from = walEnd();
        Set<String> old = Set.copyOf(objects.list(prefix));
        Map<String, Long> added = new HashMap<>();
        LongSummaryStatistics lags = new LongSummaryStatistics();
        Thread.ofPlatform().daemon().start(load);
        do {
            TimeUnit.SECONDS.sleep(1);
            noteNewObjects(objects, prefix, old, added);
            lags.accept(DemoStatus.of(dev).snapshotLag());
        } while (!load.isDone());
        load.get();
        long wal = walEnd().minus(from);
        // The snapshot of the wake can appear during the load, and has none of its WAL.
        if (store.newest().filter(last -> last.end().isAfter(from)).isEmpty()) {
            System.out.println(
                    name + ": the load made no snapshot, so that of a stop counts; raise --seconds or --rate");
            database.rest();
            noteNewObjects(objects, prefix, old, added);
        }
        return report(store, added, from, wal, (long) lags.getAverage());
    }

    private static void noteNewObjects(ObjectStore objects, String prefix, Set<String> old, Map<String, Long> added)
            throws IOException {
        for (ListedObject object : objects.describe(prefix)) {
            if (!old.contains(object.key())) {
                added.put(object.key().substring(prefix.length()), object.bytes());
            }
        }
    }

    /** The WAL after the last snapshot is not paid for yet, so the ratio counts snapshots against the WAL in them. */
    private Uploads report(SnapshotStore store, Map<String, Long> added, Lsn from, long wal, long meanLag)
            throws IOException {
        List<String> snapshots = added.keySet().stream()
                .filter(key -> key.startsWith(SNAPSHOTS))
                .map(key -> key.substring(SNAPSHOTS.length()))
                .sorted()
                .toList();
        long all = sum(added, key -> true);
        long archive = sum(added, key -> key.startsWith("wal/") || key.startsWith("tail/"));

        Manifest last = store.read(snapshots.getLast());
        // The name of a layer begins with its time. Later layers belong to a snapshot that is not complete.
        String newest = "layers/%012X~".formatted(last.madeAtMillis());
        long unfinished = sum(added, key -> key.startsWith("layers/") && key.compareTo(newest) > 0);
        double ratio = (double) archive / wal
                + (double) (all - archive - unfinished) / last.end().minus(from);
        System.out.printf(
                "%s: %.0f MB of WAL, %d snapshots, %.0f MB uploaded, of which %.0f MB are WAL: ratio %.1f, and %.1f in the long run%n",
                name, wal / 1e6, snapshots.size(), all / 1e6, archive / 1e6, (double) all / wal, ratio);

        return new Uploads(ratio, meanLag);
    }

    private static long sum(Map<String, Long> sizes, Predicate<String> keys) {
        return sizes.keySet().stream().filter(keys).mapToLong(sizes::get).sum();
    }

    private void write(long walBytes) throws SQLException {
        Lsn end = walEnd().plus(walBytes);
        try (Connection connection = database.connect()) {
            while (walEnd(connection).isBefore(end)) {
                AgentStatements.execute(connection, update(1000));
            }
        }
    }

    private Lsn walEnd() throws SQLException {
        try (Connection connection = database.connect()) {
            return walEnd(connection);
        }
    }

    public static Lsn walEnd(Connection connection) throws SQLException {
        return Lsn.parse(AgentStatements.column(connection, "SELECT pg_current_wal_lsn()")
                .getFirst());
    }
}
