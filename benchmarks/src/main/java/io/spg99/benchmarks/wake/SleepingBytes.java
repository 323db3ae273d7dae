package io.spg99.benchmarks.wake;

import io.spg99.benchmarks.measure.DiskUsage;
import io.spg99.benchmarks.workload.BulkCopies;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import io.spg99.harness.SafekeeperProcess;
import io.spg99.harness.WriterAgent;
import io.spg99.operations.recovery.RecoveryRecords;
import io.spg99.storage.object.LocalObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/** The row {@code bytes} of {@link ScaleBench}: what one sleeping database occupies. */
final class SleepingBytes {

    private static final long SHRUNK_BYTES = 1 << 20;

    private static final Duration SHRINK_LIMIT = Duration.ofSeconds(30);

    private SleepingBytes() {}

    static void print(Path data, int count) throws Exception {
        DatabaseFleet fleet;
        try (DevProcess dev = DevProcess.start(data)) {
            fleet = DatabaseFleet.make(dev, 2);
            fleet.fill(1);
            fleet.sleep(1);
            awaitShrunkSegment(dev, fleet.members().getFirst());
        }
        // The stop has written the metrics and the usage that were still in memory.
        try (DevProcess dev = DevProcess.start(data);
                Connection system = WriterAgent.ofSystem(dev).connect(RecoveryRecords.DATABASE_NAME)) {
            // No commit follows, because a copy of a used database lacks its objects.
            system.setAutoCommit(false);
            System.out.printf(
                    "bytes of one sleeping database; catalog and journal are the growth by %,d copies of its rows%n",
                    count);
            System.out.printf("  %-34s %9s %9s %11s %9s%n", "", "catalog", "journal", "Safekeeper", "bucket");
            BulkCopies unused = BulkCopies.of(dev, fleet.members().getLast(), 0, count);
            BulkCopies used = BulkCopies.of(
                    dev,
                    fleet.members().getFirst(),
                    Math.ceilDiv(count, DatabaseFleet.OF_EACH) * DatabaseFleet.OF_EACH,
                    count);
            print("never woken", dev, system, fleet.members().getLast(), unused);
            print(
                    "woken once, a table of 1,000 rows",
                    dev,
                    system,
                    fleet.members().getFirst(),
                    used);
        }
    }

    /**
     * A Safekeeper frees the unused part of a segment some seconds after the stop. If it does not, the figure shows
     * that.
     */
    private static void awaitShrunkSegment(DevProcess dev, DatabaseFleet.Member member)
            throws IOException, InterruptedException {
        Path wal = walDirectory(dev, timeline(dev, member));
        long deadline = System.nanoTime() + SHRINK_LIMIT.toNanos();
        while (DiskUsage.bytes(wal) > SHRUNK_BYTES && System.nanoTime() - deadline < 0) {
            Thread.sleep(200);
        }
    }

    private static String timeline(DevProcess dev, DatabaseFleet.Member member) {
        return dev.api()
                .database(member.tenant(), member.name())
                .path("timeline_id")
                .asText();
    }

    private static Path walDirectory(DevProcess dev, String timeline) {
        return SafekeeperProcess.directory(dev.data(), "sk1")
                .resolve("timelines")
                .resolve(timeline);
    }

    private static void print(
            String kind, DevProcess dev, Connection system, DatabaseFleet.Member member, BulkCopies copies)
            throws IOException, SQLException {
        long catalog = size(system, "catalog");
        long journal = size(system, "public");
        copies.writeRows(system);
        String timeline = timeline(dev, member);
        System.out.printf(
                "  %-34s %,9d %,9d %,11d %,9d%n",
                kind,
                (size(system, "catalog") - catalog) / copies.count(),
                (size(system, "public") - journal) / copies.count(),
                DiskUsage.bytes(walDirectory(dev, timeline)),
                new LocalObjectStore(dev.data().resolve("objects")).size("timelines/" + timeline + "/"));
    }

    private static long size(Connection system, String schema) throws SQLException {
        return Queries.one(system, """
                SELECT sum(pg_total_relation_size(oid)) FROM pg_class
                WHERE relkind = 'r' AND relnamespace = ?::regnamespace""", Queries.NUMBER, schema);
    }
}
