package io.spg99.lifecycle.http;

import io.spg99.gateway.wire.Protocol;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.Credentials;
import io.spg99.lifecycle.catalog.Page;
import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.catalog.Tenant;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.model.ConnectionLines;
import io.spg99.lifecycle.model.DatabaseView;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tenants and their credentials. */
final class TenantRoutes {

    private static final Logger LOG = LoggerFactory.getLogger(TenantRoutes.class);

    private static final Duration LONGEST_DELETION_WAIT = Duration.ofSeconds(10);

    private final Catalog catalog;
    private final DeletedDatabases deleted;
    private final ApiServices services;
    private final ApiSettings settings;
    private final KeyedSerializer changes = new KeyedSerializer();

    TenantRoutes(ApiServices services, ApiSettings settings) {
        this.settings = settings;
        this.services = services;
        this.catalog = services.catalog();
        this.deleted = new DeletedDatabases(services);
    }

    List<Route> routes() {
        return List.of(
                Route.of(HttpMethods.POST, "/v2/tenants", this::create)
                        .accountWide()
                        .needs(Permission.CAN_CREATE_TENANT)
                        .body(List.of("name")),
                Route.of(HttpMethods.GET, "/v2/tenants", this::list)
                        .forBranchKeys()
                        .query("limit", "offset"),
                Route.of(HttpMethods.GET, "/v2/tenants/{tenant}", this::get),
                Route.of(HttpMethods.PUT, "/v2/tenants/{tenant}", this::ensure)
                        .accountWide()
                        .needs(Permission.CAN_CREATE_TENANT),
                Route.of(HttpMethods.DELETE, "/v2/tenants/{tenant}", this::delete)
                        .needs(Permission.CAN_DELETE)
                        .query("cascade", DeletedDatabases.PURGE),
                Route.of(HttpMethods.GET, "/v2/tenants/{tenant}/credentials", this::credentials)
                        .needs(Permission.CAN_CREATE_DB),
                Route.of(HttpMethods.POST, "/v2/tenants/{tenant}/credentials/rotate", this::rotate)
                        .needs(Permission.CAN_CREATE_DB));
    }

    private CompletionStage<HttpResponse> create(ApiRequest request) {
        return create(request.body().name("name"));
    }

    private CompletionStage<HttpResponse> create(String name) {
        return catalog.tenants().create(name).thenApply(made -> {
            Map<String, Object> json = json(made.tenant());
            json.putAll(json(made.credentials()));
            return Responses.json(StatusCodes.CREATED, json);
        });
    }

    /** Creates the tenant unless it exists, so that a repeat is not an error. */
    private CompletionStage<HttpResponse> ensure(ApiRequest request) {
        String name = request.name("tenant");
        return changes.submit(
                name,
                () -> catalog.tenants()
                        .find(name)
                        .thenCompose(found -> found.isPresent()
                                ? CompletableFuture.completedStage(Responses.json(StatusCodes.OK, json(found.get())))
                                : create(name)));
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        int limit = request.limit();
        long offset = request.offset();
        return catalog.tenants()
                .list(request.key().tenantId(), limit, offset)
                .thenApply(page -> Responses.json(
                        StatusCodes.OK,
                        page(
                                new Page<>(
                                        page.items().stream()
                                                .map(TenantRoutes::json)
                                                .toList(),
                                        page.total()),
                                limit,
                                offset)));
    }

