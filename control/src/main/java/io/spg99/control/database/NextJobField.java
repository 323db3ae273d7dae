package io.spg99.control.database;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.database.JobRows;
import io.spg99.settings.DatabaseSetting;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The field {@code next_job_at} of a database, which is null if it has no active job or its jobs are off. */
final class NextJobField {

    private static final String NAME = "next_job_at";

    private NextJobField() {}

    static CompletionStage<List<ObjectNode>> addTo(List<ObjectNode> databases, JobRows jobs) {
        return jobs.of(databases.stream().map(json -> json.path("id").asText()).toList())
                .thenApply(times -> {
                    for (ObjectNode json : databases) {
                        Optional<Instant> time =
                                Optional.ofNullable(times.get(json.path("id").asText()));
                        json.putNull(NAME);
                        time.filter(any ->
                                        json.path(DatabaseSetting.JOBS.field()).asBoolean())
                                .ifPresent(next -> json.put(NAME, next.toString()));
                    }
                    return databases;
                });
    }
}
