package io.spg99.tests.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import java.time.Duration;
import java.time.Instant;
import org.awaitility.Awaitility;

/** Reads the end of a database's history. The API waits only briefly for the archive, so one answer may lack commits. */
public final class LatestLsn {

    private LatestLsn() {}

    /** Returns an LSN that includes every commit that was acknowledged before this call. */
    public static String await(ApiClient api, String databasePath) {
        Instant asked = Instant.now();
        return Awaitility.await("the history has all commits")
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .until(
                        () -> history(api, databasePath),
                        history -> !latest(history).isBefore(asked))
                .required("latest_lsn")
                .asText();
    }

    private static JsonNode history(ApiClient api, String databasePath) {
        ApiClient.Answer answer = api.get(databasePath + "/history?limit=1");
        assertEquals(200, answer.status(), answer::toString);
        return answer.body();
    }

    private static Instant latest(JsonNode history) {
        return Instant.parse(history.required("latest").asText());
    }
}
