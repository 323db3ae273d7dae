package io.spg99.lifecycle.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Json;
import io.spg99.settings.DatabaseSetting;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/** Turns the reply of a Database actor into a response. */
final class DatabaseAnswers {

    private final ApiServices services;
    private final Catalog catalog;

    DatabaseAnswers(ApiServices services) {
        this.services = services;
        this.catalog = services.catalog();
    }

    /** Returns a database as the API shows it, without the fields that only the catalog has. */
    static ObjectNode json(DatabaseView view) {
        ObjectNode json = Json.MAPPER.valueToTree(view);
        json.remove("more");
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            if (!json.has(setting.field()) && setting != DatabaseSetting.ALLOWED_ADDRESSES) {
                json.putPOJO(setting.field(), setting.type().json(setting.valueIn(view.more())));
            }
        }
        return json;
    }

    static ApiError notFound() {
        return ApiError.notFound("there is no such database in this tenant: GET …/dbs lists its databases");
    }

    CompletionStage<HttpResponse> of(StatusCode good, DatabaseReply reply) {
        return of(good, reply, Map.of());
    }

    /**
     * What was accepted is written to the catalog before the answer, so that a list asked for next shows it.
     *
     * @param more fields to add to those of the database
     */
    CompletionStage<HttpResponse> of(StatusCode good, DatabaseReply reply, Map<String, ?> more) {
        return switch (reply) {
            case DatabaseReply.Accepted accepted -> accepted(good, accepted, more);
            case DatabaseReply.Described described -> described(good, described.view(), more);
            case DatabaseReply.Conflict conflict ->
                CompletableFuture.failedStage(ApiError.conflict(conflict.message()));
            case DatabaseReply.NotFound none -> CompletableFuture.failedStage(notFound());
            case DatabaseReply.Unavailable later ->
                CompletableFuture.failedStage(ApiError.unavailable(later.message()));
        };
    }

    private CompletionStage<HttpResponse> accepted(
            StatusCode status, DatabaseReply.Accepted accepted, Map<String, ?> more) {
        Optional<OperationLog.Begun> begun =
                accepted.operation().map(operation -> new OperationLog.Begun(operation.id(), operation.losses()));
        Map<String, Object> fields = new LinkedHashMap<>(more);
        begun.ifPresent(operation -> {
            fields.put(OperationRoutes.FIELD, operation.id());
            fields.put("losses", operation.losses());
        });
        return catalog.databases()
                .project(accepted)
                .thenCompose(done -> described(status, accepted.view(), fields))
                .thenApply(response -> begun.map(operation -> response.addAttribute(OperationLog.BEGUN, operation))
                        .orElse(response));
    }

    private CompletionStage<HttpResponse> described(StatusCode status, DatabaseView view, Map<String, ?> more) {
        return catalog.allowedAddresses().of(view.id()).thenCompose(allowed -> {
            ObjectNode json = AddressesField.with(view, allowed);
            more.forEach(json::putPOJO);
            return ImportField.addTo(List.of(json), catalog)
                    .thenCompose(one -> ParentField.update(one, catalog))
                    .thenCompose(one -> ReadersFields.addDsn(one, services))
                    .thenApply(done -> Responses.json(status, json)
                            .addHeader(RawHeader.create("ETag", SettingsTag.of(view, allowed))));
        });
    }
}
