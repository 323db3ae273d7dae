package io.spg99.control.http;

import io.spg99.catalog.access.People;
import io.spg99.control.cluster.KeyRotation;
import io.spg99.control.cluster.UnknownTimelines;
import io.spg99.control.openid.SignInRefused;
import io.spg99.control.rule.Refused;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.scaladsl.model.IllegalUriException;

/** An error response of the API. The message goes to the user, and says what to do. */
public final class ApiError extends RuntimeException {

    /** Seconds after which a client may try again. */
    static final int RETRY_AFTER = 2;

    /** The statuses for a body, path or headers that are too large. */
    private static final Set<Integer> TOO_LARGE = Set.of(
            StatusCodes.CONTENT_TOO_LARGE.intValue(),
            StatusCodes.URI_TOO_LONG.intValue(),
            StatusCodes.REQUEST_HEADER_FIELDS_TOO_LARGE.intValue());

    private final transient StatusCode status;
    private final String error;
    private final transient Map<String, ?> details;

    private ApiError(StatusCode status, String error, String message, Map<String, ?> details) {
        super(message);
        this.status = status;
        this.error = error;
        this.details = Map.copyOf(details);
    }

    public static ApiError of(Refused refused) {
        BiFunction<StatusCode, String, ApiError> as =
                (status, error) -> new ApiError(status, error, String.valueOf(refused.getMessage()), refused.details());
        return switch (refused.kind()) {
            case INVALID, INVALID_NAME, RESERVED_NAME, IS_TEMPLATE, UNKNOWN_ROLE ->
                as.apply(StatusCodes.BAD_REQUEST, "BadRequest");
            case FORBIDDEN -> as.apply(StatusCodes.FORBIDDEN, "Forbidden");
            case NOT_FOUND -> as.apply(StatusCodes.NOT_FOUND, "NotFound");
            case NAME_TAKEN, PROTECTED, IN_USE, CONFLICT -> as.apply(StatusCodes.CONFLICT, "Conflict");
            case STALE -> as.apply(StatusCodes.PRECONDITION_FAILED, "PreconditionFailed");
            case LIMIT -> as.apply(StatusCodes.CONFLICT, "LimitExceeded");
            case TOO_MANY -> as.apply(StatusCodes.TOO_MANY_REQUESTS, "TooManyRequests");
            case UNAVAILABLE -> as.apply(StatusCodes.SERVICE_UNAVAILABLE, "Unavailable");
            case INTERNAL -> as.apply(StatusCodes.INTERNAL_SERVER_ERROR, "Internal");
        };
    }

    public static ApiError badRequest(String message) {
        return new ApiError(StatusCodes.BAD_REQUEST, "BadRequest", message, Map.of());
    }

    /** @param field the part of the request that is wrong */
    public static ApiError badField(String field, String message) {
        return new ApiError(StatusCodes.BAD_REQUEST, "BadRequest", message, Map.of("field", field));
    }

    /** @param rule follows the field's name in the message */
    public static ApiError field(String name, String rule) {
        return badField(name, "field \"" + name + "\" " + rule);
    }

    /** @param rule follows the query parameter's name in the message */
    public static ApiError parameter(String name, String rule) {
        return badField(name, "query parameter \"" + name + "\" " + rule);
    }

    static ApiError unknownField(String field, String message) {
        return new ApiError(StatusCodes.BAD_REQUEST, "BadRequest", message, Map.of("field", field, "unknown", true));
    }

    public static ApiError unauthorized() {
        return new ApiError(
                StatusCodes.UNAUTHORIZED,
                "Unauthorized",
                "send a valid API key: Authorization: Bearer <api key>",
                Map.of());
    }

    public static ApiError forbidden(String message, Map<String, ?> details) {
        return new ApiError(StatusCodes.FORBIDDEN, "Forbidden", message, details);
    }

    /** A browser session is used by another site's page, or by a client that is not a browser. */
    public static ApiError otherSite() {
        return forbidden(
                "the request does not come from the Console's own page: reload the Console, or use an API key",
                Map.of());
    }

