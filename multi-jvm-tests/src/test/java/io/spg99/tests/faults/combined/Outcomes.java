package io.spg99.tests.faults.combined;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.client.ApiClient;
import java.util.List;
import java.util.Map;

/** Reads what the platform says about a long operation. The {@link Rules} then show whether that was true. */
final class Outcomes {

    private static final String LOSSES = "losses";

    private Outcomes() {}

    /** Waits for the end of a replacement of the timeline. The model loses its slot only if the answer says so. */
    static String awaitSuccess(ScenarioTenant tenant, Model database, JsonNode answer) {
        JsonNode operation =
                awaitEnd(tenant, "/v2/operations/" + answer.path("operation_id").asText());
        assertEquals("succeeded", operation.path("state").asText(), operation::toString);
        List<JsonNode> losses = losses(answer);
        assertEquals(losses, losses(operation), "the losses in the answer and in the operation");
        if (losses.isEmpty()) {
            return "";
        }
        String events = "/v2/activity?kind=operation&limit=5&database=" + tenant.name + "/" + database.name;
        ScenarioTenant.await("an event with the losses " + losses)
                .until(() -> ScenarioTenant.accepted(tenant.api().get(events))
                        .path("items")
                        .valueStream()
                        .anyMatch(event -> losses(event).equals(losses)));
        List<String> lost = losses.stream()
                .map(loss ->
                        loss.path("kind").asText() + " " + loss.path("name").asText())
                .toList();
        database.slot = database.slot.filter(slot -> !lost.contains("slot " + slot.name));
        return ", which loses " + lost;
    }

    private static List<JsonNode> losses(JsonNode report) {
        return report.path(LOSSES).valueStream().toList();
    }

    static JsonNode awaitEnd(ScenarioTenant tenant, String path) {
        return ScenarioTenant.await("the end of " + path)
                .until(
                        () -> ScenarioTenant.accepted(tenant.api().get(path)),
                        report -> !report.path("state").asText().equals("running"));
    }

    /** The request must get 409, and must leave the timeline and its writer alone. */
    static void assertRefused(ScenarioTenant tenant, Model database, String action, Map<String, ?> body) {
        JsonNode before = tenant.view(database.name);
        ApiClient.Answer answer = tenant.post(database, action, body);
        assertEquals(409, answer.status(), () -> action + " " + body + " must be refused: " + answer);
        JsonNode after = tenant.view(database.name);
        assertFalse(after.path("restoring").asBoolean(), after::toString);
        for (String field : List.of("timeline_id", "generation")) {
            assertEquals(before.path(field), after.path(field), field + " after a refusal");
        }
    }
}
