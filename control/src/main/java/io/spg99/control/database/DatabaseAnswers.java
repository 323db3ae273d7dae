package io.spg99.control.database;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.TextVisibility;
import io.spg99.catalog.database.AllowedAddressRows;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.control.audit.OperationLog;
import io.spg99.control.http.Responses;
import io.spg99.control.login.DatabaseCredentials;
import io.spg99.control.operation.AppliedChange;
import io.spg99.control.operation.NewDatabase;
import io.spg99.control.operation.SettingsTag;
import io.spg99.control.setting.AddressesField;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.settings.DatabaseSetting;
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
public record DatabaseAnswers(
        DatabaseRows rows, AllowedAddressRows addresses, CatalogFields catalogFields, DatabaseCredentials credentials) {

    /** Returns a database as the API shows it, without the fields that only the catalog has. */
    public static ObjectNode json(DatabaseView view) {
        ObjectNode json = ApiJson.MAPPER.valueToTree(view);
        json.remove("more");
        json.put("point_overdue", view.history().hasOverduePoint(ClusterClock.now()));
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            if (!json.has(setting.field()) && setting != DatabaseSetting.ALLOWED_ADDRESSES) {
                String value = StoredSettings.value(setting, view, List.of());
                json.set(
                        setting.field(),
                        ApiJson.MAPPER.valueToTree(setting.type().json(value)));
            }
        }
        return json;
    }

    static ObjectNode json(DatabaseView view, List<String> ranges) {
        ObjectNode json = json(view);
        ranges.forEach(json.putArray(AddressesField.NAME)::add);
        return json;
    }

    CompletionStage<AppliedChange> applied(DatabaseReply reply) {
        return AppliedChange.of(rows, reply);
    }

    /**
     * The answer about a branch has its DSN, also if it existed already, because the first answer may have been lost.
     */
    public CompletionStage<HttpResponse> created(ApiKey key, NewDatabase wanted, NewDatabase.Created created) {
        StatusCode status = created.isNew() ? StatusCodes.CREATED : StatusCodes.OK;
        return wanted.contents() instanceof NewDatabase.Empty
                ? of(TextVisibility.of(key), status, created.applied(), Map.of())
                : credentials
                        .fields(key, created.spec())
                        .thenCompose(login -> of(TextVisibility.of(key), status, created.applied(), login));
    }

    public CompletionStage<HttpResponse> of(TextVisibility sight, StatusCode status, DatabaseReply reply) {
        return applied(reply).thenCompose(applied -> of(sight, status, applied, Map.of()));
    }

    /** @param more fields to add to those of the database */
    public CompletionStage<HttpResponse> of(
            TextVisibility sight, StatusCode status, AppliedChange applied, Map<String, ?> more) {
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
            TextVisibility sight, StatusCode status, DatabaseView view, Map<String, ?> more) {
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
