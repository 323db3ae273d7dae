package io.spg99.lifecycle.database;

import io.spg99.compute.image.ImageKeys;
import io.spg99.lifecycle.model.Base;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.agent.RoleLogin;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Port: what a timeline has in object storage. Never blocks the caller. */
public interface TimelineStore {

    /**
     * Makes the base of a new timeline, with a system identifier of its own. Each call returns another base, so the
     * caller must persist the one that it uses.
     */
    CompletionStage<Base> make(TimelineId timeline);

    /** Makes the base of a new timeline on the PostgreSQL build with this name. */
    default CompletionStage<Base> make(TimelineId timeline, String build) {
        return CompletableFuture.failedStage(new MissingBuildException(build));
    }

    /** Returns the logins with which a sealed timeline begins, or empty if its seal has not stored them. */
    CompletionStage<Optional<List<RoleLogin>>> logins(TimelineId timeline);

    /** Returns for each restore point the size of its layers that the current timeline's newest snapshot lacks. */
    default CompletionStage<Map<TimelineId, Long>> pointBytes(TimelineId current, List<TimelineId> points) {
        return CompletableFuture.completedStage(Map.of());
    }

    /** Removes all that belongs to this timeline alone; repeating it is harmless. */
    CompletionStage<Done> delete(TimelineId timeline);

    /** Returns the name of the PostgreSQL build that a timeline runs on. Does not block. */
    default String buildOf(Base base) {
        return ImageKeys.buildOf(base.image()).orElse(PostgresBuilds.BUNDLED);
    }

    /** Returns the names of the PostgreSQL builds that at least one compute node has. */
    CompletionStage<Set<String>> builds();
}
