package io.spg99.lifecycle.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.DeletedRows;
import io.spg99.lifecycle.catalog.Page;
import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.catalog.Scope;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Lists, undeletes and purges the deleted databases whose data is kept. */
final class DeletedDatabases {

    static final String DELETED = "deleted";
    static final String PURGE = "purge";

    private static final String NAME = "name";
    private static final String TENANT = "tenant";

    private final Catalog catalog;
    private final Databases databases;
    private final DatabaseAnswers answers;

    DeletedDatabases(ApiServices services) {
        this.catalog = services.catalog();
        this.databases = services.databases();
        this.answers = new DatabaseAnswers(services);
    }

    Route undeleteRoute() {
        return Route.of(HttpMethods.POST, "/v2/tenants/{tenant}/dbs/{database}/undelete", this::undelete)
                .needs(Permission.CAN_CREATE_DB)
                .optionalBody(List.of(NAME, TENANT));
    }

    /** Returns whether the request asks for a purge. A stolen key of an application must not be able to do that. */
    static boolean wantsPurge(ApiRequest request) {
        boolean purge = request.flag(PURGE);
        if (purge && request.key().scope() != Scope.GLOBAL) {
            throw ApiError.forbidden(
                    "only a global API key can purge: delete without a purge, or ask the operator",
                    Map.of("scope", request.key().scope().word()));
        }
        return purge;
    }

    /** An unfinished import is always purged, because it could only come back as a database that nobody can use. */
    CompletionStage<DatabaseReply> delete(String databaseId, boolean force, boolean purge) {
        return purge
                ? databases.purge(databaseId, force)
                : catalog.imports()
                        .of(databaseId)
                        .thenCompose(mark -> mark.isPresent()
                                ? databases.purge(databaseId, force)
                                : databases.delete(databaseId, force));
    }

    /** Returns the last deleted database that the path names, and notes its names for the audit log. */
    CompletionStage<Optional<DatabaseRow>> find(ApiRequest request) {
        DeletedRows.Filter named = new DeletedRows.Filter(
                request.key().tenantId(),
                Optional.of(request.path(TENANT)),
                Optional.of(request.path("database")),
                Optional.empty());
        return catalog.deleted().list(named, 1, 0).thenApply(page -> {
            Optional<DatabaseRow> found = page.items().stream().findFirst();
            found.map(DatabaseRow::spec)
                    .ifPresent(spec -> AuditedRequest.concerns(
                            request.http(), spec.tenantId(), spec.tenant(), Optional.of(spec.name())));
            return found;
        });
    }

    /** Like {@link #find}, but fails if the request could be the repetition of a purge of a later database. */
    CompletionStage<Optional<DatabaseRow>> findToPurge(ApiRequest request) {
        return find(request)
                .thenCompose(found -> found.filter(
                                row -> !row.spec().databaseId().equals(request.path("database")))
                        .map(row -> catalog.repeatedDeletions()
                                .purgeNeedsId(List.of(row.spec().databaseId()))
                                .thenApply(needId -> {
                                    if (!needId.isEmpty()) {
                                        throw purgeNeedsId(
                                                "database",
                                                row.spec().name(),
                                                row.spec().databaseId());
                                    }
                                    return found;
                                }))
                        .orElseGet(() -> CompletableFuture.completedStage(found)));
    }

    static ApiError purgeNeedsId(String kind, String name, String id) {
        return ApiError.conflict(
                ("nothing was purged, because this could be a repeated request for a later %1$s named \"%2$s\":"
                                + " to purge the earlier %1$s too, put its ID %3$s in place of the name")
                        .formatted(kind, name, id));
    }

