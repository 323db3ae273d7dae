package io.spg99.tests.support;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import org.awaitility.Awaitility;

/** Lets a database fall asleep as at its idle timeout, after which its snapshot may wait. */
public final class IdleSleep {

    private IdleSleep() {}

    /** The database must be awake. Returns it once its actor has archived all WAL, and so has decided about the snapshot. */
    public static JsonNode await(ApiClient api, String tenant, String database) {
        api.awaitDatabase(
                tenant,
                database,
                WaitLimits.HANG,
                view -> view.path("state").asText().equals("ready"));
        api.post("/v2/tenants/" + tenant + "/dbs/" + database + "/sleep-if-unused", "");
        return api.awaitDatabase(
                tenant,
                database,
                WaitLimits.HANG,
                view -> view.path("state").asText().equals("stopped")
                        && !hasWork(view)
                        && view.path("archived_lsn").equals(view.path("wal_lsn")));
    }

    /** Returns true if there is WAL after the newest snapshot, and the next one is not due. */
    public static boolean waitsForSnapshot(JsonNode view) {
        return !hasWork(view) && !view.path("snapshot_lsn").equals(view.path("wal_lsn"));
    }

    private static boolean hasWork(JsonNode view) {
        return view.path("history_due_at").equals(view.path("created_at"));
    }

    /** Changes wait only in the hour of the last snapshot, so a test of that must not begin at the end of an hour. */
    public static void awaitRoomInHour() {
        Awaitility.await("the next hour")
                .atMost(WaitLimits.HANG.plus(Duration.ofMinutes(1)))
                .until(() -> LocalTime.now(ZoneOffset.UTC).getMinute() < 59);
    }
}
