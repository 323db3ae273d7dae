package io.spg99.control.sql;

import io.spg99.control.http.ApiError;
import io.spg99.control.http.Responses;
import io.spg99.control.sql.runner.SqlEgress;
import io.spg99.control.sql.runner.SqlOutcome;
import io.spg99.control.sql.runner.SqlSettings;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns the outcome of a request for SQL into its HTTP response. */
final class SqlResponses {

    private static final Logger LOG = LoggerFactory.getLogger(SqlResponses.class);

    /** A longer body is sent and counted in pieces, so that a client who leaves is not charged for the rest. */
    private static final int PIECE_BYTES = 64 * 1024;

    private SqlResponses() {}

    static HttpResponse of(SqlOutcome outcome, SqlSettings settings) {
        return switch (outcome) {
            case SqlOutcome.Answered answered -> Responses.json(StatusCodes.OK, answered.json());
            case SqlOutcome.Failed failed -> failed(failed.error());
            case SqlOutcome.Lost lost -> {
                LOG.warn("SQL over HTTP lost its connection: {}", lost.why());
                yield Responses.error(ApiError.unavailable(
                        "the connection to the database was lost, and nothing was changed: try again in a moment"));
            }
            case SqlOutcome.Limited limit -> Responses.error(refusal(limit, settings));
        };
    }

    /** The status is 400 for every SQLSTATE, because {@code @neondatabase/serverless} reads the fields of no other. */
    static HttpResponse failed(Map<String, String> error) {
        Map<String, Object> body = new LinkedHashMap<>(error);
        body.put("error", "SqlError");
        body.put("details", Map.of());
        return Responses.json(StatusCodes.BAD_REQUEST, body);
    }

    private static ApiError refusal(SqlOutcome.Limited limit, SqlSettings settings) {
        return switch (limit) {
            case ANSWER_TOO_LARGE -> ApiError.answerTooLarge(settings.maxAnswerBytes());
            case OUT_OF_TIME ->
                ApiError.timeout("the statement was cancelled after "
                        + settings.timeLimit().toSeconds()
                        + " s, and nothing was changed: for work that takes longer, connect with a PostgreSQL driver");
            case TOO_MANY_OF_USER ->
                ApiError.tooMany(
                        "this user already has " + settings.maxRunningPerUser()
                                + " requests in progress, which is the limit, and this database has its share: wait for their answers");
            case TOO_MANY_OF_WRONG_PASSWORD ->
                ApiError.tooMany(
                        "this password was wrong at its last check, and other requests with it are waiting for theirs: use the user's present password");
            case TOO_MANY, NO_MEMORY ->
                ApiError.tooMany(
                        "the server is busy with other requests, of which this database has its share, and nothing was changed: try again in a moment");
        };
    }

    /** Returns the response with a body that is counted as the connection takes it. */
    static HttpResponse counted(HttpResponse response, SqlEgress egress) {
        ByteString body = ((HttpEntity.Strict) response.entity()).getData();
        if (body.size() <= PIECE_BYTES) {
            egress.sent(body.size());
            return response;
        }
        Source<ByteString, ?> pieces = Source.range(0, body.size() - 1, PIECE_BYTES)
                .map(start -> {
                    ByteString piece = body.slice(start, start + PIECE_BYTES);
                    egress.sent(piece.size());
                    return piece;
                });
        return response.withEntity(HttpEntities.create(response.entity().getContentType(), body.size(), pieces));
    }
}
