package io.spg99.control.http;

import io.spg99.control.sql.runner.SqlLogin;
import io.spg99.gateway.client.PlatformSessions;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the DSN of a request. Its address is ignored, because the login always goes to the platform's own Gateway. */
public final class ConnectionString {

    public static final String HEADER = "Neon-Connection-String";

    private static final Pattern FORM = Pattern.compile(
            "postgres(?:ql)?://(?<user>[^:@/?#]+):(?<password>[^/?#]*)@[^@/?#]*/(?<database>[^/?#]+)(?:\\?(?<query>[^#]*))?");

    /** These parameters are for the server. The others tell a client how to connect. */
    private static final Set<String> FOR_SERVER = Set.of("options", "application_name");

    private ConnectionString() {}

    /** @throws ApiError that repeats nothing of the text, which has a password in it */
    public static SqlLogin parse(String text) {
        Matcher matcher = FORM.matcher(text);
        if (!matcher.matches()) {
            throw wrong();
        }
        Map<String, String> settings = new HashMap<>(Map.of("application_name", "spg99_http"));
        String query = matcher.group("query");
        for (String parameter : query == null ? new String[0] : query.split("&", -1)) {
            String[] nameAndValue = parameter.split("=", 2);
            if (nameAndValue.length == 2 && FOR_SERVER.contains(nameAndValue[0])) {
                settings.put(nameAndValue[0], decode(nameAndValue[1]));
            }
        }
        settings.computeIfPresent("application_name", (key, name) -> PlatformSessions.ofClient(name));
        return new SqlLogin(
                decode(matcher.group("user")),
                decode(matcher.group("password")),
                decode(matcher.group("database")),
                settings);
    }

    private static String decode(String text) {
        try {
            return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw wrong();
        }
    }

    private static ApiError wrong() {
        return ApiError.badField(
                HEADER, "header \"" + HEADER + "\" must have the form postgres://user:password@host/database");
    }
}
