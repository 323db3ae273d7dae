package io.spg99.pageserver;

import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;

/** A table of 24 MB that is in a snapshot, for computes that start on it, and what files take of the disk. */
final class BigTable {

    static final String ROWS = "SELECT count(*) || ' ' || sum(id) FROM big WHERE length(filler) = 200";
    static final String EXPECTED = "100000 5000050000";

    /** A generation with a table of 24 MB that stops in order, and a snapshot of it. */
    static Manifest filled(TestTimelines timelines, TestTimelines.Timeline timeline) throws Exception {
        timeline.start();
        try (Connection connection = timeline.connect()) {
            Workload.run(
                    connection,
                    "CREATE TABLE big AS SELECT id, repeat('x', 200) AS filler FROM generate_series(1, 100000) id",
                    "CREATE INDEX ON big (id)");
        }
        timeline.stop();
        return timelines
                .redoWorker(timelines.objects)
                .advance(timeline.job(timeline.prepare()))
                .newest()
                .orElseThrow();
    }

    static SnapshotStore store(TestTimelines timelines, TestTimelines.Timeline timeline) {
        return new SnapshotStore(timelines.objects, timeline.base.timeline());
    }

    /** Bytes that the files of a directory take. */
    static long diskUse(Path directory) throws IOException {
        Process du = new ProcessBuilder("du", "-sk", directory.toString()).start();
        try (InputStream output = du.getInputStream()) {
            return Long.parseLong(new String(output.readAllBytes(), StandardCharsets.US_ASCII).split("\\s", 2)[0])
                    * 1024;
        }
    }

    private BigTable() {}
}
