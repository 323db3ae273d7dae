package io.spg99.control.erasure;

import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.rule.DatabaseUse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Shows what an erasure would purge or has purged, and begins one. */
public record ErasureRoutes(Erasures erasures) {

    public List<Route> routes() {
        String path = "/v2/tenants/{tenant}/dbs/{database}/erasure";
        return List.of(
                Route.get(path, this::show).rightsOf(DatabaseUse.ERASE).accountWide(),
                Route.post(path, this::begin)
                        .rightsOf(DatabaseUse.ERASE)
                        .accountWide()
                        .body(List.of(Erasures.COUNT, "force")));
    }

    private CompletionStage<HttpResponse> show(ApiRequest request) {
        return erasures.show(request.asCaller(), request.target()).thenApply(Responses::ok);
    }

    private CompletionStage<HttpResponse> begin(ApiRequest request) {
        JsonBody body = request.body();
        int count = body.scalar(
                        Erasures.COUNT,
                        text -> Optional.of(text)
                                .filter(_ -> text.matches("\\d{1,9}"))
                                .map(Integer::valueOf),
                        "must be the number of databases that a GET of this path shows")
                .orElseThrow(() -> JsonBody.missing(Erasures.COUNT));
        return erasures.begin(
                        request.asCaller(),
                        request.target(),
                        count,
                        body.bool("force").orElse(false))
                .thenApply(receipt -> Responses.json(StatusCodes.ACCEPTED, receipt));
    }
}
