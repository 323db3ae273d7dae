package io.spg99.control.database;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import io.spg99.lifecycle.model.ApiJson;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * The filter {@code changed_since} of a list, and the field {@code changed_at} that it compares.
 *
 * @param next no change that follows this request is dated earlier
 */
record ChangedSince(Optional<Instant> time, Instant next) {

    static final String NAME = "changed_since";

    private static final String FIELD = "changed_at";

    /** Call it before the list is read. */
    static ChangedSince of(ApiRequest request) {
        Instant now = ClusterClock.now();
        Optional<Instant> time = request.time(NAME);
        if (time.filter(since -> ClusterClock.isAhead(since, now)).isPresent()) {
            throw ApiError.parameter(
                    NAME,
                    "is in the future, so it would hide changes: the server's time is "
                            + now.truncatedTo(ChronoUnit.SECONDS));
        }
        // This node's clock and that of a writer may differ from the cluster's in opposite directions.
        Duration margin =
                ClusterClock.OF_PROCESS.otherClocks() == 0 ? Duration.ZERO : ClusterClock.TOLERANCE.multipliedBy(2);
        return new ChangedSince(time, now.minus(margin).truncatedTo(ChronoUnit.MILLIS));
    }

    /** Answers with a page, and tells a client that uses the filter where its next request can begin. */
    HttpResponse answer(Object page) {
        return Responses.ok(
                time.isEmpty()
                        ? page
                        : ApiJson.MAPPER.<ObjectNode>valueToTree(page).put("next_" + NAME, next.toString()));
    }

    /** A recovery changes a sleeping database without its actor. */
    static CompletionStage<List<ObjectNode>> includeRecovery(List<ObjectNode> databases, DatabaseRows rows) {
        return rows.lastRecovery().thenApply(recovery -> {
            recovery.ifPresent(at -> databases.stream()
                    .filter(json -> json.hasNonNull(FIELD)
                            && Instant.parse(json.get(FIELD).asText()).isBefore(at))
                    .forEach(json -> json.put(FIELD, at.toString())));
            return databases;
        });
    }
}
