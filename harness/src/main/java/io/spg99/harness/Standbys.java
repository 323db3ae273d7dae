package io.spg99.harness;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.client.ApiClient;
import java.time.Duration;

/** Watches the standby of one database through the HTTP API. */
public record Standbys(ApiClient api, String tenant, String database, Duration limit) {

    /** Returns the database when a standby follows. */
    public JsonNode awaitFollowing() {
        return api.awaitDatabase(tenant, database, limit, Standbys::isFollowing);
    }

    /** Returns the database when a standby follows a writer whose generation is above this one. */
    public JsonNode awaitFollowingAfter(long generation) {
        return api.awaitDatabase(
                tenant,
                database,
                limit,
                view -> isFollowing(view) && view.path("generation").asLong() > generation);
    }

    private static boolean isFollowing(JsonNode view) {
        return view.path("standby_state").asText().equals("following");
    }

    /** Returns how many takeovers are in the events. The newest can be missing for a moment. */
    public int takeovers() {
        return api.get("/v2/activity?kind=takeover&database=" + tenant + "/" + database)
                .body()
                .path("items")
                .size();
    }
}