    public static ApiError notFound(String message) {
        return new ApiError(StatusCodes.NOT_FOUND, "NotFound", message, Map.of());
    }

    static ApiError methodNotAllowed(String allowed) {
        return new ApiError(
                StatusCodes.METHOD_NOT_ALLOWED,
                "MethodNotAllowed",
                "this path does not support that method: use " + allowed,
                Map.of("allowed", allowed));
    }

    public static ApiError conflict(String message) {
        return new ApiError(StatusCodes.CONFLICT, "Conflict", message, Map.of());
    }

    public static ApiError operationDisabled(String what) {
        return new ApiError(
                StatusCodes.CONFLICT,
                "OperationDisabled",
                what
                        + " is disabled on this platform (lifecycle-actions = disabled):"
                        + " databases wake when they are used and"
                        + " stop when they are idle",
                Map.of());
    }

    public static ApiError tooLarge(long limitBytes) {
        return new ApiError(
                StatusCodes.CONTENT_TOO_LARGE,
                "TooLarge",
                "the body is too large: send at most " + limitBytes + " bytes",
                Map.of("limit_bytes", limitBytes));
    }

    public static ApiError answerTooLarge(long limitBytes) {
        return new ApiError(
                StatusCodes.CONTENT_TOO_LARGE,
                "TooLarge",
                "the answer is larger than " + limitBytes
                        + " bytes, so nothing was changed: ask for fewer rows or columns, or connect with a PostgreSQL"
                        + " driver",
                Map.of("limit_bytes", limitBytes));
    }

    /**
     * The request is not valid HTTP for this server.
     *
     * @param status the HTTP status, for example for a line or header that is too long
     */
    static ApiError unreadable(StatusCode status, String reason) {
        boolean tooLarge = TOO_LARGE.contains(status.intValue());
        return new ApiError(
                tooLarge ? status : StatusCodes.BAD_REQUEST,
                tooLarge ? "TooLarge" : "BadRequest",
                "the request is malformed: " + reason,
                Map.of());
    }

    public static ApiError unavailable(String message) {
        return new ApiError(StatusCodes.SERVICE_UNAVAILABLE, "Unavailable", message, Map.of());
    }

    public static ApiError tooMany(String message) {
        return new ApiError(StatusCodes.TOO_MANY_REQUESTS, "TooManyRequests", message, Map.of());
    }

    public static ApiError timeout(String message) {
        return new ApiError(StatusCodes.GATEWAY_TIMEOUT, "Timeout", message, Map.of());
    }

    /** See {@link Refused#mentioning}. */
    public ApiError mentioning(String... names) {
        String message = String.valueOf(getMessage());
        return new ApiError(status, error, message, Refused.withMentions(details, message, names));
    }

    public ApiError withMessage(String message) {
        return new ApiError(status, error, message, details);
    }

    public StatusCode status() {
        return status;
    }

    public String error() {
        return error;
    }

    Map<String, ?> details() {
        return details;
    }

    /** Returns the error that a client gets for the failure of any step. */
    public static ApiError from(Throwable failure) {
        return switch (Refused.cause(failure)) {
            case ApiError error -> error;
            case SignInRefused refused -> unauthorized().withMessage(String.valueOf(refused.getMessage()));
            case People.HasGlobalKey global -> forbidden(String.valueOf(global.getMessage()), Map.of());
            case KeyRotation.Refused refused -> conflict(String.valueOf(refused.getMessage()));
            case UnknownTimelines.Refused refused -> of(refused);
            case IllegalUriException illegal ->
                badRequest("the path or query is malformed: " + illegal.info().summary());
            default -> of(Refused.from(failure));
        };
    }

    private static ApiError of(UnknownTimelines.Refused refused) {
        String message = String.valueOf(refused.getMessage());
        ApiError error = switch (refused.kind()) {
            case NOT_FOUND -> notFound(message);
            case CONFLICT -> conflict(message);
            case UNAVAILABLE -> unavailable(message);
        };
        return error.mentioning(UnknownTimelines.LISTING);
    }
}
