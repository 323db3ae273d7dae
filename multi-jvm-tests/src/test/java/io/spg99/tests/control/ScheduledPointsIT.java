package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LiveTree;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.LaterClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/**
 * A real platform is started on the evenings of three later days. Its PostgreSQL servers keep the machine's clock, so
 * each commit is dated before all of these midnights. To the platform, such a start looks like one with a wrong clock.
 */
@Slow.Control
class ScheduledPointsIT {

    private static final String APP = "/v2/tenants/demo/dbs/app";
    private static final String POINTS = APP + "/restore-points";

    @Test
    void givenASchedule_whenDaysPass_thenEachChangedDayGetsAPointWithoutAWake_untilThePurge() throws Exception {
        Path directory = DevProcess.temporaryDirectory();
        try {
            LaterClock clock = new LaterClock(directory);
            Path data = directory.resolve("data");
            LocalDate day;
            int generation;
            try (DevProcess dev = DevProcess.start(data)) {
                execute(dev, "CREATE TABLE sale AS SELECT 1 AS id");
                for (String name : List.of("mistake", "scratch")) {
                    execute(dev, "CREATE DATABASE " + name);
                    execute(dev, "DROP DATABASE " + name);
                }
                new Cli(dev)
                        .run("db", "set", "demo/app", "--point-schedule", "daily=3")
                        .good();
                generation = sleep(dev.api());
                Instant due = Instant.parse(
                        dev.api().database("demo", "app").path("next_point_at").asText());
                day = LocalDate.ofInstant(due, ZoneOffset.UTC).minusDays(1);
            }

            try (DevProcess dev = startOn(day.plusDays(1), data, clock)) {
                assertEquals(
                        List.of("end-of-" + day),
                        awaitPoints(dev.api(), generation).findValuesAsText("name"));
                assertEquals(1, count(dev, "app"));
                generation = sleep(dev.api());
            }

            try (DevProcess dev = startOn(day.plusDays(2), data, clock)) {
                JsonNode points = awaitPoints(dev.api(), generation);
                assertEquals(List.of("end-of-" + day), points.findValuesAsText("name"), "it was only read");
                assertEquals(List.of(day.plusDays(1).toString()), points.findValuesAsText("last"));
                assertEquals(Set.of("mistake", "scratch"), deleted(dev), "the platform has not run for their hour");
                new Cli(dev).run("db", "undelete", "demo/mistake").good();
                execute(dev, "INSERT INTO sale VALUES (2)");
                generation =
                        dev.api().database("demo", "app").path("generation").asInt();
                dev.kill();
            }

            Path trusting = Files.writeString(directory.resolve("dev.conf"), "spg99.lifecycle.longest-clock-doubt = 0");
            try (DevProcess dev = startOn(day.plusDays(3), data, clock, "--config", trusting.toString())) {
                Awaitility.await("the purge")
                        .atMost(WaitLimits.HANG)
                        .until(() -> deleted(dev).isEmpty());
                List<String> names = List.of("end-of-" + day.plusDays(2), "end-of-" + day);
                JsonNode points = Awaitility.await("the point after the crash")
                        .atMost(WaitLimits.HANG)
                        .until(
                                () -> dev.api().get(POINTS).body(),
                                list -> list.findValuesAsText("state").equals(List.of("ready", "ready")));
                assertEquals(names, points.findValuesAsText("name"));
                assertEquals(List.of("false", "false"), points.findValuesAsText("late"));
                assertEquals(
                        generation,
                        dev.api().database("demo", "app").path("generation").asInt());
                assertEquals(2, countAt(dev, names.getFirst()));
                assertEquals(1, countAt(dev, names.getLast()));
                shortenAndPurge(dev, points);
            }
        } finally {
            FileTree.delete(directory);
        }
    }

    private static Set<String> deleted(DevProcess dev) {
        return Set.copyOf(dev.api().get("/v2/dbs?deleted=true").body().findValuesAsText("name"));
    }

    private static void shortenAndPurge(DevProcess dev, JsonNode points) throws Exception {
        String said = new Cli(dev)
                .run("db", "set", "demo/app", "--point-schedule", "daily=1")
                .good()
                .err();
        String oldest = points.at("/items/1/name").asText();
        assertTrue(said.contains("deletes 1 restore point of demo/app for good: " + oldest), said);
        awaitDeleted(dev, points.at("/items/1"));
        assertFalse(snapshotsOf(dev, points.at("/items/0")).isEmpty());
        assertTrue(dev.api().text("/metrics").contains("\nspg99_point_overdue_databases"));

        assertEquals(2, dev.api().delete(APP + "?force=true&purge=true").status() / 100);
        awaitDeleted(dev, points.at("/items/0"));
    }

    /** By 21:00, every database's point is due. */
    private static DevProcess startOn(LocalDate day, Path data, LaterClock clock, String... options)
            throws IOException {
        clock.set(day.atTime(21, 0).toInstant(ZoneOffset.UTC));
        return DevProcess.start(data, clock.forPlatform(), options);
    }

    /** Reads only the catalog's list until nothing is due, so that the platform must start the actor by itself. */
    private static JsonNode awaitPoints(ApiClient api, int generation) {
        JsonNode database = Awaitility.await("no point is due")
                .atMost(WaitLimits.HANG)
                .until(
                        () -> api.get("/v2/tenants/demo/dbs").body().at("/items/0"),
                        app -> app.path("next_point_at").isNull());
        assertEquals(generation, database.path("generation").asInt(), "the database has not woken");
        assertFalse(database.path("point_overdue").asBoolean(true));
        return api.get(POINTS).body();
    }

    /** Returns the last generation. */
    private static int sleep(ApiClient api) {
        api.stop("demo", "app");
        return api.awaitDatabase(
                        "demo",
                        "app",
                        WaitLimits.HANG,
                        json -> json.path("archived_lsn").equals(json.path("snapshot_lsn"))
                                && json.path("wal_lsn").equals(json.path("snapshot_lsn"))
                                && !json.path("history_due_at").equals(json.path("created_at")))
                .path("generation")
                .asInt();
    }

    private static void awaitDeleted(DevProcess dev, JsonNode point) {
        Awaitility.await("the deletion of " + point.path("name"))
                .atMost(WaitLimits.HANG)
                .until(() -> snapshotsOf(dev, point).isEmpty());
    }

    private static List<Path> snapshotsOf(DevProcess dev, JsonNode point) throws Exception {
        Path timeline = dev.data()
                .resolve("objects/timelines/" + point.path("operation_id").asText());
        return LiveTree.paths(timeline.resolve("snapshots")).stream()
                .filter(Files::isRegularFile)
                .toList();
    }

    private static int countAt(DevProcess dev, String point) throws Exception {
        new Cli(dev).run("db", "branch", "demo/app", "then", "--at", point).good();
        assertEquals(
                "none",
                dev.api().database("demo", "then").path("point_schedule").asText());
        int count = count(dev, "then");
        new Cli(dev)
                .run("db", "delete", "demo/then", "--purge", "--force", "--yes", "--wait")
                .good();
        return count;
    }

    private static void execute(DevProcess dev, String sql) throws SQLException {
        try (Connection connection = dev.connect("app");
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static int count(DevProcess dev, String database) throws SQLException {
        try (Connection connection = dev.connect(database);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT count(*) FROM sale")) {
            row.next();
            return row.getInt(1);
        }
    }
}
