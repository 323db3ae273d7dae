package io.spg99.lifecycle.http;

import io.netty.util.NetUtil;
import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.Feature;
import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.catalog.Scope;
import io.spg99.lifecycle.catalog.Tenant;
import io.spg99.lifecycle.job.OwnerSession;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Json;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.model.ObjectName;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.lifecycle.sibling.Refusal;
import io.spg99.lifecycle.sibling.SiblingContext;
import io.spg99.lifecycle.sibling.SiblingServer;
import io.spg99.lifecycle.sibling.SiblingStatements;
import io.spg99.lifecycle.sibling.TenantApi;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Instant;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpMethod;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.RemoteAddress;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** Lets the statements of SQL use the API's own code, by presenting each of them as a request with a key. */
final class SiblingApi implements TenantApi {

    private static final String DATABASES = "/v2/tenants/{tenant}/dbs";

    /** A statement in a sibling waits for a wake and for locks, each of which has a shorter limit. */
    private static final int EXECUTE_LIMIT_MINUTES = 3;

    private final ApiServices services;
    private final ApiSettings settings;
    private final RequestServices requests;
    private final JobServices jobs;
    private final KeptLimit keptLimit;

    SiblingApi(
            ApiServices services, ApiSettings settings, RequestServices requests, SqlRoutes sql, KeptLimit keptLimit) {
        this.keptLimit = keptLimit;
        this.services = services;
        this.settings = settings;
        this.requests = requests;
        this.jobs = new JobServices(services, sql, "spg99-sibling");
    }

    /** Answers the statements of all nodes until the actor system ends. */
    static void serve(ActorSystem<?> system, ApiServices services, SiblingApi api) {
        SiblingStatements statements = new SiblingStatements(new SiblingContext(
                services.catalog(),
                services.databases(),
                api,
                () -> services.nodes().all().size() == 1,
                system.settings().config().getBoolean(SiblingContext.SETTING)));
        system.systemActorOf(SiblingServer.create(statements::answer), "siblings-" + UUID.randomUUID(), Props.empty());
    }

    @Override
    public <T> CompletionStage<T> record(Audited audited, Supplier<CompletionStage<T>> work) {
        boolean creates = audited.action() == Action.CREATE;
        HttpMethod method =
                creates ? HttpMethods.POST : audited.action() == Action.DELETE ? HttpMethods.DELETE : HttpMethods.PATCH;
        CompletableFuture<T> outcome = new CompletableFuture<>();
        Route route = Route.of(
                method,
                creates ? DATABASES : DATABASES + "/{database}",
                request -> work.get().thenApply(result -> {
                    outcome.complete(result);
                    return HttpResponse.create().withStatus(creates ? StatusCodes.CREATED : StatusCodes.OK);
                }));
        // A name that no database can have is not recorded, and could not stand in a path.
        String database = ObjectName.isValid(audited.database()) ? audited.database() : "-";
        String path =
                route.pattern().replace("{tenant}", audited.tenant().name()).replace("{database}", database);
        Map<String, Object> fields = new HashMap<>(audited.fields());
        if (creates) {
            fields.put("name", database);
        }
        ApiKey key = key(audited.actor());
        return requests.audit(
                        route, RequestOrigin.fromSql(HttpRequest.create(path).withMethod(method)), http -> {
                            ApiRequest request = new ApiRequest(
                                    http, Optional.of(key), route.match(path).orElseThrow(), Map.of(), body(fields));
                            return AuditedRequest.identify(http, key)
                                    .thenCompose(identified -> requests.perform(route, AuditedRequest.read(request)))
                                    .exceptionally(failure -> {
                                        Refusal refusal = explain(failure);
                                        outcome.completeExceptionally(refusal);
                                        return Responses.error(asApiError(refusal));
                                    });
                        })
                .thenCompose(response -> outcome);
    }

    /** The caller has checked what the statement may do, and names only the tenant of its own database. */
    private static ApiKey key(String actor) {
        return new ApiKey(
                "sql",
                actor,
                Scope.ACCOUNT,
                Optional.empty(),
                Optional.empty(),
                EnumSet.allOf(Permission.class),
                Instant.EPOCH,
                Optional.empty(),
                Optional.empty());
    }

    private static JsonBody body(Map<String, ?> fields) {
        String json = Json.MAPPER.valueToTree(fields).toString();
        return JsonBody.parse(json.getBytes(StandardCharsets.UTF_8), List.copyOf(fields.keySet()));
    }

    private static ApiRequest request(HttpRequest http, Map<String, ?> fields) {
        return new ApiRequest(http, Optional.of(key("SQL")), Map.of(), Map.of(), body(fields));
    }

