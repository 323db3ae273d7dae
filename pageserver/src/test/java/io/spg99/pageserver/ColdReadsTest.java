package io.spg99.pageserver;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Slow;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Reads by key in a database that has just woken. */
@Slow.Storage
class ColdReadsTest {

    /** One row fills a block. */
    private static final int ROWS = 12_000;

    private record Reads(double waitedFor, double ofWholeFiles) {}

    @Test
    void manyReadsBringTheTableButADatabaseThatWakesAgainForFewFetchesOnlyThose() throws Exception {
        try (TestTimelines timelines = new TestTimelines()) {
            TestTimelines.Timeline timeline = timelines.timeline();
            timeline.fetchWholeFiles();
            timeline.start();
            try (Connection connection = timeline.connect()) {
                Workload.run(
                        connection,
                        "CREATE TABLE account (id int PRIMARY KEY, note text) WITH (fillfactor = 10)",
                        "INSERT INTO account SELECT i, repeat('x', 900) FROM generate_series(1, " + ROWS + ") i",
                        "VACUUM ANALYZE account");
                assertEquals("64", Workload.ask(connection, "SHOW effective_io_concurrency"));
            }
            timeline.stop();
            timelines.redoWorker(timelines.objects).advance(timeline.job(timeline.prepare()));

            Reads many = wakeAndRead(timelines, timeline, 0, ROWS / 2);
            wakeAndRead(timelines, timeline, 0, 900);
            Reads few = wakeAndRead(timelines, timeline, 3000, 900);

            assertTrue(many.waitedFor() < ROWS / 4.0 && many.ofWholeFiles() > 0, many::toString);
            assertTrue(few.waitedFor() > 100, few::toString);
            assertEquals(0, few.ofWholeFiles(), few::toString);
        }
    }

    private static Reads wakeAndRead(TestTimelines timelines, TestTimelines.Timeline timeline, int from, int rows)
            throws IOException, SQLException {
        timeline.start();
        double misses = counted(timeline, "misses");
        double whole = counted(timeline, "whole.file.blocks");
        try (Connection connection = timeline.connect()) {
            String query =
                    "SELECT count((SELECT note FROM account WHERE id = g * 7777 %% %d + 1)) FROM generate_series(%d, %d) g"
                            .formatted(ROWS, from + 1, from + rows);
            assertEquals("" + rows, Workload.ask(connection, query));
        }
        stop(timelines, timeline);
        return new Reads(counted(timeline, "misses") - misses, counted(timeline, "whole.file.blocks") - whole);
    }

    /** Returns when the next start will find this server's prewarm list. */
    private static void stop(TestTimelines timelines, TestTimelines.Timeline timeline) throws IOException {
        String lists = "timelines/" + timeline.base.timeline() + "/hot/";
        List<String> before = timelines.objects.list(lists);
        timeline.stop();
        await().until(() -> !before.containsAll(timelines.objects.list(lists)));
    }

    private static double counted(TestTimelines.Timeline timeline, String name) {
        return timeline.meters
                .get("spg99.read.through." + name)
                .functionCounter()
                .count();
    }
}