    /** A list's form. */
    static Map<String, Object> page(Page<?> page, int limit, long offset) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("items", page.items());
        json.put("total", page.total());
        json.put("limit", limit);
        json.put("offset", offset);
        return json;
    }

    private CompletionStage<HttpResponse> get(ApiRequest request) {
        return find(catalog, request).thenApply(tenant -> Responses.json(StatusCodes.OK, json(tenant)));
    }

    /** The tenant that the path names; fails with 404, also if the request's key does not see it. */
    static CompletionStage<Tenant> find(Catalog catalog, ApiRequest request) {
        return catalog.tenants()
                .find(request.path("tenant"))
                .thenApply(
                        found -> orNotFound(found.filter(tenant -> request.key().sees(tenant.id()))));
    }

    private static <T> T orNotFound(Optional<T> tenant) {
        return tenant.orElseThrow(
                () -> ApiError.notFound("there is no such tenant: GET /v2/tenants lists the tenants"));
    }

    private CompletionStage<HttpResponse> credentials(ApiRequest request) {
        return find(catalog, request)
                .thenCompose(tenant -> catalog.tenants().credentials(tenant.id()))
                .thenApply(found -> Responses.json(StatusCodes.OK, json(orNotFound(found))));
    }

    private CompletionStage<HttpResponse> rotate(ApiRequest request) {
        return find(catalog, request)
                .thenCompose(tenant -> catalog.tenants().rotate(tenant.id()))
                .thenApply(found -> Responses.json(StatusCodes.OK, json(orNotFound(found))));
    }

    private CompletionStage<HttpResponse> delete(ApiRequest request) {
        boolean cascade = request.flag("cascade");
        boolean purge = DeletedDatabases.wantsPurge(request);
        return (purge ? findToPurge(request) : find(catalog, request))
                .thenCompose(tenant -> catalog.tenants()
                        .delete(tenant.id(), cascade)
                        .thenCompose(ids -> purge
                                ? catalog.deleted()
                                        .of(tenant.id())
                                        .thenApply(hidden -> Stream.concat(ids.stream(), hidden.stream())
                                                .toList())
                                : CompletableFuture.completedStage(ids))
                        .thenCompose(ids -> deleteDatabases(ids, purge).thenApply(answered -> {
                            Map<String, Object> json = json(tenant);
                            json.put("state", "deleting");
                            json.put(
                                    "databases",
                                    answered.stream().map(TenantRoutes::json).toList());
                            json.put("databases_not_listed", ids.size() - answered.size());
                            return Responses.json(StatusCodes.ACCEPTED, json);
                        })));
    }

    /** Only a global key gets here, and it sees every tenant. */
    private CompletionStage<Tenant> findToPurge(ApiRequest request) {
        String name = request.path("tenant");
        return catalog.tenants()
                .find(name)
                .thenCompose(live -> live.map(CompletableFuture::completedStage).orElseGet(() -> findDeleted(name)))
                .thenCompose(tenant -> {
                    AuditedRequest.concerns(request.http(), tenant.id(), tenant.name(), Optional.empty());
                    return catalog.repeatedDeletions().beforePurge(tenant).thenApply(noted -> tenant);
                });
    }

    private CompletionStage<Tenant> findDeleted(String nameOrId) {
        return catalog.deleted()
                .tenant(nameOrId)
                .thenApply(TenantRoutes::orNotFound)
                .thenCompose(tenant -> catalog.repeatedDeletions()
                        .purgeNeedsId(tenant)
                        .thenApply(needsId -> {
                            if (needsId && !tenant.id().equals(nameOrId)) {
                                throw DeletedDatabases.purgeNeedsId("tenant", tenant.name(), tenant.id());
                            }
                            return tenant;
                        }));
    }

    /** Begins all deletions, and returns the first page of those that have answered in time. */
    private CompletionStage<List<DatabaseView>> deleteDatabases(List<String> ids, boolean purge) {
        long wait = Math.min(
                LONGEST_DELETION_WAIT.toMillis(), settings.requestTimeout().toMillis() / 2);
        List<CompletableFuture<Optional<DatabaseView>>> begun = ids.stream()
                .map(id -> deleteDatabase(id, purge).toCompletableFuture())
                .toList();
        List<CompletableFuture<Optional<DatabaseView>>> listed =
                begun.subList(0, Math.min(begun.size(), ApiRequest.MAX_LIMIT));
        return CompletableFuture.allOf(listed.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> true)
                .completeOnTimeout(false, wait, TimeUnit.MILLISECONDS)
                .thenApply(inTime -> listed.stream()
                        .flatMap(one -> one.getNow(Optional.empty()).stream())
                        .sorted(Comparator.comparing(DatabaseView::name))
                        .toList());
    }

    /** If this fails, the Reconciler completes the deletion, but keeps the data. */
    private CompletionStage<Optional<DatabaseView>> deleteDatabase(String databaseId, boolean purge) {
        return deleted.delete(databaseId, true, purge).handle((reply, failure) -> {
            if (failure != null) {
                LOG.warn(
                        "cannot start the deletion of a database: database={} reason={}",
                        databaseId,
                        failure.getMessage());
            }
            return reply instanceof DatabaseReply.Accepted accepted ? Optional.of(accepted.view()) : Optional.empty();
        });
    }

    private static Map<String, Object> json(DatabaseView deleted) {
        return Map.of(
                "id",
                deleted.id(),
                "name",
                deleted.name(),
                "purge_at",
                deleted.history().purgeAt());
    }

    private static Map<String, Object> json(Tenant tenant) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("id", tenant.id());
        json.put("name", tenant.name());
        json.put("pg_user", tenant.pgUser());
        json.put("state", tenant.deleting() ? "deleting" : "active");
        json.put("created_at", tenant.createdAt());
        return json;
    }

    private Map<String, Object> json(Credentials credentials) {
        ConnectionLines lines = new ConnectionLines(
                services.gatewayAddress().get(), credentials.pgUser(), credentials.password(), Optional.empty());
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("pg_user", credentials.pgUser());
        json.put("pg_password", credentials.password());
        json.put("dsn_template", lines.dsn("{database}"));
        json.put("connect", lines.of("{database}"));
        if (settings.operatorCertificate()) {
            json.put("platform_server_name", Protocol.PLATFORM_SERVER_NAME);
        }
        return json;
    }
}
