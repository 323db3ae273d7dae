package io.spg99.control.tenant;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.Permission;
import io.spg99.catalog.secret.Credentials;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.operation.DatabaseOperations;
import io.spg99.control.operation.KeyedSerializer;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SqlNeed;
import io.spg99.control.setting.SettingFields;
import io.spg99.lifecycle.view.ConnectionLines;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.pgwire.Protocol;
import io.spg99.settings.DatabaseSetting;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Creates, lists, changes and deletes tenants, and shows and rotates their credentials. */
public final class TenantRoutes {

    private static final String PURGE = "purge";
    private static final String LOCALE = DatabaseSetting.LOCALE.field();

    private final PathTargets targets;
    private final TenantRows tenants;
    private final DatabaseOperations operations;
    private final ApiSettings settings;
    private final Supplier<String> gatewayAddress;
    private final KeyedSerializer changes = new KeyedSerializer();

    public TenantRoutes(
            PathTargets targets,
            TenantRows tenants,
            DatabaseOperations operations,
            ApiSettings settings,
            Supplier<String> gatewayAddress) {
        this.targets = targets;
        this.tenants = tenants;
        this.operations = operations;
        this.settings = settings;
        this.gatewayAddress = gatewayAddress;
    }

    public List<Route> routes() {
        return List.of(
                Route.post("/v2/tenants", this::create)
                        .accountWide()
                        .needs(Permission.CAN_CREATE_TENANT)
                        .body(List.of("name", LOCALE)),
                Route.get("/v2/tenants", this::list).forBranchKeys().query("search", "limit", "offset"),
                Route.get("/v2/tenants/{tenant}", this::get),
                Route.put("/v2/tenants/{tenant}", this::ensure).accountWide().needs(Permission.CAN_CREATE_TENANT),
                Route.of(HttpMethods.PATCH, "/v2/tenants/{tenant}", this::change)
                        .needs(Permission.CAN_CREATE_DB)
                        .forLimitedKeys()
                        .body(List.of(LOCALE)),
                Route.delete("/v2/tenants/{tenant}", this::delete)
                        .rightsOf(DatabaseUse.DELETE_TENANT)
                        .query("cascade", PURGE),
                Route.get("/v2/tenants/{tenant}/credentials", this::credentials).needsSql(SqlNeed.OWNER),
                Route.post("/v2/tenants/{tenant}/credentials/rotate", this::rotate)
                        .needs(Permission.CAN_CREATE_DB)
                        .forLimitedKeys(SqlNeed.OWNER));
    }

    private CompletionStage<HttpResponse> create(ApiRequest request) {
        String name = request.body().name("name");
        Optional<String> locale = namedLocale(request).filter(value -> !DatabaseSetting.isReset(value));
        return create(request.key(), name, locale);
    }

    /** Returns empty if the request names none. */
    private static Optional<String> namedLocale(ApiRequest request) {
        return Optional.ofNullable(SettingFields.read(request.body(), setting -> DatabaseSetting.RESET)
                .get(DatabaseSetting.LOCALE));
    }

    private CompletionStage<HttpResponse> change(ApiRequest request) {
        Optional<String> named = namedLocale(request);
        Optional<String> locale = named.filter(value -> !DatabaseSetting.isReset(value));
        return targets.tenant(request)
                .thenCompose(tenant -> named.isEmpty()
                        ? describe(tenant)
                        : tenants.setLocale(tenant.id(), locale).thenCompose(done -> describe(tenant)));
    }

    private CompletionStage<HttpResponse> describe(Tenant tenant) {
        return tenants.locales(List.of(tenant.id())).thenApply(locales -> Responses.ok(json(tenant, locales)));
    }

    private static Map<String, Object> json(Tenant tenant, Map<String, String> locales) {
        Map<String, Object> json = json(tenant);
        json.put(LOCALE, Optional.ofNullable(locales.get(tenant.id())));
        return json;
    }

    private CompletionStage<HttpResponse> create(ApiKey key, String name, Optional<String> locale) {
        return tenants.create(name)
                .thenCompose(made -> locale.isEmpty()
                        ? completedStage(made)
                        : tenants.setLocale(made.tenant().id(), locale).thenApply(done -> made))
                .thenApply(made -> {
                    Map<String, Object> json = json(made.tenant());
                    json.put(LOCALE, locale);
                    json.putAll(json(key, made.credentials()));
                    return Responses.json(StatusCodes.CREATED, json);
                });
    }

    /** Creates the tenant unless it exists, so that a repeat is not an error. */
    private CompletionStage<HttpResponse> ensure(ApiRequest request) {
        String name = request.name("tenant");
        return changes.submit(
                name,
                () -> tenants.find(name)
                        .thenCompose(found -> found.isPresent()
                                ? describe(found.get())
                                : create(request.key(), name, Optional.empty())));
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        int limit = request.limit();
        long offset = request.offset();
        Optional<String> only = request.key().tenantId();
        String text = request.search();
        return (text.isEmpty() ? tenants.list(only, limit, offset) : tenants.search(only, text, limit, offset))
                .thenCompose(page -> tenants.locales(
                                page.items().stream().map(Tenant::id).toList())
                        .thenApply(
                                locales -> Responses.page(page.map(tenant -> json(tenant, locales)), limit, offset)));
    }

    private CompletionStage<HttpResponse> get(ApiRequest request) {
        return targets.tenant(request).thenCompose(this::describe);
    }

    private CompletionStage<HttpResponse> credentials(ApiRequest request) {
        if (!request.key().seesPasswords()) {
            throw ApiError.forbidden(
                    "this API key is limited, so it cannot see the tenant's password: ask for the connection string"
                            + " of one database, which has a temporary login",
                    Map.of("lasting", false));
        }
        return targets.tenant(request)
                .thenCompose(tenant -> tenants.credentials(tenant.id()))
                .thenApply(found -> Responses.ok(json(request.key(), found.orElseThrow(Refused::noTenant))));
    }

    private CompletionStage<HttpResponse> rotate(ApiRequest request) {
        return targets.tenant(request)
                .thenCompose(tenant -> tenants.rotate(tenant.id()))
                .thenApply(found -> Responses.ok(json(request.key(), found.orElseThrow(Refused::noTenant))));
    }

    private CompletionStage<HttpResponse> delete(ApiRequest request) {
        DatabaseOperations.DeleteTenant deletion = new DatabaseOperations.DeleteTenant(
                request.path("tenant"), request.flag("cascade"), request.flag(PURGE));
        return operations.delete(request.asCaller(), deletion).thenApply(deleted -> {
            Map<String, Object> json = json(deleted.tenant());
            json.put("state", "deleting");
            json.put(
                    "databases",
                    deleted.databases().stream().map(TenantRoutes::json).toList());
            json.put("databases_not_listed", deleted.notListed());
            return Responses.json(StatusCodes.ACCEPTED, json);
        });
    }

    private static Map<String, Object> json(DatabaseView deleted) {
        Optional<?> purgeAt = deleted.history().purgeAt();
        return Map.of("id", deleted.id(), "name", deleted.name(), "purge_at", purgeAt);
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

    /** A temporary login opens only one database, so a limited key gets none in place of the tenant's password. */
    private Map<String, Object> json(ApiKey key, Credentials credentials) {
        // Whoever creates a tenant with a key without limits gets its password, also without can_create_db.
        if (key.isLimited() && !key.seesPasswords()) {
            return Map.of("pg_user", credentials.pgUser());
        }
        ConnectionLines lines = new ConnectionLines(
                gatewayAddress.get(), credentials.pgUser(), credentials.password(), Optional.empty());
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
