package io.spg99.control.idempotency;

import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.KeptAnswers;
import io.spg99.catalog.access.KeptAnswers.Begun;
import io.spg99.control.audit.AuditedRequest;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/**
 * Gives a repeated POST or DELETE with the same {@code Idempotency-Key} the first request's answer, and does not run it
 * again.
 */
public record Idempotency(KeptAnswers answers) {

    public static final String HEADER = "Idempotency-Key";
    static final Pattern VALID = Pattern.compile("[!-~]{1,255}");

    public CompletionStage<HttpResponse> once(ApiRequest request, Supplier<CompletionStage<HttpResponse>> handler) {
        boolean deletes = request.http().method().equals(HttpMethods.DELETE);
        if (!(deletes || request.http().method().equals(HttpMethods.POST))
                || request.caller().isEmpty()
                || request.header(HEADER).isEmpty()) {
            return handler.get();
        }
        String word = key(request).orElseThrow();
        String all = request.http().getUri().getPathString() + "\n"
                + (deletes
                        ? "DELETE " + new TreeMap<>(request.query())
                        : request.body().text());
        return answers.begin(request.key(), word, all).thenCompose(begun -> switch (begun) {
            case Begun.First first -> first(request, word, handler);
            case Begun.Running running -> throw stillRuns();
            case Begun.Different different -> throw usedForAnother();
            // Only SQL requests are left in this state, so the key was used for another request.
            case Begun.Unanswered unanswered -> throw usedForAnother();
            case Begun.Answered answered -> {
                AuditedRequest.replayed(request.http());
                yield CompletableFuture.completedStage(
                        answered.body().isEmpty()
                                ? HttpResponse.create().withStatus(answered.status())
                                : Responses.text(StatusCodes.get(answered.status()), answered.body()));
            }
        });
    }

    /** @throws ApiError if the header is there and malformed */
    public static Optional<String> key(ApiRequest request) {
        Optional<String> key = request.header(HEADER);
        if (key.isPresent() && !VALID.matcher(key.get()).matches()) {
            throw ApiError.badField(HEADER, "header \"" + HEADER + "\" must have 1 to 255 visible ASCII characters");
        }
        return key;
    }

    public static ApiError stillRuns() {
        return ApiError.unavailable(
                "the first request with this Idempotency-Key is still running: try again in a moment");
    }

    public static ApiError usedForAnother() {
        return ApiError.conflict("this Idempotency-Key was used for another request: use a new key for each request");
    }

    /** An error of the server is not kept, because a repetition may succeed. */
    private CompletionStage<HttpResponse> first(
            ApiRequest request, String word, Supplier<CompletionStage<HttpResponse>> handler) {
        ApiKey key = request.key();
        return begin(handler)
                .exceptionallyCompose(failure -> {
                    ApiError error = ApiError.from(failure);
                    return error.status().intValue() < 500
                            ? CompletableFuture.completedStage(Responses.error(error))
                            : answers.forget(key, word).thenCompose(done -> CompletableFuture.failedStage(error));
                })
                .thenCompose(response -> response.entity() instanceof HttpEntity.Strict strict
                        ? answers.finish(
                                        key,
                                        word,
                                        response.status().intValue(),
                                        strict.getData().utf8String())
                                .thenApply(done -> response)
                        : answers.forget(key, word).thenApply(done -> response));
    }

    private static CompletionStage<HttpResponse> begin(Supplier<CompletionStage<HttpResponse>> handler) {
        try {
            return handler.get();
        } catch (RuntimeException e) {
            return CompletableFuture.failedStage(e);
        }
    }
}
