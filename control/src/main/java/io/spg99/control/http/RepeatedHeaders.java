package io.spg99.control.http;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/** Refuses two values for a header of which the API reads only one. HTTP lets lists such as Accept be repeated. */
public final class RepeatedHeaders {

    private static final Pattern SINGLE =
            Pattern.compile("authorization|idempotency-key|last-event-id|spg99-label|neon-[a-z-]{1,40}");

    private RepeatedHeaders() {}

    /** @throws ApiError without the values, which can be secrets */
    public static void refuseConflicts(HttpRequest request) {
        Map<String, String> values = new HashMap<>();
        for (HttpHeader header : request.getHeaders()) {
            if (SINGLE.matcher(header.lowercaseName()).matches()) {
                String earlier = values.put(header.lowercaseName(), header.value());
                if (earlier != null && !earlier.equals(header.value())) {
                    throw ApiError.badRequest(
                            "header \"" + header.name() + "\" is given twice with different values: send it once");
                }
            }
        }
    }
}
