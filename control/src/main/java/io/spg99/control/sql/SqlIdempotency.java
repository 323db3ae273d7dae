package io.spg99.control.sql;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.access.KeptAnswers;
import io.spg99.catalog.access.KeptAnswers.Begun;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import io.spg99.control.idempotency.Idempotency;
import io.spg99.control.sql.runner.SqlErrors;
import io.spg99.control.sql.runner.SqlOutcome;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@code Idempotency-Key} of one request for SQL. Unlike the other requests, which {@link Idempotency} serves, SQL
 * is not safe to run again when its first answer is missing. So a key is released only if nothing was committed.
 */
final class SqlIdempotency {

    private static final Logger LOG = LoggerFactory.getLogger(SqlIdempotency.class);

    /** Answers are kept for a day in the catalog, which all tenants share. */
    static final int MAX_KEPT_BYTES = 256 * 1024;

    /** Ends a request that must not run, because it has run before. */
    static final class Repeated extends RuntimeException {
        private final transient HttpResponse response;

        private Repeated(HttpResponse response) {
            super(null, null, false, false);
            this.response = response;
        }

        HttpResponse response() {
            return response;
        }
    }

    private final KeptAnswers answers;
    private final ApiRequest request;

    /** The key, once this request is known to be the first with it. */
    private volatile Optional<String> claimed = Optional.empty();

    SqlIdempotency(KeptAnswers answers, ApiRequest request) {
        this.answers = answers;
        this.request = request;
    }

    /**
     * @param longest how long a request can take
     * @return fails with {@link Repeated} or {@link ApiError} unless this request is the first with its key
     */
    CompletionStage<Done> claim(SqlBody body, Duration longest) {
        Optional<String> key = Idempotency.key(request);
        if (key.isEmpty()) {
            return completedStage(Done.getInstance());
        }
        if (request.caller().isEmpty()) {
            throw ApiError.badField(
                    Idempotency.HEADER,
                    "header \"" + Idempotency.HEADER + "\" needs an API key: send the request to"
                            + " /v2/tenants/{tenant}/dbs/{database}/sql, or leave the header out");
        }
        String all = request.http().getUri().getPathString() + "\n" + body.identity();
        return answers.beginAtMostOnce(request.key(), key.get(), all, longest).thenApply(begun -> switch (begun) {
            case Begun.First first -> {
                claimed = key;
                yield Done.getInstance();
            }
            case Begun.Running running -> throw Idempotency.stillRuns();
            case Begun.Different different -> throw Idempotency.usedForAnother();
            case Begun.Answered answered ->
                throw new Repeated(Responses.text(StatusCodes.get(answered.status()), answered.body()));
            case Begun.Unanswered unanswered ->
                throw new Repeated(SqlResponses.failed(
                        SqlErrors.outcomeUnknown("the first request with this Idempotency-Key left no answer")));
        });
    }

    /** Keeps the outcome of an import under its label. Files are not compared, so a label that is in use is refused. */
    CompletionStage<Done> claimLabel(String label, Duration longest) {
        return answers.beginAtMostOnce(request.key(), label, "import", longest).thenApply(begun -> {
            if (!(begun instanceof Begun.First)) {
                throw ApiError.conflict("another request has this label: use a new label for each import");
            }
            claimed = Optional.of(label);
            return Done.getInstance();
        });
    }

    /** Keeps the answer, or releases the key. A catalog that is away does not hide the answer from the client. */
    CompletionStage<HttpResponse> settle(SqlOutcome outcome, HttpResponse response) {
        Optional<String> key = claimed;
        if (key.isEmpty()) {
            return completedStage(response);
        }
        CompletionStage<Done> stored =
                mayHaveCommitted(outcome) ? keep(key.get(), response) : answers.forget(request.key(), key.get());
        return stored.handle((done, failure) -> {
            if (failure != null) {
                LOG.warn("the answer to a request with an Idempotency-Key was not stored: {}", failure.toString());
            }
            return response;
        });
    }

    private static boolean mayHaveCommitted(SqlOutcome outcome) {
        return switch (outcome) {
            case SqlOutcome.Answered answered -> true;
            case SqlOutcome.Failed failed -> failed.error().containsKey(SqlErrors.OUTCOME);
            case SqlOutcome.Limited limited -> false;
            case SqlOutcome.Lost lost -> false;
        };
    }

    private CompletionStage<Done> keep(String word, HttpResponse response) {
        HttpResponse kept = response.entity().getContentLengthOption().orElseThrow() <= MAX_KEPT_BYTES
                ? response
                : Responses.error(ApiError.conflict("the first request with this Idempotency-Key has run and is not"
                        + " run again, but its answer of more than " + MAX_KEPT_BYTES
                        + " bytes was not kept: read what it committed with a new query"));
        String body = ((HttpEntity.Strict) kept.entity()).getData().utf8String();
        return answers.finish(request.key(), word, kept.status().intValue(), body);
    }
}