    /** Answers a list with {@code deleted=true}. */
    CompletionStage<HttpResponse> list(ApiRequest request, Optional<String> search) {
        if (request.key().isBranchKey()) {
            throw BranchKeyRules.refusal(request.key(), "list deleted databases");
        }
        for (String other : List.of("state", "parent", "sort")) {
            if (request.query(other).isPresent()) {
                throw ApiError.badField(
                        other, "query parameter \"" + other + "\" does not apply to deleted databases: leave it out");
            }
        }
        Optional<String> tenant = Optional.ofNullable(request.path().get(TENANT));
        int limit = request.limit();
        long offset = request.offset();
        return catalog.deleted()
                .list(new DeletedRows.Filter(request.key().tenantId(), tenant, Optional.empty(), search), limit, offset)
                .thenCompose(page -> page.total() == 0 && tenant.isPresent()
                        ? TenantRoutes.find(catalog, request).thenApply(exists -> page)
                        : CompletableFuture.completedStage(page))
                .thenCompose(page -> json(page.items()).thenApply(items -> {
                    Map<String, Object> json = TenantRoutes.page(new Page<>(items, page.total()), limit, offset);
                    if (tenant.isEmpty()) {
                        json.put(
                                "states",
                                page.total() == 0 ? Map.of() : Map.of(Lifecycle.DELETED.word(), page.total()));
                    }
                    return Responses.json(StatusCodes.OK, json);
                }));
    }

    private CompletionStage<List<ObjectNode>> json(List<DatabaseRow> rows) {
        List<String> ids = rows.stream().map(row -> row.spec().databaseId()).toList();
        return catalog.allowedAddresses()
                .of(ids)
                .thenCombine(
                        catalog.repeatedDeletions().purgeNeedsId(ids),
                        (allowed, needId) -> rows.stream()
                                .map(row -> json(
                                                row,
                                                allowed.getOrDefault(row.spec().databaseId(), List.of()))
                                        .put(
                                                "purge_needs_id",
                                                needId.contains(row.spec().databaseId())))
                                .toList());
    }

    /** The names are the catalog's, because the actor learns of a tenant's new name only when it is undeleted. */
    private static ObjectNode json(DatabaseRow row, List<String> allowed) {
        return AddressesField.with(row.shown(), allowed)
                .put(NAME, row.spec().name())
                .put(TENANT, row.spec().tenant())
                .put("state", Lifecycle.DELETED.word())
                .putNull(ImportField.NAME)
                .putNull("read_dsn");
    }

    private CompletionStage<HttpResponse> undelete(ApiRequest request) {
        return find(request)
                .thenCompose(
                        found -> found.map(row -> undelete(request, row)).orElseGet(() -> explainAbsence(request)));
    }

    private CompletionStage<HttpResponse> explainAbsence(ApiRequest request) {
        return DatabaseRoutes.lookUp(catalog, request)
                .exceptionally(noTenant -> Optional.empty())
                .thenApply(existing -> {
                    if (existing.isEmpty()) {
                        throw ApiError.notFound(
                                "no deleted database of this name is kept; GET /v2/dbs?deleted=true lists those that are");
                    }
                    throw ApiError.conflict(
                            existing.get().row().state().equals(Lifecycle.DELETING.word())
                                    ? "the database is still being deleted: try again when it is gone"
                                    : "the database is not deleted, and no earlier one of its name is kept");
                });
    }

    private CompletionStage<HttpResponse> undelete(ApiRequest request, DatabaseRow row) {
        DatabaseSpec names = names(request.body(), row);
        if (row.deleting()) {
            KeyRights.require(
                    request.key(),
                    Permission.CAN_CREATE_TENANT,
                    "the database's tenant was deleted, and comes back with it");
        }
        return catalog.deleted()
                .undelete(row, names)
                .thenCompose(listed -> databases
                        .undelete(names, row.deletedAt().orElseThrow())
                        .exceptionally(failure -> new DatabaseReply.Unavailable("the database does not answer"))
                        .thenCombine(catalog.databases().knownToAllGateways(), (reply, known) -> reply))
                .thenCompose(reply -> reply instanceof DatabaseReply.Unavailable later
                        ? CompletableFuture.failedStage(ApiError.unavailable(
                                "the database is listed again, and the platform completes the undelete within a minute: "
                                        + later.message()))
                        : answers.of(StatusCodes.OK, reply));
    }

    private static DatabaseSpec names(JsonBody body, DatabaseRow row) {
        DatabaseSpec old = row.spec();
        String name = body.has(NAME) ? body.name(NAME) : old.name();
        String tenant = body.has(TENANT) ? body.name(TENANT) : old.tenant();
        DatabaseRoutes.requireNotReserved(name);
        if (!row.deleting() && !tenant.equals(old.tenant())) {
            throw ApiError.badField(
                    TENANT, "the database's tenant exists, and keeps its name: leave out field \"tenant\"");
        }
        return old.withName(name).withTenant(tenant);
    }
}