    @Override
    public Limits defaultLimits() {
        return settings.limits();
    }

    @Override
    public CompletionStage<DatabaseSpec> plan(
            Tenant tenant, String name, Map<String, ?> values, Optional<DatabaseRow> template) {
        ApiRequest request = request(HttpRequest.create(), values);
        SettingFields fields = new SettingFields(services, settings);
        CompletionStage<DatabaseSpec> placed = keptLimit
                .requireRoom(services.catalog(), tenant, name)
                .thenCompose(room -> template.map(row -> fields.forBranch(request, DatabaseRoutes.view(row)))
                        .orElseGet(() -> fields.forNew(request)))
                .thenCompose(initial -> new GroupRoutes(services).place(request, initial.spec(services, tenant, name)));
        return template.map(row -> placed.thenCompose(spec -> new Sources(services)
                        .template(row)
                        .thenApply(source -> spec.withFrom(Copy.ofTemplate(source)))))
                .orElse(placed);
    }

    @Override
    public CompletionStage<Void> requireUpgraded() {
        return services.require(Feature.DATABASES_BY_SQL);
    }

    @Override
    public CompletionStage<?> rename(DatabaseRow database, String name) {
        return Renames.rename(services, database, name);
    }

    /** The caller has checked the addresses. The Gateway checks them too, so the session claims one that is allowed. */
    @Override
    public CompletionStage<?> execute(Tenant tenant, String database, List<String> addresses, String sql) {
        HttpRequest http = addresses.stream()
                .findFirst()
                .map(range -> NetUtil.createInetAddressFromIpAddressString(range.replaceFirst("/.*", "")))
                .map(address ->
                        HttpRequest.create().addAttribute(AttributeKeys.remoteAddress, RemoteAddress.create(address)))
                .orElseGet(HttpRequest::create);
        return jobs.start(request(http, Map.of()), tenant, tunnel -> {
                    try (OwnerSession session = OwnerSession.open(tunnel, database)) {
                        session.execute(sql);
                        return true;
                    }
                })
                .orTimeout(EXECUTE_LIMIT_MINUTES, TimeUnit.MINUTES);
    }

    @Override
    public Refusal explain(Throwable failure) {
        return switch (HttpApi.cause(failure)) {
            case Refusal refusal -> refusal;
            case SQLException refused -> fromSibling(refused);
            case Throwable other -> {
                ApiError error = HttpApi.error(HttpRequest.create(), other);
                yield new Refusal(sqlState(error), String.valueOf(error.getMessage()), "");
            }
        };
    }

    /** The session that asked stays open, so it must not get a code that makes its driver close it. */
    private static Refusal fromSibling(SQLException refused) {
        ServerErrorMessage sent = refused instanceof PSQLException known ? known.getServerErrorMessage() : null;
        String code = Objects.requireNonNullElse(refused.getSQLState(), "08");
        String hint = sent == null ? "" : Objects.requireNonNullElse(sent.getHint(), "");
        String reason = OwnerSession.reason(refused);
        return new Refusal(
                code.startsWith("08") || code.startsWith("57") ? Refusal.UNAVAILABLE : code,
                reason,
                sent == null ? "" : Objects.requireNonNullElse(sent.getDetail(), ""),
                code.equals("42704") && reason.startsWith("role ")
                        ? "Each database has roles of its own. Connect to the other database, and create the role there."
                        : hint);
    }

    private static String sqlState(ApiError error) {
        return switch (error.error()) {
            case "BadRequest" -> Refusal.INVALID_VALUE;
            case "Forbidden" -> Refusal.DENIED;
            case "NotFound" -> Refusal.UNKNOWN_DATABASE;
            case "Conflict" -> Refusal.WRONG_STATE;
            case "LimitExceeded" -> Refusal.LIMIT_EXCEEDED;
            case "Unavailable", "TooManyRequests" -> Refusal.UNAVAILABLE;
            default -> "XX000";
        };
    }

    /** The audit log stores the status and the name of the error, and not its message. */
    private static ApiError asApiError(Refusal refusal) {
        return switch (refusal.sqlState()) {
            case Refusal.DENIED -> ApiError.forbidden("", Map.of());
            case Refusal.UNKNOWN_DATABASE -> ApiError.notFound("");
            case Refusal.DUPLICATE, Refusal.IN_USE, Refusal.WRONG_STATE -> ApiError.conflict("");
            case Refusal.LIMIT_EXCEEDED -> ApiError.limitExceeded("");
            case Refusal.UNAVAILABLE -> ApiError.unavailable("");
            case "XX000" -> ApiError.internal("");
            default -> ApiError.badRequest("");
        };
    }
}
