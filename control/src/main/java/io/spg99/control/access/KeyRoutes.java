package io.spg99.control.access;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.ApiKeyRows;
import io.spg99.catalog.access.BrowserLogins;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.access.NewApiKey;
import io.spg99.catalog.access.Permission;
import io.spg99.catalog.access.SqlAccess;
import io.spg99.catalog.record.EventRows;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.view.Operation;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/**
 * Creates, lists and revokes API keys. Only a key that may do everything in its account creates or revokes others, so
 * no key gives more rights than it has. Only a global key creates a global one.
 */
public record KeyRoutes(
        ApiKeyRows keys, BrowserLogins browsers, EventRows events, KeyFields fields, ApiSettings settings) {

    /** In place of an ID, this word names the key that the request was made with. */
    private static final String CURRENT = "current";

    private static final String LASTING = "lasting";

    public List<Route> routes() {
        return List.of(
                Route.post("/v2/keys", this::create)
                        .forAdmins()
                        .body(List.of(
                                "name",
                                "scope",
                                "tenant",
                                "database",
                                "permissions",
                                "expires_at",
                                KeyFields.SQL,
                                LASTING)),
                Route.post("/v2/admin-keys", this::recover).open().body(List.of("name")),
                Route.get("/v2/keys", this::list).accountWide().query("search", "limit", "offset"),
                Route.get("/v2/keys/{key}", this::get).forBranchKeys(),
                Route.delete("/v2/keys/{key}", this::revoke).forBranchKeys(),
                Route.post("/v2/keys/current/login-link", this::link));
    }

    /** Returns a link that logs a browser in with the request's key. The browser gets no right that the key lacks. */
    private CompletionStage<HttpResponse> link(ApiRequest request) {
        return browsers.link(request.key())
                // The token is in the fragment, which browsers do not send, so it reaches no log.
                .thenApply(word -> Responses.json(StatusCodes.CREATED, Map.of("path", "/#login=" + word)));
    }

    private CompletionStage<HttpResponse> create(ApiRequest request) {
        JsonBody body = request.body();
        String name = body.label("name").orElseThrow(() -> JsonBody.missing("name"));
        Set<Permission> permissions = Set.copyOf(body.words("permissions", Permission::parse, KeyFields.PERMISSIONS));
        Optional<Instant> expiresAt = body.expiry("expires_at");
        KeyScope scope = body.word("scope", KeyScope::parse, KeyFields.SCOPES).orElse(KeyFields.defaultScope(body));
        Optional<ApiKey.Limits> limits = limits(
                body,
                expiresAt.isPresent()
                        && (scope == KeyScope.BRANCHES || permissions.contains(Permission.CAN_CREATE_DB)));
        if (scope == KeyScope.BRANCHES) {
            return createBranchKey(body, name, expiresAt, limits).thenApply(KeyRoutes::created);
        }
        if (body.has("database")) {
            throw ApiError.field("database", "is allowed only with scope branches: remove it, or change the scope");
        }
        if (scope == KeyScope.GLOBAL) {
            CallerRights.requireGlobal(
                    request.asCaller(),
                    "only a global API key can create a global key: choose scope account or tenant");
        }
        if (scope == KeyScope.TENANT && permissions.contains(Permission.CAN_CREATE_TENANT)) {
            throw ApiError.badField(
                    "permissions",
                    "a key for one tenant cannot have can_create_tenant: leave it out, or name no tenant and choose the scope account");
        }
        return fields.tenant(scope, body)
                .thenCompose(tenant -> keys.create(name, scope, tenant, permissions, expiresAt, limits))
                .thenApply(KeyRoutes::created);
    }

    /**
     * @param endsBeforePasswords whether the key expires, and would otherwise see stored passwords, which never expire
     */
    private static Optional<ApiKey.Limits> limits(JsonBody body, boolean endsBeforePasswords) {
        Optional<Boolean> lasting = body.bool(LASTING);
        Optional<SqlAccess> sql = KeyFields.sqlAccess(body);
        if (sql.isEmpty() && endsBeforePasswords && !lasting.orElse(false)) {
            sql = Optional.of(SqlAccess.OWNER);
        }
        if (sql.isEmpty() && lasting.equals(Optional.of(false))) {
            throw ApiError.field(LASTING, "can be false only for a limited key: add field \"sql\"")
                    .mentioning("sql");
        }
        return sql.map(access -> new ApiKey.Limits(access, lasting.orElse(false)));
    }

    private CompletionStage<NewApiKey> createBranchKey(
            JsonBody body, String name, Optional<Instant> expiresAt, Optional<ApiKey.Limits> limits) {
        if (!body.words("permissions", Permission::parse, KeyFields.PERMISSIONS).isEmpty()) {
            throw ApiError.badField(
                    "permissions", "a branch key has fixed permissions: leave out field \"permissions\"");
        }
        String database = body.label("database")
                .orElseThrow(() -> ApiError.badField(
                        "database", "scope branches needs field \"database\" with the parent's name or id"));
        return fields.tenant(KeyScope.BRANCHES, body)
                .thenApply(Optional::orElseThrow)
                .thenCompose(tenant -> fields.parent(tenant, database)
                        .thenCompose(parent -> keys.createBranchKey(name, tenant, parent, expiresAt, limits)));
    }

    /** Creates an admin key for an operator who has none. The secret is sent only after the event is stored. */
    private CompletionStage<HttpResponse> recover(ApiRequest request) {
        if (!settings.hasNodeSecret(request.http())) {
            throw ApiError.forbidden(
                    "this request lacks the control node's current secret:"
                            + " run 'spg99 key recover' on that node, as the user that runs the node",
                    Map.of());
        }
        String name = request.body().label("name").orElse("admin");
        Operation event = new Operation(
                ClusterClock.now(),
                Operation.KIND,
                "recoverKey",
                Optional.empty(),
                Optional.of(name),
                "node secret",
                "api",
                List.of(),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Optional.empty());
        return keys.create(
                        name,
                        KeyScope.GLOBAL,
                        Optional.empty(),
                        Set.of(Permission.values()),
                        Optional.empty(),
                        Optional.empty())
                .thenCompose(made -> events.add(event).thenApply(done -> created(made)));
    }

    private static HttpResponse created(NewApiKey made) {
        Map<String, Object> json = json(made.key());
        json.put("secret", made.secret());
        return Responses.json(StatusCodes.CREATED, json);
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        int limit = request.limit();
        long offset = request.offset();
        return keys.list(request.key(), request.search(), limit, offset)
                .thenApply(page -> Responses.page(page.map(KeyRoutes::json), limit, offset));
    }

    private CompletionStage<HttpResponse> get(ApiRequest request) {
        return find(request).thenApply(key -> Responses.ok(json(key)));
    }

    /** A limited key may end itself, which is how its holder logs out. */
    private CompletionStage<HttpResponse> revoke(ApiRequest request) {
        ApiKey caller = request.key();
        if (!(caller.isLimited() && namesOwnKey(request))) {
            KeyRights.requireAdmin(caller);
        }
        return find(request).thenCompose(key -> {
            if (namesOwnKey(request) && !caller.isLimited()) {
                throw ApiError.conflict("an API key cannot revoke itself: use another key for this request");
            }
            return keys.revoke(key.id()).thenApply(done -> Responses.ok(json(key)));
        });
    }

    /** Returns the key that the path names, and fails with 404 if the request's key does not see it. */
    private CompletionStage<ApiKey> find(ApiRequest request) {
        ApiKey reader = request.key();
        String wanted = request.path("key");
        if (namesOwnKey(request)) {
            return completedStage(reader);
        }
        return keys.get(wanted)
                .thenApply(found -> found.filter(key -> sees(reader, key))
                        .orElseThrow(() ->
                                Refused.missing("api_key", "there is no such API key: GET /v2/keys lists the keys")));
    }

    private static boolean namesOwnKey(ApiRequest request) {
        return List.of(CURRENT, request.key().id()).contains(request.path("key"));
    }

    private static boolean sees(ApiKey reader, ApiKey other) {
        return reader.scope() == KeyScope.GLOBAL
                || (reader.scope() == KeyScope.ACCOUNT && other.scope() != KeyScope.GLOBAL);
    }

    public static Map<String, Object> json(ApiKey key) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("id", key.id());
        json.put("name", key.name());
        json.put("scope", key.scope().word());
        json.put("tenant", key.tenant());
        json.put("database", key.parent().map(ApiKey.Parent::name));
        json.put(
                "permissions",
                key.permissions().stream().sorted().map(Permission::word).toList());
        json.put("created_at", key.createdAt());
        json.put("expires_at", key.expiresAt());
        json.put("last_used_at", key.lastUsedAt());
        json.put(KeyFields.SQL, key.limits().map(limits -> limits.sql().word()));
        json.put(LASTING, key.isLasting());
        key.signIn().ifPresent(signIn -> {
            json.put("person", signIn.person());
            json.put("issuer", signIn.issuer());
            json.put("subject", signIn.subject());
            json.put("grant_id", signIn.grantId());
            json.put("run", signIn.run());
        });
        return json;
    }
}
