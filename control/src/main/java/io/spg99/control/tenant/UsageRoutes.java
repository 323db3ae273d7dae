package io.spg99.control.tenant;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.tenant.Account;
import io.spg99.catalog.tenant.AccountPlan;
import io.spg99.catalog.tenant.AccountRow;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.catalog.usage.UsageReports;
import io.spg99.catalog.usage.UsageReports.Amounts;
import io.spg99.catalog.usage.UsageReports.OfDatabase;
import io.spg99.catalog.usage.UsageReports.Question;
import io.spg99.catalog.usage.UsageRows;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.rule.CallerRights;
import io.spg99.settings.Labels;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Shows what was used and how much the plan allows, and changes the plan. */
public record UsageRoutes(UsageRows rows, AccountRow accountRow, TenantRows tenants) {

    /** This limit also bounds the number of days in one answer. */
    private static final Duration LONGEST = Duration.ofDays(400);

    private static final int DEFAULT_LIMIT = 100;

    public List<Route> routes() {
        return List.of(
                Route.get("/v2/account/usage", this::summary)
                        .query("from", "to", "tenant", "database", ApiRequest.LABEL, "limit", "offset"),
                Route.get("/v2/account/usage/databases", this::page)
                        .query("from", "to", "tenant", "database", ApiRequest.LABEL, "limit", "after"),
                Route.post("/v2/account/plan", this::choose)
                        .forAdmins()
                        .forLimitedKeys()
                        .body(List.of("plan")));
    }

    private CompletionStage<HttpResponse> summary(ApiRequest request) {
        int limit = limit(request);
        long offset = request.offset();
        return question(request)
                .thenCompose(question -> rows.reports()
                        .summary(question, limit, offset)
                        .thenCombine(
                                accountRow.read(),
                                (usage, account) -> Responses.ok(json(usage, question, plan(request, account)))));
    }

    private CompletionStage<HttpResponse> page(ApiRequest request) {
        int limit = limit(request);
        String after = request.query("after").orElse("");
        if (!after.matches("[\\w-]*")) {
            throw ApiError.parameter("after", "must be the field \"next\" of the previous page");
        }
        return question(request)
                .thenCompose(question -> rows.reports()
                        .page(question, after, limit)
                        .thenApply(page -> {
                            Map<String, Object> json = period(question);
                            json.put(
                                    "items",
                                    page.databases().stream()
                                            .map(UsageRoutes::json)
                                            .toList());
                            json.put("limit", limit);
                            json.put("next", page.next());
                            return Responses.ok(json);
                        }));
    }

    private static int limit(ApiRequest request) {
        return (int) request.number("limit", DEFAULT_LIMIT, 1, ApiRequest.MAX_LIMIT);
    }

    private CompletionStage<Question> question(ApiRequest request) {
        Instant from = request.time("from").orElseGet(rows::month).truncatedTo(ChronoUnit.HOURS);
        Instant to = request.time("to").orElseGet(ClusterClock::now);
        Instant end = to.truncatedTo(ChronoUnit.HOURS).equals(to)
                ? to
                : to.truncatedTo(ChronoUnit.HOURS).plus(1, ChronoUnit.HOURS);
        if (!from.isBefore(end) || Duration.between(from, end).compareTo(LONGEST) > 0) {
            throw ApiError.parameter("from", "must be before \"to\", by " + LONGEST.toDays() + " days at most")
                    .mentioning("to");
        }
        Optional<List<String>> database = request.databaseFilter();
        Labels labels = request.labels();
        return tenantId(request)
                .thenCompose(tenantId -> withKnownDatabase(new Question(tenantId, database, labels, from, end)));
    }

    /** A mistyped name must not look like a customer who has used nothing. */
    private CompletionStage<Question> withKnownDatabase(Question question) {
        if (question.database().isEmpty()) {
            return CompletableFuture.completedStage(question);
        }
        return rows.reports().knowsDatabase(question).thenApply(known -> {
            if (!known) {
                throw ApiError.parameter("database", "does not name an existing or a deleted database");
            }
            return question;
        });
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

    private static Map<String, Object> period(Question question) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("from", question.from());
        json.put("to", question.to());
        return json;
    }

    private static Map<String, Object> json(UsageReports.Summary usage, Question question, Optional<String> plan) {
        Map<String, Object> json = period(question);
        json.put("plan", plan);
        json.put(
                "limits",
                plan.flatMap(AccountPlan::parse).flatMap(AccountPlan::limits).map(UsageRoutes::json));
        json.putAll(json(usage.amounts()));
        json.put("tenants", usage.tenants().stream().map(UsageRoutes::json).toList());
        json.put("total_tenants", usage.tenantCount());
        json.put("databases", usage.databases().stream().map(UsageRoutes::json).toList());
        json.put("total", usage.databaseCount());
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

    private static Map<String, Object> json(Amounts amounts) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("cu_hours", amounts.cuHours());
        json.put("storage_bytes", amounts.storedBytes());
        json.put("storage_gib_hours", amounts.storedGibHours());
        json.put("history_bytes", amounts.historyBytes());
        json.put("history_gib_hours", amounts.historyGibHours());
        json.put("egress_bytes", amounts.egressBytes());
        return json;
    }

    private static Map<String, Object> json(UsageReports.OfTenant tenant) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("tenant", tenant.tenant());
        json.putAll(json(tenant.amounts()));
        return json;
    }

    private static Map<String, Object> json(OfDatabase database) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("tenant", database.tenant());
        json.put("name", database.name());
        json.put("id", database.id());
        json.put("parent_id", database.parentId());
        json.put("labels", database.labels().pairs());
        json.put("deleted_at", database.deletedAt());
        json.put("rehearsal", database.rehearsal());
        json.putAll(json(database.amounts()));
        return json;
    }

    private static Map<String, Object> json(UsageReports.OfTime time) {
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
