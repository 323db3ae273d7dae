package io.spg99.tests.faults.support;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;

/** What the HTTP API tells an operator about a database whose commits are in trouble. */
public record FailureDiagnosis(ApiClient api, String tenant, String database) {

    /** A fault that needs no new writer lasts this long, which is about twice the time after which one is given up. */
    public static final Duration BEYOND_DETECTION = Duration.ofSeconds(15);

    private static final String REPLACED = "cannot commit";

    /** Returns the messages of the problems in health. */
    public static List<String> problems(ApiClient api) {
        return api.get("/v2/health").body().path("problems").findValuesAsText("message");
    }

    public String lastError() {
        return api.database(tenant, database).path("last_error").asText("");
    }

    /** Returns the messages of those problems in health that name this database. */
    public List<String> problems() {
        String id = api.database(tenant, database).path("id").asText("the API does not answer");
        return problems(api).stream().filter(message -> message.contains(id)).toList();
    }

    /** Whether both {@code last_error} and health have this text. */
    public boolean names(String cause) {
        return lastError().contains(cause) && problems().stream().anyMatch(message -> message.contains(cause));
    }

    /** Whether an event says that a writer was given up because it could not commit. */
    public boolean showsReplacement() {
        return reasons().stream().anyMatch(reason -> reason.contains(REPLACED));
    }

    public void awaitReplacement() {
        Awaitility.await("an event says that the writer " + REPLACED)
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .untilAsserted(() -> assertTrue(showsReplacement(), this::describe));
    }

    public String describe() {
        return "last_error=%s health=%s events=%s".formatted(lastError(), problems(api), reasons());
    }

    private List<String> reasons() {
        return api.get("/v2/activity?database=" + tenant + "/" + database)
                .body()
                .findValuesAsText("reason");
    }
}
