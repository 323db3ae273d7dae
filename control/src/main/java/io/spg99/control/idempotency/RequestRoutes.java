package io.spg99.control.idempotency;

import io.spg99.catalog.access.KeptAnswers;
import io.spg99.catalog.access.KeptAnswers.Begun;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Tells a caller what has become of its own earlier request. A repetition of that request would tell it too, but would
 * run a request that the caller has cancelled.
 *
 * @param longest how long a request can take
 */
public record RequestRoutes(KeptAnswers answers, Duration longest) {

    public List<Route> routes() {
        return List.of(Route.get("/v2/keys/current/requests/{request}", this::show));
    }

    private CompletionStage<HttpResponse> show(ApiRequest request) {
        String name = URLDecoder.decode(request.path("request").replace("+", "%2B"), StandardCharsets.UTF_8);
        if (!Idempotency.VALID.matcher(name).matches()) {
            throw ApiError.badField("request", "the name in the path must have 1 to 255 visible ASCII characters");
        }
        return answers.find(request.key(), name, longest).thenApply(found -> Responses.ok(describe(found)));
    }

    private static Map<String, Object> describe(Optional<Begun> found) {
        if (found.isEmpty()) {
            return Map.of("state", "none");
        }
        if (found.get() instanceof Begun.Answered answered) {
            return Map.of("state", "answered", "status", answered.status());
        }
        return Map.of("state", found.get() instanceof Begun.Running ? "running" : "unanswered");
    }
}
