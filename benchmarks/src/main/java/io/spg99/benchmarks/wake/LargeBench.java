package io.spg99.benchmarks.wake;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.LiveHeap;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.WakeKind;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.build.GeneratedRelation;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.storage.object.LocalObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Compares the cold wake of a database of 10 MB with that of the same database plus a generated relation, which no query
 * reads. Each has a platform of its own, so that the heap of each can be measured.
 */
@Command(
        name = "large",
        description = "Time and heap of a wake with a generated, fragmented snapshot of 1 TB, beside those for 10 MB.")
public final class LargeBench extends Benchmark {

    private static final Duration LIMIT = Duration.ofMinutes(2);

    /** No relation of the small database has this file number. */
    private static final int GENERATED = 2_000_000_000;

    @Option(names = "--gigabytes", description = "Size of the generated relation (default: ${DEFAULT-VALUE}).")
    private int gigabytes = 1024;

    @Option(names = "--rounds", description = "Wakes of each database (default: ${DEFAULT-VALUE}).")
    private int rounds = 11;

    @Option(names = "--warm-up", description = "Wakes before those, which do not count (default: ${DEFAULT-VALUE}).")
    private int warmUp = 4;

    @Override
    public void measure(Path directory) throws Exception {
        System.out.println("starting two platforms in " + directory);
        try (DevProcess small = DevProcess.start(directory.resolve("small"), "--idle-timeout", "never");
                DevProcess large = DevProcess.start(directory.resolve("large"), "--idle-timeout", "never")) {
            fill(small);
            int database = fill(large);
            sleep(small, large);
            System.out.println("generating a relation of " + gigabytes + " GB");
            SnapshotStore store = store(large);
            RelationFile relation = new RelationFile(database, GENERATED, RelationFile.Fork.MAIN, 0);
            GeneratedRelation.addTo(store, store.newest().orElseThrow(), relation, (long) gigabytes << 30, 1);
            compare(small, large);
            // Each wake began with the snapshot before it, so the last one has the relation only if all had it.
            Manifest last = store.newest().orElseThrow();
            if (last.file(relation.path()).isEmpty()) {
                throw new IllegalStateException("the generated relation is gone: snapshot=" + last.end());
            }
            System.out.printf(
                    "the large snapshot has %d GB in %d files and %d layers%n",
                    last.size() >> 30, last.files().size(), last.layers().size());
        }
    }

    private void compare(DevProcess small, DevProcess large) throws Exception {
        Measurements smallWakes = new Measurements();
        Measurements largeWakes = new Measurements();
        for (int round = -warmUp; round < rounds; round++) {
            for (DevProcess dev : round % 2 == 0 ? List.of(small, large) : List.of(large, small)) {
                Duration wake = wake(dev);
                if (round >= 0) {
                    (dev.equals(small) ? smallWakes : largeWakes).add(wake);
                }
            }
            sleep(small, large);
        }
        wake(small);
        wake(large);
        double smallHeap = LiveHeap.megabytes(small);
        double largeHeap = LiveHeap.megabytes(large);
        System.out.printf("%-32s %10s %10s %7s%n", "", "10 MB", gigabytes + " GB", "ratio");
        print("wake to a row, median, ms", smallWakes.medianMillis(), largeWakes.medianMillis());
        print("wake to a row, p90, ms", smallWakes.percentileMillis(90), largeWakes.percentileMillis(90));
        print("live heap after a wake, MB", smallHeap, largeHeap);
    }

    private static void print(String what, double small, double large) {
        System.out.printf("%-32s %10.1f %10.1f %7.2f%n", what, small, large, large / small);
    }

    /** Returns the database's OID. */
    private static int fill(DevProcess dev) throws SQLException {
        try (Connection connection = dev.connect()) {
            AgentStatements.execute(connection, "CREATE TABLE t (id int PRIMARY KEY, v text)");
            AgentStatements.execute(
                    connection, "INSERT INTO t SELECT i, repeat(md5(i::text), 3) FROM generate_series(1, 70000) i");
            return Math.toIntExact(Queries.one(
                    connection, "SELECT oid FROM pg_database WHERE datname = current_database()", Queries.NUMBER));
        }
    }

    private static Duration wake(DevProcess dev) throws Exception {
        return WakeKind.COLD.expect(dev.api(), () -> {
            long begin = System.nanoTime();
            try (Connection connection = dev.connect()) {
                Queries.one(connection, "SELECT length(v) FROM t WHERE id = 4711", Queries.NUMBER);
                return Duration.ofNanos(System.nanoTime() - begin);
            }
        });
    }

    /** Stops both databases, and waits for their last snapshots. */
    private static void sleep(DevProcess small, DevProcess large) {
        for (DevProcess dev : List.of(small, large)) {
            dev.api().stop(dev.get("tenant"), dev.get("database"));
        }
        for (DevProcess dev : List.of(small, large)) {
            dev.api().awaitSnapshot(dev.get("tenant"), dev.get("database"), LIMIT);
        }
    }

    private static SnapshotStore store(DevProcess dev) throws IOException {
        return new SnapshotStore(new LocalObjectStore(dev.data().resolve("objects")), CommonSteps.timeline(dev));
    }
}
