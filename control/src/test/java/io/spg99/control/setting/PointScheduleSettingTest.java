package io.spg99.control.setting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.FakeDatabaseActors;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestApi.Answer;
import io.spg99.control.wiring.TestServices;
import io.spg99.lifecycle.view.RestorePointView;
import io.spg99.settings.PointSchedule.Periods;
import io.spg99.testrules.Slow;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Who gets a schedule of restore points, and who may change it. The operator has set a default. */
@Slow.Control
class PointScheduleSettingTest {

    private static final String DEFAULT = "daily=7,weekly=4";
    private static final String DBS = "/v2/tenants/acme/dbs";
    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(
            SERVICES,
            ROOT,
            ApiSettings.from(
                    ConfigFactory.parseString("spg99.lifecycle.default-point-schedule = \"" + DEFAULT + "\"")
                            .withFallback(ConfigFactory.defaultReference()),
                    "127.0.0.1",
                    0));

    @BeforeAll
    static void createDatabases() {
        send(201, API, "POST", "/v2/tenants", "{'name':'acme'}");
        send(201, API, "POST", DBS, "{'name':'early','point_schedule':'none'}");
        send(201, API, "POST", DBS, "{'name':'app'}");
    }

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    /** The body has apostrophes for quotation marks. */
    private static Answer send(int status, TestApi api, String method, String path, String body) {
        Answer answer = api.send(method, path, body.replace('\'', '"'));
        assertEquals(status, answer.status(), answer.body());
        return answer;
    }

    private static String scheduleOfNew(String fields) {
        return send(201, API, "POST", DBS, "{" + fields + "}").text("point_schedule");
    }

    @Test
    void aNewDatabaseGetsTheDefault_andABranchOnlyIfItAsks() {
        assertEquals(DEFAULT, scheduleOfNew("'name':'plain'"));
        assertEquals("none", scheduleOfNew("'name':'preview','from':{'database':'app'}"));
        assertEquals(DEFAULT, scheduleOfNew("'name':'customer','from':{'database':'app'},'point_schedule':'default'"));
    }

    @Test
    void aShorterScheduleNeedsTheRightToDelete_andNullChangesNothing() {
        TestApi scaler = API.with(
                send(201, API, "POST", "/v2/keys", "{'name':'scaler','scope':'account','permissions':['can_scale']}")
                        .text("secret"));
        scheduleOfNew("'name':'guarded'");
        String path = DBS + "/guarded";

        send(200, scaler, "PATCH", path, "{'point_schedule':'daily=7,weekly=4,monthly=12'}");
        assertTrue(send(403, scaler, "PATCH", path, "{'point_schedule':'daily=6,weekly=9,monthly=12'}")
                .body()
                .contains("can_delete"));
        send(403, scaler, "PATCH", path, "{'point_schedule':'default'}");
        assertEquals(
                "daily=7,weekly=4,monthly=12",
                send(200, API, "PATCH", path, "{'point_schedule':null}").text("point_schedule"));
        assertEquals(
                "none",
                send(200, API, "PATCH", path, "{'point_schedule':'none'}").text("point_schedule"));
    }

    @Test
    void aBranchKeyCannotGiveItsBranchASchedule() {
        TestApi ci = API.with(
                send(201, API, "POST", "/v2/keys", "{'name':'ci','scope':'branches','tenant':'acme','database':'app'}")
                        .text("secret"));

        for (String schedule : List.of("daily=1", "default")) {
            String branch = "{'name':'of_ci','from':{'database':'app'},'point_schedule':'" + schedule + "'}";
            assertTrue(send(403, ci, "POST", DBS, branch).body().contains("point_schedule"));
        }
    }

    /** An unchanged database gets no point for a further day, so a script that computes the name finds none. */
    @Test
    void theNameOfADayWithoutAPointOfItsOwnIsRefusedWithThePointThatStandsForIt() {
        String name = "end-of-2026-11-03";
        List<Periods> periods = List.of(
                new Periods("day", "2027-01-02", "2027-01-04"),
                new Periods("week", "2026-W51", "2026-W53"),
                new Periods("month", "2026-11", "2026-12"));
        ((FakeDatabaseActors) SERVICES.histories()).points = List.of(new RestorePointView(
                        name,
                        "ready",
                        Optional.empty(),
                        Optional.empty(),
                        Instant.EPOCH,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        false,
                        List.of(),
                        false)
                .withSchedule(true, Optional.empty(), periods, false));

        for (String day : List.of("2027-01-02", "2027-01-04", "2026-12-20", "2027-01-03", "2026-11-30", "2026-12-31")) {
            assertTrue(refusalOfEndOf(day).contains("use \"" + name + "\""), day);
        }
        for (String day : List.of("2027-01-01", "2027-01-05", "2026-12-21", "2026-12-13", "2026-10-31", "2026-02-31")) {
            assertFalse(refusalOfEndOf(day).contains(name), day);
        }
    }

    @Test
    void aMomentOutsideTheHistoryIsRefusedWithThePointThatHasIt_orStandsForItsDay_orIsNearest() {
        List<Periods> january = List.of(new Periods("month", "2025-01", "2025-01"));
        ((FakeDatabaseActors) SERVICES.histories()).points = List.of(
                point("monthly", "ready", "2025-01-20T08:00:00Z", "0/7000000")
                        .withSchedule(true, Optional.empty(), january, false),
                point("closing", "ready", "2025-02-02T10:00:00.25Z", "0/8000000"),
                point("unfinished", "creating", "2025-06-01T00:00:00Z", "0/9000000"));

        Map.of(
                        "2025-02-02T10:00:00Z", "use \"closing\", the restore point that has that moment",
                        "0/8000000", "use \"closing\"",
                        "2025-02-01T00:00:00Z",
                                "use \"monthly\", the restore point that stands for the end of 2025-01-31",
                        "2025-01-31T12:00:00Z", "in UTC; the nearest restore point is \"closing\"",
                        "2025-06-01T00:00:00Z", "in that window; the nearest restore point is \"closing\"",
                        "0/7000008", "the nearest restore point is \"monthly\"",
                        "end-of-2025-01-21", "the nearest restore point is \"monthly\"")
                .forEach((at, advice) -> assertTrue(refusalOf(at).contains(advice), () -> refusalOf(at)));
        assertFalse(refusalOf("2099-01-01T00:00:00Z").contains("restore point"));
    }

    private static RestorePointView point(String name, String state, String at, String lsn) {
        return new RestorePointView(
                name,
                state,
                Optional.of(Instant.parse(at)),
                Optional.of(lsn),
                Instant.EPOCH,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                false,
                List.of(),
                false);
    }

    private static String refusalOfEndOf(String day) {
        return refusalOf("end-of-" + day);
    }

    private static String refusalOf(String moment) {
        return send(400, API, "POST", DBS + "/app/restore", "{'at':'" + moment + "'}")
                .text("message");
    }

    @Test
    void anUnreadableScheduleIsRefusedWithAnExample() {
        for (Answer answer : List.of(
                send(400, API, "PATCH", DBS + "/app", "{'point_schedule':'12m'}"),
                send(400, API, "PATCH", DBS + "/app", "{'point_schedule':''}"),
                send(400, API, "GET", DBS + "/app/restore-points?not_kept_by=12m", ""))) {
            assertTrue(answer.text("message").contains("daily=7,weekly=4,monthly=12"), answer.body());
        }
    }
}
