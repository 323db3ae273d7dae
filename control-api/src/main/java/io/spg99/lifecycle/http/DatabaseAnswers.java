package io.spg99.lifecycle.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.lifecycle.catalog.AllowedAddressRows;
import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.DatabaseRows;
import io.spg99.lifecycle.catalog.Sight;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Json;
import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.model.StoredSettings;
import io.spg99.lifecycle.operation.Applied;
import io.spg99.lifecycle.operation.NewDatabase;
import io.spg99.lifecycle.operation.SettingsTag;
import io.spg99.settings.DatabaseSetting;
import io.spg99.storage.time.ClusterClock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/** Prints a database as the response to a request. */
record DatabaseAnswers(
        DatabaseRows rows, AllowedAddressRows addresses, CatalogFields catalogFields, DatabaseCredentials credentials) {

    /** Returns a database as the API shows it, without the fields that only the catalog has. */
    static ObjectNode json(DatabaseView view) {
        ObjectNode json = Json.MAPPER.valueToTree(view);
        json.remove("more");
        json.put("point_overdue", view.history().hasOverduePoint(ClusterClock.now()));
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            if (!json.has(setting.field()) && setting != DatabaseSetting.ALLOWED_ADDRESSES) {
                String value = StoredSettings.value(setting, view, List.of());
                json.set(setting.field(), Json.MAPPER.valueToTree(setting.type().json(value)));
            }
        }
        return json;
    }

    static ObjectNode json(DatabaseView view, List<String> ranges) {
        ObjectNode json = json(view);
        ranges.forEach(json.putArray(AddressesField.NAME)::add);
        return json;
    }

    CompletionStage<Applied> applied(DatabaseReply reply) {
        return Applied.of(rows, reply);
    }

    /** The answer about a branch has its DSN, also if it existed already, because the first answer may have been lost. */
    CompletionStage<HttpResponse> created(ApiKey key, NewDatabase wanted, NewDatabase.Created created) {
        StatusCode status = created.isNew() ? StatusCodes.CREATED : StatusCodes.OK;
        return wanted.contents() instanceof NewDatabase.Empty
                ? of(Sight.of(key), status, created.applied(), Map.of())
                : credentials
                        .fields(key, created.spec())
                        .thenCompose(login -> of(Sight.of(key), status, created.applied(), login));
    }

    CompletionStage<HttpResponse> of(Sight sight, StatusCode status, DatabaseReply reply) {
        return applied(reply).thenCompose(applied -> of(sight, status, applied, Map.of()));
    }

    /** @param more fields to add to those of the database */
    CompletionStage<HttpResponse> of(Sight sight, StatusCode status, Applied applied, Map<String, ?> more) {
        Map<String, Object> fields = new LinkedHashMap<>(more);
        List<Loss> losses = new ArrayList<>(applied.losses());
        applied.begun().ifPresent(operation -> {
            fields.put(OperationLog.ID_FIELD, operation.id());
            losses.addAll(operation.losses());
        });
        if (applied.begun().isPresent() || !losses.isEmpty()) {
            fields.put("losses", losses);
        }
        return described(sight, status, applied.view(), fields)
                .thenApply(response -> applied.begun()
                        .map(operation -> response.addAttribute(OperationLog.BEGUN, operation))
                        .orElse(response))
                .thenApply(response -> applied.source()
                        .map(source -> response.addAttribute(OperationLog.FROM, source))
                        .orElse(response));
    }

    private CompletionStage<HttpResponse> described(
            Sight sight, StatusCode status, DatabaseView view, Map<String, ?> more) {
        return addresses.of(view.id()).thenCompose(allowed -> {
            ObjectNode json = json(view, allowed);
            more.forEach(json::putPOJO);
            return catalogFields
                    .addTo(List.of(json), sight)
                    .thenApply(done -> Responses.json(status, json)
                            .addHeader(RawHeader.create("ETag", SettingsTag.of(view, allowed))));
        });
    }
}
