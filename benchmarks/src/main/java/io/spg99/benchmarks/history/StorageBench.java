package io.spg99.benchmarks.history;

import com.github.luben.zstd.Zstd;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.harness.DevProcess;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * How much object storage holds of a database after many random updates, beside what the same blocks take when they are
 * compressed once, as layers are. The row {@code uploads} is {@link UploadWork}, beside a platform that stores whole
 * blocks after a fixed amount of WAL.
 */
@Command(
        name = "storage",
        footer = "spg99 bench storage --megabytes 100",
        description = "Size of what object storage holds of a database after random"
                + " updates, beside its live data compressed, and what such updates upload.")
public final class StorageBench extends Benchmark {

    private static final Duration SNAPSHOT_LIMIT = Duration.ofMinutes(10);
    private static final Duration RETENTION = Duration.ofSeconds(5);
    private static final int BLOCK = 8192;

    /** Blocks are compressed in groups of this size, as in a layer. */
    private static final int GROUP = 8 * BLOCK;

    private static final int LEVEL = 1;

    /** The table's rows have 140 bytes, so seven fit into a kilobyte. */
    private static final int ROWS_PER_MEGABYTE = 7 * 1024;

    private enum Row {
        SIZE,
        UPLOADS
    }

    @Option(
            names = "--rows",
            split = ",",
            defaultValue = "size,uploads",
            description = "What to measure: size, uploads (default: ${DEFAULT-VALUE}).")
    private List<Row> measured = List.of();

    @Option(names = "--rate", description = "Updates a second for the row uploads (default: ${DEFAULT-VALUE}).")
    private int rate = 10000;

    @Option(names = "--seconds", description = "Length of those updates on each platform (default: ${DEFAULT-VALUE}).")
    private int seconds = 200;

    @Option(names = "--megabytes", description = "Size of the table (default: ${DEFAULT-VALUE}).")
    private int megabytes = 500;

    @Option(names = "--updates", description = "Random updates (default: ${DEFAULT-VALUE}).")
    private int updates = 1000000;

    @Option(names = "--batch", description = "Updates in one transaction (default: ${DEFAULT-VALUE}).")
    private int batch = 10000;

    @Override
    public void measure(Path directory) throws Exception {
        if (measured.contains(Row.SIZE)) {
            measureSize(directory);
        }
        if (measured.contains(Row.UPLOADS)) {
            UploadWork.Result fixed = uploads(
                    "fixed", directory, Map.of("SPG99_MAX_WAL_FOR_SNAPSHOT", "0", "SPG99_MAX_MANIFEST_VERSION", "2"));
            UploadWork.Result byCost = uploads("by-cost", directory, Map.of());
            System.out.printf(
                    "%d MB, %d updates a second: %.1f bytes uploaded for each byte of WAL, and %.1f with a fixed gap"
                            + " and whole blocks."
                            + " A branch takes %.2f times as long, and a crash %.2f times%n",
                    megabytes,
                    rate,
                    byCost.ratio(),
                    fixed.ratio(),
                    (double) byCost.branch().toNanos() / fixed.branch().toNanos(),
                    (double) byCost.crash().toNanos() / fixed.crash().toNanos());
        }
    }

    private UploadWork.Result uploads(String name, Path directory, Map<String, String> environment) throws Exception {
        System.out.println("starting the platform " + name + " in " + directory);
        try (DevProcess dev = DevProcess.start(directory.resolve(name), environment, "--idle-timeout", "never")) {
            return new UploadWork(name, dev, megabytes)
                    .measure(rate, Duration.ofSeconds(seconds), directory.resolve(name + ".sql"));
        }
    }

    private void measureSize(Path directory) throws Exception {
        System.out.println("starting the platform in " + directory);
        Map<String, String> environment = Map.of("SPG99_SNAPSHOT_RETENTION", RETENTION.toSeconds() + "s");
        try (DevProcess dev = DevProcess.start(directory.resolve("dev"), environment, "--idle-timeout", "never")) {
            measure(dev);
        }
    }

