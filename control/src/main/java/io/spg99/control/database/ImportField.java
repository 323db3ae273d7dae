package io.spg99.control.database;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.access.TextVisibility;
import io.spg99.catalog.database.ImportRows;
import io.spg99.catalog.database.UnfinishedImport;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.JsonBody;
import io.spg99.control.rule.BranchSource;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.settings.DatabaseSetting;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The field {@code import} of a database, which is null unless an import into it is unfinished. */
final class ImportField {

    static final String NAME = "import";

    private static final String SOURCE = NAME + ".source";

    private ImportField() {}

    /** Returns the description of the source, if the body asks for a database that an import will fill. */
    static Optional<String> read(JsonBody body) {
        Optional<String> source = body.object(NAME, List.of(SOURCE), "{\"source\": \"db.example.com:5432/shop\"}")
                .map(fields -> fields.label(SOURCE).orElseThrow(() -> ApiError.field(SOURCE, "is missing")));
        if (source.isPresent() && body.has(BranchSource.NAME)) {
            throw ApiError.badField(NAME, "an import fills an empty database: leave out \"from\" or \"import\"");
        }
        String jobs = DatabaseSetting.JOBS.field();
        if (source.isPresent() && body.has(jobs)) {
            throw ApiError.badField(
                    jobs, "an import turns jobs off and on by itself: set \"jobs\" when it is complete");
        }
        return source;
    }

    /** Adds the field to databases. One with an unfinished import is still being created, whatever its writer does. */
    static CompletionStage<List<ObjectNode>> addTo(
            List<ObjectNode> databases, ImportRows imports, TextVisibility sight) {
        return imports.of(
                        databases.stream().map(json -> json.path("id").asText()).toList())
                .thenApply(marks -> {
                    databases.forEach(json -> add(
                            json, Optional.ofNullable(marks.get(json.path("id").asText())), sight));
                    return databases;
                });
    }

    private static void add(ObjectNode database, Optional<UnfinishedImport> mark, TextVisibility sight) {
        database.putNull(NAME);
        if (mark.isPresent()) {
            database.set(NAME, ApiJson.MAPPER.valueToTree(mark.get()));
            // Only a failure has PostgreSQL's message. The platform has written any other error.
            mark.filter(found -> found.status().equals(UnfinishedImport.FAILED))
                    .flatMap(UnfinishedImport::error)
                    .ifPresent(error -> database.withObjectProperty(NAME).put("error", sight.message(error)));
            if (!database.path("state").asText().equals(Lifecycle.DELETING.word())) {
                database.put("state", Lifecycle.CREATING.word());
            }
        }
    }
}
