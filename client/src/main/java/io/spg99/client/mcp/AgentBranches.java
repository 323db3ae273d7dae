package io.spg99.client.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The branches that this process has created. Thread-safe. */
final class AgentBranches {

    /** An agent may be stopped at any moment, so its branches expire by themselves. */
    private static final String LIFETIME = "24h";

    private final JsonApi api;

    /**
     * The set has IDs and not names, because somebody else can create a database under the name of a deleted branch.
     */
    private final Set<String> ids = ConcurrentHashMap.newKeySet();

    AgentBranches(JsonApi api) {
        this.api = api;
    }

    /** @param options may have {@code at}, {@code schema_only}, {@code history_retention} and {@code expires_at} */
    ObjectNode create(NamedDatabase parent, NamedDatabase branch, JsonNode options) {
        ObjectNode body = JsonApi.pick(options, "history_retention")
                .put("name", branch.name())
                .put("expires_at", options.path("expires_at").asText(LIFETIME));
        body.set("from", JsonApi.pick(options, "at", "schema_only").put("database", parent.name()));
        JsonNode made = api.create(parent.listPath(), body);
        ids.add(made.path("id").asText());
        return JsonApi.object()
                .put("branch", branch.toString())
                .setAll(JsonApi.pick(made, "branched_at", "expires_at"));
    }

    /**
     * Returns the branch's ID.
     *
     * @param otherwise tells the agent what to do if the database is not such a branch
     */
    String requireOwn(NamedDatabase database, String otherwise) {
        String id = api.get(database.path()).path("id").asText();
        if (!ids.contains(id)) {
            throw new ToolFailure("%s is not a branch that this server has created: %s".formatted(database, otherwise));
        }
        return id;
    }

    /** Returns {@code purge_at}, unless the deletion is final. */
    ObjectNode delete(NamedDatabase branch) {
        String id = requireOwn(branch, "the user can delete it with 'spg99 db delete'");
        return JsonApi.pick(api.delete(branch.listPath() + "/" + id + "?force=true"), "purge_at");
    }
}
