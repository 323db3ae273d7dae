package io.spg99.control.http;

import io.spg99.catalog.sql.RowPage;
import io.spg99.lifecycle.model.ApiJson;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.util.ByteString;

/** Builds the JSON responses of the API. */
public final class Responses {

    /** JSON allows these control and direction characters in strings, but a terminal would obey them. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\x7f-\\x9f\\u2028-\\u202e\\u2066-\\u2069]");

    private Responses() {}

    public static HttpResponse ok(Object value) {
        return json(StatusCodes.OK, value);
    }

    public static HttpResponse json(StatusCode status, Object value) {
        return json(status, ByteString.fromString(write(value)));
    }

    /** @param json the text of an earlier response */
    public static HttpResponse text(StatusCode status, String json) {
        return json(status, ByteString.fromString(json));
    }

    public static HttpResponse json(StatusCode status, ByteString json) {
        return HttpResponse.create()
                .withStatus(status)
                .addHeader(RawHeader.create("Cache-Control", "no-store"))
                .withEntity(ContentTypes.APPLICATION_JSON, json);
    }

    public static HttpResponse page(RowPage<?> page, int limit, long offset) {
        record Part(List<?> items, long total, int limit, long offset) {}
        return ok(new Part(page.items(), page.total(), limit, offset));
    }

    /** Answers with the newest entries of a list whose length is not counted. */
    public static HttpResponse items(List<?> items, int limit) {
        record Newest(List<?> items, int limit) {}
        return ok(new Newest(items, limit));
    }

    public static HttpResponse error(ApiError error) {
        record Body(String error, String message, Map<String, ?> details) {}
        Body body = new Body(error.error(), String.valueOf(error.getMessage()), error.details());
        HttpResponse response = json(error.status(), body);
        if (error.status().equals(StatusCodes.SERVICE_UNAVAILABLE)
                || error.status().equals(StatusCodes.TOO_MANY_REQUESTS)) {
            return response.addHeader(RawHeader.create("Retry-After", String.valueOf(ApiError.RETRY_AFTER)));
        }
        if (error.status().equals(StatusCodes.UNAUTHORIZED)) {
            return response.addHeader(RawHeader.create("WWW-Authenticate", "Bearer realm=\"spg99\""));
        }
        Object allowed = error.details().get("allowed");
        return allowed == null ? response : response.addHeader(RawHeader.create("Allow", allowed.toString()));
    }

    /** Answers a request whose work may still go on. */
    public static HttpResponse outcomeUnknown(String cause) {
        record Body(String error, String message, Map<String, ?> details, String outcome) {}
        String message = cause + ", so the outcome is unknown: check whether the request took effect before you retry";
        return json(StatusCodes.SERVICE_UNAVAILABLE, new Body("Unavailable", message, Map.of(), "unknown"))
                .addHeader(RawHeader.create("Retry-After", String.valueOf(ApiError.RETRY_AFTER)));
    }

    /** Serializes a value as in responses. */
    public static String write(Object value) {
        return UNPRINTABLE
                .matcher(ApiJson.write(value))
                .replaceAll(found -> "\\\\u%04X".formatted((int) found.group().charAt(0)));
    }
}
