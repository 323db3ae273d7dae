package io.spg99.control.tenant;

import io.spg99.catalog.tenant.Account;
import io.spg99.catalog.tenant.AccountRow;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Shows the account, and changes its contact. */
public record AccountRoutes(AccountRow accountRow) {

    public List<Route> routes() {
        return List.of(
                Route.get("/v2/account", this::get).accountWide(),
                Route.post("/v2/account/contact", this::contact)
                        .forAdmins()
                        .forLimitedKeys()
                        .body(List.of("email", "name", "company")));
    }

    private CompletionStage<HttpResponse> get(ApiRequest request) {
        return accountRow.read().thenApply(AccountRoutes::answer);
    }

    /** Replaces the whole contact, so a field that is not sent is cleared. */
    private CompletionStage<HttpResponse> contact(ApiRequest request) {
        JsonBody body = request.body();
        return accountRow
                .contact(body.email("email"), body.label("name"), body.label("company"))
                .thenApply(AccountRoutes::answer);
    }

    static HttpResponse answer(Account account) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("id", account.id());
        json.put("plan", account.plan());
        json.put("email", account.email());
        json.put("name", account.name());
        json.put("company", account.company());
        json.put("created_at", account.createdAt());
        return Responses.ok(json);
    }
}
