package io.spg99.control.database;

import io.spg99.catalog.access.TemporaryLoginRows;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.audit.EndedSessions;
import io.spg99.control.cluster.ClusterGateways;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.control.rule.Refused;
import io.spg99.gateway.client.ClientService.EndClient;
import io.spg99.gateway.client.ClientService.Ended;
import io.spg99.gateway.client.ClientService.ListClients;
import io.spg99.gateway.client.ClientService.Listed;
import io.spg99.gateway.client.ClientService.Recent;
import io.spg99.gateway.client.ConnectedClient;
import io.spg99.gateway.client.RecentLogin;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Lists and ends the clients of a tenant's databases, on all Gateways. No database is asked, so none wakes. */
public record ClientRoutes(
        PathTargets targets, TemporaryLoginRows logins, ClusterGateways gateways, EndedSessions ended) {

    private static final int DEFAULT_LIMIT = 100;

    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(3);

    private static final Pattern ID = Pattern.compile("[0-9a-f-]{1,60}");

    public List<Route> routes() {
        String ofDatabase = "/v2/tenants/{tenant}/dbs/{database}/clients";
        return List.of(
                Route.get("/v2/tenants/{tenant}/clients", this::ofTenant).query("after", "limit"),
                Route.get(ofDatabase, this::ofDatabase).query("after", "limit"),
                Route.delete(ofDatabase + "/{client}", this::end).rightsOf(DatabaseUse.DISCONNECT));
    }

    private CompletionStage<HttpResponse> ofTenant(ApiRequest request) {
        return targets.tenant(request).thenCompose(tenant -> list(request, tenant, Optional.empty()));
    }

    private CompletionStage<HttpResponse> ofDatabase(ApiRequest request) {
        return targets.database(request).thenCompose(found -> list(request, found.tenant(), Optional.of(found.id())));
    }

    /** Pages begin after an ID, because for an offset each Gateway would have to send all earlier clients too. */
    private CompletionStage<HttpResponse> list(ApiRequest request, Tenant tenant, Optional<String> databaseId) {
        int limit = (int) request.number("limit", DEFAULT_LIMIT, 1, ApiRequest.MAX_LIMIT);
        String after = request.query("after").orElse("");
        if (!after.isEmpty() && !ID.matcher(after).matches()) {
            throw ApiError.parameter("after", "must be the id of a client");
        }
        return gateways.<Listed>ask(
                        replyTo -> new ListClients(tenant.pgUser(), databaseId, after, limit, replyTo), ANSWER_LIMIT)
                .thenCompose(answers -> logins.persons(tenant.id(), loginIds(answers))
                        .thenApply(persons -> page(answers, persons, limit)));
    }

    private static Set<String> loginIds(ClusterGateways.Answers<Listed> answers) {
        return answers.received().stream()
                .flatMap(listed -> listed.clients().stream())
                .flatMap(client -> client.loginId().stream())
                .collect(Collectors.toSet());
    }

    /** @param persons by login; with their names, a Gateway's page could be too large for one message */
    private static HttpResponse page(ClusterGateways.Answers<Listed> answers, Map<String, String> persons, int limit) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put(
                "items",
                answers.received().stream()
                        .flatMap(listed -> listed.clients().stream())
                        .sorted(Comparator.comparing(ConnectedClient::id))
                        .limit(limit)
                        .map(client -> item(client, persons))
                        .toList());
        json.put("total", answers.received().stream().mapToInt(Listed::total).sum());
        json.put("limit", limit);
        json.put("missing_gateways", answers.missing());
        List<Recent> recent = answers.received().stream()
                .flatMap(listed -> listed.recent().stream())
                .toList();
        if (!recent.isEmpty()) {
            json.put("recent_logins", recentLogins(recent, answers.missing() == 0));
        }
        return Responses.ok(json);
    }

    private static Map<String, Object> recentLogins(List<Recent> answers, boolean complete) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("complete", complete);
        json.put("gateways", answers.stream().map(ClientRoutes::gateway).toList());
        json.put(
                "items",
                answers.stream()
                        .flatMap(recent -> recent.logins().stream().map(login -> item(gateway(recent), login)))
                        .toList());
        return json;
    }

    private static String gateway(Recent recent) {
        return Integer.toHexString(recent.gateway());
    }

    private static Map<String, Object> item(String gateway, RecentLogin login) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("gateway", gateway);
        json.put("role", login.origin().role());
        json.put("address", login.origin().address());
        json.put("application_name", login.origin().applicationName());
        json.put("login_at", login.loginAt());
        json.put("used_at", login.usedAt());
        json.put("lost_at", login.lostAt());
        return json;
    }

    private static Map<String, Object> item(ConnectedClient client, Map<String, String> persons) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("id", client.id());
        json.put("database", client.database());
        json.put("database_id", client.databaseId());
        json.put("role", client.origin().role());
        json.put("login_id", client.loginId());
        json.put("person", client.loginId().map(persons::get));
        json.put("address", client.origin().address());
        json.put("port", client.port());
        json.put("application_name", client.origin().applicationName());
        json.put("platform", client.origin().isOfPlatform());
        json.put("state", client.state());
        json.put("pool_mode", client.poolMode());
        json.put("pinned", client.pinned());
        json.put("process", client.process());
        json.put("connected_at", client.connectedAt());
        json.put("last_request_at", client.lastRequestAt());
        return json;
    }

    private CompletionStage<HttpResponse> end(ApiRequest request) {
        String id = request.path("client");
        return targets.database(request).thenCompose(found -> end(request, found.id(), id));
    }

    private CompletionStage<HttpResponse> end(ApiRequest request, String databaseId, String id) {
        return gateways.<Ended>ask(replyTo -> new EndClient(databaseId, id, replyTo), ANSWER_LIMIT)
                .thenApply(answers -> {
                    Optional<Ended> done =
                            answers.received().stream().filter(Ended::found).findAny();
                    if (done.isPresent()) {
                        ended.ofClient(request, databaseId, done.get().client());
                        return HttpResponse.create().withStatus(StatusCodes.NO_CONTENT);
                    }
                    if (answers.missing() > 0) {
                        return Responses.outcomeUnknown("the client may be on a Gateway that did not answer");
                    }
                    throw Refused.missing("client", "this client is not connected: GET …/clients lists the clients")
                            .mentioning("GET …/clients");
                });
    }
}
