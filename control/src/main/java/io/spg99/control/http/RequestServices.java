package io.spg99.control.http;

import io.spg99.catalog.access.ApiKey;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.Authorization;

/** The services that every request needs besides its handler: authenticating the caller and recording the request. */
public interface RequestServices {

    /**
     * Returns the sender's key, or empty if the route needs none.
     *
     * @return fails, or throws, with {@link ApiError} if the sender may not do that
     */
    CompletionStage<Optional<ApiKey>> caller(Route route, HttpRequest request);

    /** Tells the audit log what has been read of the request so far, and returns the request. */
    ApiRequest note(ApiRequest request);

    CompletionStage<HttpResponse> perform(Route route, ApiRequest request);

    /** Calls {@code answer}, which turns failures into responses, and records the request in the audit log. */
    CompletionStage<HttpResponse> audit(
            Route route, HttpRequest request, Function<HttpRequest, CompletionStage<HttpResponse>> answer);

    /** Returns the error for a path that no route has. */
    ApiError nothingHere();

    /** Returns the key that the request carries. */
    static String bearer(HttpRequest request) {
        return request.getHeader(Authorization.class)
                .filter(header -> header.credentials().scheme().equalsIgnoreCase("Bearer"))
                .map(header -> header.credentials().token())
                .filter(token -> !token.isEmpty())
                .orElseThrow(ApiError::unauthorized);
    }
}
