package io.spg99.control.database;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.database.AllowedAddressRows;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DeletedRows;
import io.spg99.catalog.database.RepeatedDeletions;
import io.spg99.catalog.sql.RowPage;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import io.spg99.control.operation.DatabaseOperations;
import io.spg99.control.rule.BranchKeyRules;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.database.Lifecycle;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Lists the deleted databases whose data is kept. */
public record DeletedDatabases(
        DeletedRows deleted,
        TenantRows tenants,
        AllowedAddressRows addresses,
        RepeatedDeletions repeatedDeletions,
        DatabaseOperations operations) {

    static final String DELETED = "deleted";
    static final String PURGE = "purge";

    private static final String NAME = "name";
    static final String TENANT = "tenant";

    /** Answers a tenant's list with {@code deleted=true}. The tenant itself may be deleted. */
    CompletionStage<HttpResponse> ofTenant(ApiRequest request) {
        record Answer(
                List<ObjectNode> items,
                long total,
                int limit,
                long offset,
                @JsonProperty("creation_refused") Optional<String> refusal) {}
        return page(request, Optional.empty())
                .thenCompose(page -> tenants.find(request.path(TENANT)).thenCompose(any -> {
                    Optional<Tenant> tenant = any.filter(found -> request.key().sees(found.id()));
                    if (tenant.isEmpty() && page.total() == 0) {
                        throw Refused.noTenant();
                    }
                    return tenant.map(operations::whyNoRoom)
                            .orElseGet(() -> completedStage(Optional.empty()))
                            .thenApply(refusal -> Responses.ok(new Answer(
                                    page.items(), page.total(), request.limit(), request.offset(), refusal)));
                }));
    }

    /** Answers the list of all databases with {@code deleted=true}. */
    CompletionStage<HttpResponse> all(ApiRequest request, String search) {
        return page(request, Optional.of(search))
                .thenApply(page -> Responses.ok(new DatabasePage(
                        page.items(),
                        page.total(),
                        request.limit(),
                        request.offset(),
                        page.total() == 0 ? Map.of() : Map.of(Lifecycle.DELETED.word(), page.total()))));
    }

    private CompletionStage<RowPage<ObjectNode>> page(ApiRequest request, Optional<String> search) {
        if (request.key().isBranchKey()) {
            throw BranchKeyRules.refusal(request.key(), "list deleted databases");
        }
        for (String other : List.of("state", "sort", ChangedSince.NAME)) {
            if (request.query(other).isPresent()) {
                throw ApiError.parameter(other, "does not apply to deleted databases: leave it out");
            }
        }
        Optional<String> tenant =
                Optional.ofNullable(request.path().get(TENANT)).or(() -> request.query(TENANT));
        Optional<String> parent = request.query("parent")
                .map(text -> FromField.reference(text)
                        .orElseThrow(() -> ApiError.parameter("parent", FromField.REFERENCE_RULE)))
                .map(name -> name.replaceFirst("^" + Pattern.quote(tenant.orElse("")) + "/", ""));
        int limit = request.limit();
        long offset = request.offset();
        return deleted.list(
                        new DeletedRows.Filter(request.key().tenantId(), tenant, Optional.empty(), search, parent),
                        request.labels(),
                        limit,
                        offset)
                .thenCompose(page -> json(page.items()).thenApply(items -> new RowPage<>(items, page.total())));
    }

    private CompletionStage<List<ObjectNode>> json(List<DatabaseRow> rows) {
        List<String> ids = rows.stream().map(row -> row.id()).toList();
        return addresses
                .of(ids)
                .thenCombine(
                        repeatedDeletions.purgeNeedsId(ids),
                        (allowed, needId) -> rows.stream()
                                .map(row -> json(row, allowed, needId))
                                .toList());
    }

    /** The names are the catalog's, because the actor learns of a tenant's new name only when it is undeleted. */
    private static ObjectNode json(DatabaseRow row, Map<String, List<String>> allowed, List<String> needId) {
        String id = row.id();
        return DatabaseAnswers.json(row.shown(), allowed.getOrDefault(id, List.of()))
                .put(NAME, row.spec().name())
                .put(TENANT, row.spec().tenant())
                .put("state", Lifecycle.DELETED.word())
                .putNull(ImportField.NAME)
                .putNull("read_dsn")
                .put("purge_needs_id", needId.contains(id));
    }
}