    private void measure(DevProcess dev) throws Exception {
        int rows = megabytes * ROWS_PER_MEGABYTE;
        System.out.println("filling");
        CommonSteps.executeAndClose(
                dev.connect(),
                "CREATE TABLE big (id int PRIMARY KEY, v text)",
                "INSERT INTO big SELECT i, md5(i::text) || md5((-i)::text) || repeat('x', 30)"
                        + " FROM generate_series(1, " + rows + ") i");
        CommonSteps.sleep(dev, dev.get("database"), SNAPSHOT_LIMIT);
        report(dev, "filled");
        for (int done = 0; done < updates; done += batch) {
            CommonSteps.executeAndClose(
                    dev.connect(),
                    "UPDATE big SET v = md5(random()::text) || md5(random()::text) || repeat('y', 30) WHERE id IN"
                            + " (SELECT 1 + floor(random() * " + rows + ")::int FROM generate_series(1, "
                            + Math.min(batch, updates - done) + "))");
        }
        CommonSteps.sleep(dev, dev.get("database"), SNAPSHOT_LIMIT);
        report(dev, "updated");
        dropHistory(dev);
        double ratio = report(dev, "merged");
        System.out.printf(
                "%d MB, %d updates: object storage holds %.2f times the compressed live data, WAL aside%n",
                megabytes, updates, ratio);
    }

    /** Returns when only the newest snapshot is left, and perhaps the one before it as a spare. */
    private static void dropHistory(DevProcess dev) throws IOException, InterruptedException {
        String path = "/v2/tenants/" + dev.get("tenant") + "/dbs/" + dev.get("database");
        int status =
                dev.api().call("PATCH", path, "{\"history_retention\":\"0\"}").status();
        if (status >= 300) {
            throw new IllegalStateException("the retention was not changed: status=" + status);
        }
        ObjectStore objects = new LocalObjectStore(dev.data().resolve("objects"));
        String snapshots = "timelines/" + CommonSteps.timeline(dev) + "/snapshots/";
        long limit = System.nanoTime() + SNAPSHOT_LIMIT.toNanos();
        while (objects.list(snapshots).size() > 2) {
            if (System.nanoTime() > limit) {
                throw new IllegalStateException("nothing was deleted that was replaced: " + objects.list(snapshots));
            }
            TimeUnit.MILLISECONDS.sleep(500);
        }
    }

    private static double report(DevProcess dev, String when) throws IOException {
        TimelineId timeline = CommonSteps.timeline(dev);
        Path objects = dev.data().resolve("objects");
        ObjectStore held = new LocalObjectStore(objects);
        String prefix = "timelines/" + timeline + "/";
        long wal = held.size(prefix + "wal/") + held.size(prefix + "tail/");
        long rest = held.size(prefix) - wal;
        SnapshotStore store = new SnapshotStore(held, timeline);
        Manifest newest = store.newest().orElseThrow();
        long live = compressed(store, newest, objects);
        System.out.printf(
                "%s: %.1f MB in all but WAL, %.1f MB of WAL,"
                        + " %.1f MB of live data compressed (%.1f MB), %d layers, ratio %.2f%n",
                when,
                megabytes(rest),
                megabytes(wal),
                megabytes(live),
                megabytes(newest.size()),
                newest.layers().size(),
                (double) rest / live);
        return (double) rest / live;
    }

    private static double megabytes(long bytes) {
        return bytes / (double) (1 << 20);
    }

    /**
     * Returns the size of a snapshot's blocks that are in layers, if each file's blocks are compressed in their order.
     */
    private static long compressed(SnapshotStore store, Manifest manifest, Path noImage) throws IOException {
        SnapshotReader reader = new SnapshotReader(store, manifest, noImage);
        Groups groups = new Groups();
        for (SnapshotFile file : manifest.dataFiles()) {
            for (SnapshotFile.Run run : reader.runs(file)) {
                if (run.layer() >= 0) {
                    reader.read(file, run.first(), run.count(), (first, count, bytes, offset) -> {
                        for (int i = 0; i < count; i++) {
                            groups.add(bytes, offset + i * BLOCK);
                        }
                    });
                }
            }
            groups.end();
        }
        return groups.sum;
    }

    private static final class Groups {
        private final byte[] group = new byte[GROUP];
        private int length;
        private long sum;

        void add(byte[] bytes, int offset) {
            System.arraycopy(bytes, offset, group, length, BLOCK);
            length += BLOCK;
            if (length == GROUP) {
                end();
            }
        }

        void end() {
            if (length > 0) {
                sum += Zstd.compress(Arrays.copyOf(group, length), LEVEL).length;
                length = 0;
            }
        }
    }
}
