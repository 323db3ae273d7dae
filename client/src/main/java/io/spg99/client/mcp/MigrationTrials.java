package io.spg99.client.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.settings.TemporaryName;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/** Tries a migration on a branch, and later applies exactly the same SQL, at most once. Thread-safe. */
final class MigrationTrials {

    private static final String POINT_LIFETIME = "7d";

    /** Each trial keeps its SQL and its diff in memory. */
    private static final int MOST_TRIALS = 20;

    /** @param diff as it was shown; empty if the platform could not make one */
    private record Trial(NamedDatabase database, String sql, boolean inTransaction, Optional<JsonNode> diff) {}

    private final JsonApi api;
    private final AgentScripts scripts;
    private final AgentBranches branches;

    /** The trials that have succeeded and are not applied yet, by their branch. */
    private final Map<NamedDatabase, Trial> trials = new ConcurrentHashMap<>();

    MigrationTrials(JsonApi api, AgentScripts scripts, AgentBranches branches) {
        this.api = api;
        this.scripts = scripts;
        this.branches = branches;
    }

    ObjectNode tryOnBranch(NamedDatabase database, String sql, boolean inTransaction) {
        if (trials.size() >= MOST_TRIALS) {
            throw new ToolFailure(
                    "too many migrations are not applied: call delete_branch for some of " + trials.keySet());
        }
        NamedDatabase branch = database.sibling(TemporaryName.of(
                database.name(), "migration", ThreadLocalRandom.current().nextInt()));
        // Without a moment, the branch would wait for a run of 'spg99 each'.
        ObjectNode created = branches.create(
                database, branch, JsonApi.object().put("at", "now").put("history_retention", "0"));
        ObjectNode answer = run(branch, sql, inTransaction);
        if (answer.has(Tool.ERROR)) {
            return cleanUp(branch, answer);
        }
        Optional<JsonNode> diff = Optional.empty();
        try {
            diff = Optional.of(diff(branch));
            answer.set("schema", diff.get());
        } catch (ToolFailure e) {
            answer.put("warning", "the SQL has succeeded, but there is no diff: " + e.getMessage());
        }
        trials.put(branch, new Trial(database, sql, inTransaction, diff));
        return created.setAll(answer);
    }

    ObjectNode apply(NamedDatabase branch) {
        Trial trial = trials.remove(branch);
        if (trial == null) {
            throw new ToolFailure(
                    branch
                            + " has no migration that waits to be applied: it was applied already, its apply_migration failed or was cancelled, or it is not from try_migration of this server");
        }
        String point = uniqueName("before_migration");
        try {
            if (trial.diff().isPresent() && !trial.diff().get().equals(diff(branch))) {
                throw new ToolFailure(
                        "the schema of %s or of its branch has changed since the trial: call try_migration again"
                                .formatted(trial.database()));
            }
            createRestorePoint(trial.database(), point);
        } catch (ToolFailure e) {
            trials.put(branch, trial);
            throw new ToolFailure("nothing was applied: " + e.getMessage());
        }
        ObjectNode answer = run(trial.database(), trial.sql(), trial.inTransaction())
                .put("restore_point", point)
                .put(
                        "undo",
                        "The user can run 'spg99 db restore %s --at %s', which also undoes all later writes."
                                .formatted(trial.database(), point));
        return cleanUp(branch, answer);
    }

    ObjectNode createRestorePoint(NamedDatabase database, String name) {
        return api.create(
                database.path() + "/restore-points",
                JsonApi.object().put("name", name).put("expires_at", POINT_LIFETIME));
    }

    void forget(NamedDatabase branch) {
        trials.remove(branch);
    }

    private static String uniqueName(String prefix) {
        return "%s_%08x".formatted(prefix, ThreadLocalRandom.current().nextInt());
    }

    private JsonNode diff(NamedDatabase branch) {
        return JsonApi.pick(api.get(branch.path() + "/diff"), "identical", "changes", "diff", "truncated");
    }

    /** A failed request becomes an answer too, because the caller must still clean up and name the restore point. */
    private ObjectNode run(NamedDatabase database, String sql, boolean inTransaction) {
        try {
            return scripts.write(database, sql, inTransaction);
        } catch (ToolFailure e) {
            return JsonApi.object().put(Tool.ERROR, e.getMessage());
        }
    }

    private ObjectNode cleanUp(NamedDatabase branch, ObjectNode answer) {
        try {
            branches.delete(branch);
            return answer;
        } catch (ToolFailure e) {
            return answer.put("warning", "the branch %s stays until it expires: %s".formatted(branch, e.getMessage()));
        }
    }
}
