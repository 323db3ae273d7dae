package io.spg99.client.option;

import static io.spg99.testrules.Texts.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.io.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the commands say about a schedule of restore points. */
class PointSchedulesTest {

    private static final String POINTS = "/v2/tenants/acme/dbs/shop/restore-points";
    private static final String LOSS =
            "deletes 2 restore points of acme/shop for good: after-2027-01-02, end-of-2026-12-31.";

    private FakeApiServer platform;
    private Json shop;

    @BeforeEach
    void start() throws IOException {
        platform = new FakeApiServer();
        platform.add("acme", "shop");
        shop = platform.find("acme", "shop").orElseThrow().with("point_schedule", "daily=7,monthly=12");
        platform.answers.put(POINTS, FakeApiServer.good(200, Json.parse("""
                {"items": [
                  {"name": "after-2027-01-02", "state": "ready", "scheduled": true, "late": true, "expires_at": null,
                   "stands_for": [{"period": "day", "first": "2027-01-02", "last": "2027-01-02"}]},
                  {"name": "end-of-2026-12-31", "state": "ready", "scheduled": true, "expires_at": "2028-01-01T03:00:00Z",
                   "stands_for": [{"period": "day", "first": "2026-12-31", "last": "2027-01-01"},
                                  {"period": "month", "first": "2026-12", "last": "2026-12"}]}]}""")));
    }

    @AfterEach
    void stop() {
        platform.close();
    }

    @Test
    void theListSaysForWhichPeriodsEachPointStands() {
        assertContains(
                platform.run("point", "list", "acme/shop").out(),
                "STANDS FOR",
                "by schedule",
                "day 2027-01-02 (a later state)",
                "days 2026-12-31 to 2027-01-01, month 2026-12");
        assertEquals(
                2,
                Json.parse(platform.run("point", "list", "acme/shop", "-o", "json")
                                .out())
                        .items()
                        .getLast()
                        .items("stands_for")
                        .size());
    }

    @Test
    void onlyAShorterScheduleNamesWhatItDeletes() {
        Outcome longer = platform.run("db", "set", "acme/shop", "--point-schedule", "daily=8,monthly=12");
        assertEquals(0, longer.exitCode(), longer.err());
        assertFalse(longer.err().contains("deletes"), longer.err());

        Outcome shorter = platform.run("db", "set", "acme/shop", "--point-schedule", "daily=1");

        assertContains(shorter.err(), LOSS);
        assertTrue(platform.reads.contains(POINTS + "?not_kept_by=daily=1"), platform.reads::toString);
        assertEquals("daily=1", platform.bodies.getLast().text("point_schedule"));
    }

    @Test
    void aDurationIsRefusedWithTheWordsToUse() {
        Outcome refused = platform.run("db", "set", "acme/shop", "--point-schedule", "7d,4w,12m");

        assertContains(refused.err(), "daily=7,weekly=4,monthly=12");
        assertEquals(List.of(), platform.changes);
    }

    @Test
    void aDryRunOfApplyNamesThePointsToo() {
        assertEquals("", dryRun("[monthly=12, daily=7]").out());

        Outcome shorter = dryRun("none");

        assertContains(shorter.out(), "point_schedule daily=7,monthly=12 -> none (deletes scheduled restore points)");
        assertContains(shorter.err(), LOSS);
        assertEquals(List.of(), platform.changes);
    }

    private Outcome dryRun(String schedule) {
        return FakeApiServer.run(
                Map.of("SPG99_URL", platform.url(), "SPG99_TOKEN", FakeApiServer.KEY),
                Path.of(""),
                "tenants: {acme: {databases: {shop: {point_schedule: %s}}}}".formatted(schedule),
                "apply",
                "-f",
                "-",
                "--dry-run");
    }

    @Test
    void theSummaryShowsAnOverduePoint() {
        shop.with("next_point_at", "2027-01-02T03:00:00Z").with("point_overdue", true);

        String shown = platform.run("db", "show", "acme/shop").out();

        assertTrue(
                shown.matches("(?s).*point_overdue +yes\n.*point_schedule +daily=7,monthly=12\n"
                        + "next_point_at +2027-01-02T03:00:00Z\n.*Details:.*"),
                shown);
    }
}
