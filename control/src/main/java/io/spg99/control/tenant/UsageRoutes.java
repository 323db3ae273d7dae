package io.spg99.control.tenant;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.tenant.Account;
import io.spg99.catalog.tenant.AccountPlan;
import io.spg99.catalog.tenant.AccountRow;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.catalog.usage.UsageRows;
import io.spg99.catalog.usage.UsageRows.OfDatabase;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.rule.CallerRights;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Shows what was used and how much the plan allows, and changes the plan. */
public record UsageRoutes(UsageRows rows, AccountRow accountRow, TenantRows tenants) {

    /** This limit also bounds the number of days in one answer. */
    private static final Duration LONGEST = Duration.ofDays(400);

    private static final int DEFAULT_LIMIT = 100;

    private static final long GIB = 1L << 30;

    public List<Route> routes() {
        return List.of(
                Route.get("/v2/account/usage", this::get).query("from", "to", "tenant", "limit"),
                Route.post("/v2/account/plan", this::choose)
                        .forAdmins()
                        .forLimitedKeys()
                        .body(List.of("plan")));
    }

    private CompletionStage<HttpResponse> get(ApiRequest request) {
        Instant from = request.time("from").orElseGet(rows::month).truncatedTo(ChronoUnit.HOURS);
        Instant to = request.time("to").orElseGet(ClusterClock::now);
        Instant end = to.truncatedTo(ChronoUnit.HOURS).equals(to)
                ? to
                : to.truncatedTo(ChronoUnit.HOURS).plus(1, ChronoUnit.HOURS);
        if (!from.isBefore(end) || Duration.between(from, end).compareTo(LONGEST) > 0) {
            throw ApiError.parameter("from", "must be before \"to\", by " + LONGEST.toDays() + " days at most")
                    .mentioning("to");
        }
        int limit = (int) request.number("limit", DEFAULT_LIMIT, 1, ApiRequest.MAX_LIMIT);
        return tenantId(request)
                .thenCompose(tenantId -> rows.read(tenantId, from, end))
                .thenCombine(
                        accountRow.read(),
                        (usage, account) -> Responses.ok(json(usage, from, end, limit, plan(request, account))));
    }

    /** Returns the only tenant whose usage counts, or empty for all. */
    private CompletionStage<Optional<String>> tenantId(ApiRequest request) {
        Optional<String> name = request.query("tenant");
        if (name.isEmpty()) {
            return CompletableFuture.completedStage(request.key().tenantId());
        }
        if (name.get().contains("\0")) {
            throw noTenant();
        }
        return tenants.find(name.get())
                .thenApply(found -> Optional.of(
                        found.map(Tenant::id).filter(request.key()::sees).orElseThrow(UsageRoutes::noTenant)));
    }

    private static ApiError noTenant() {
        return ApiError.parameter("tenant", "does not name an existing tenant: GET /v2/tenants lists them")
                .mentioning("GET /v2/tenants");
    }

    /** Returns the account's plan, unless the key is limited to one tenant. */
    private static Optional<String> plan(ApiRequest request, Account account) {
        return Optional.of(account.plan()).filter(plan -> request.key().scope() != KeyScope.TENANT);
    }

    private static Map<String, Object> json(
            UsageRows.Usage usage, Instant from, Instant to, int limit, Optional<String> plan) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("from", from);
        json.put("to", to);
        json.put("plan", plan);
        json.put(
                "limits",
                plan.flatMap(AccountPlan::parse).flatMap(AccountPlan::limits).map(UsageRoutes::json));
        json.putAll(sums(usage.databases()));
        Map<String, List<OfDatabase>> tenants = usage.databases().stream()
                .collect(Collectors.groupingBy(OfDatabase::tenant, TreeMap::new, Collectors.toList()));
        json.put(
                "tenants",
                tenants.entrySet().stream()
                        .limit(limit)
                        .map(tenant -> {
                            Map<String, Object> one = new LinkedHashMap<>();
                            one.put("tenant", tenant.getKey());
                            one.putAll(sums(tenant.getValue()));
                            return one;
                        })
                        .toList());
        json.put(
                "databases",
                usage.databases().stream().limit(limit).map(UsageRoutes::json).toList());
        json.put("total", usage.databases().size());
        json.put("times", usage.times().stream().map(UsageRoutes::json).toList());
        return json;
    }

    private static Map<String, Object> json(AccountPlan.Limits limits) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("tenants", limits.tenants());
        json.put("databases", limits.databases());
        json.put("cu_hours", limits.cuHours());
        json.put("egress_bytes", limits.egressBytes());
        return json;
    }

    private static Map<String, Object> sums(List<OfDatabase> databases) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("cu_hours", databases.stream().mapToDouble(OfDatabase::cuHours).sum());
        json.put(
                "storage_bytes",
                databases.stream().mapToLong(OfDatabase::storedBytes).sum());
        json.put(
                "storage_gib_hours",
                databases.stream().mapToDouble(OfDatabase::storedByteHours).sum() / GIB);
        json.put(
                "history_bytes",
                databases.stream().mapToLong(OfDatabase::historyBytes).sum());
        json.put(
                "history_gib_hours",
                databases.stream().mapToDouble(OfDatabase::historyByteHours).sum() / GIB);
        json.put(
                "egress_bytes",
                databases.stream().mapToLong(OfDatabase::egressBytes).sum());
        return json;
    }

    private static Map<String, Object> json(OfDatabase database) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("tenant", database.tenant());
        json.put("name", database.name());
        json.put("id", database.id());
        json.put("deleted_at", database.deletedAt());
        json.putAll(sums(List.of(database)));
        return json;
    }

    private static Map<String, Object> json(UsageRows.OfTime time) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("at", time.since());
        json.put("cu_hours", time.cuHours());
        json.put("egress_bytes", time.egressBytes());
        return json;
    }

    /** Only the operator's global key may change the plan, so that users cannot raise their own limits. */
    private CompletionStage<HttpResponse> choose(ApiRequest request) {
        CallerRights.requireGlobal(
                request.asCaller(), "this API key cannot change the plan: use an API key with scope global");
        List<String> plans =
                Arrays.stream(AccountPlan.values()).map(AccountPlan::word).toList();
        AccountPlan plan =
                request.body().word("plan", AccountPlan::parse, plans).orElseThrow(() -> JsonBody.missing("plan"));
        return rows.choose(plan).thenCompose(done -> accountRow.read()).thenApply(AccountRoutes::answer);
    }
}
