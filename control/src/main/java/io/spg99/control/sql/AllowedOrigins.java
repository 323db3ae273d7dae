package io.spg99.control.sql;

import com.typesafe.config.Config;
import io.spg99.control.http.ApiError;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/**
 * Decides which web pages may run SQL with a password. A browser reaches addresses that a page's author cannot, such as
 * a developer's own machine, where the password is often easy to guess.
 *
 * <p>A browser names the page in the header {@code Origin} of each POST and each WebSocket. A request without that
 * header comes from a program.
 */
public final class AllowedOrigins {

    public static final String SETTING = "spg99.lifecycle.sql.allowed-origins";

    public static final String RULE = "must list origins without a path, as in [\"https://app.example.com\"], or \"*\"";

    private static final String ANY = "*";

    private static final Pattern ORIGIN =
            Pattern.compile("[a-z][a-z0-9+.-]*://(?:[\\w.-]+|\\[[0-9a-f:.]+])(?::\\d{1,5})?");

    /** Another site can point its own DNS name at this server, and its page then seems to be one of the API's own. */
    private static final Pattern WITHOUT_DNS =
            Pattern.compile("https?://((?:localhost|\\d+\\.\\d+\\.\\d+\\.\\d+|\\[[0-9a-f:.]+])(?::\\d+)?)");

    private final Set<String> listed;

    /** @throws IllegalArgumentException if the setting has an entry that no browser would send */
    public AllowedOrigins(Config root) {
        listed =
                root.getStringList(SETTING).stream().map(AllowedOrigins::normal).collect(Collectors.toSet());
        for (String origin : listed) {
            if (!origin.equals(ANY) && !ORIGIN.matcher(origin).matches()) {
                throw new IllegalArgumentException(SETTING + " " + RULE + ": actual=" + origin);
            }
        }
    }

    /** A browser leaves out the usual port and the last slash. */
    private static String normal(String origin) {
        return origin.toLowerCase(Locale.ROOT)
                .replaceFirst("/$", "")
                .replaceFirst("^(http://.*):80$", "$1")
                .replaceFirst("^(https://.*):443$", "$1");
    }

    /**
     * Returns the headers that let the request's page read the answer.
     *
     * @throws ApiError if that page may run no SQL
     */
    List<HttpHeader> admit(HttpRequest request) {
        Optional<String> page = request.getHeader("Origin").map(HttpHeader::value);
        if (page.isEmpty()) {
            return List.of();
        }
        String origin = normal(page.get());
        if (!listed.contains(ANY) && !listed.contains(origin) && !isOwn(origin, request)) {
            throw ApiError.forbidden(
                    "a web page of this origin may not run SQL: the operator can add the origin to the setting "
                            + SETTING,
                    Map.of());
        }
        return List.of(
                RawHeader.create("Access-Control-Allow-Origin", listed.contains(ANY) ? ANY : page.get()),
                RawHeader.create("Vary", "Origin"));
    }

    private static boolean isOwn(String origin, HttpRequest request) {
        Matcher page = WITHOUT_DNS.matcher(origin);
        return page.matches()
                && request.getHeader("Host")
                        .filter(host -> host.value().equalsIgnoreCase(page.group(1)))
                        .isPresent();
    }
}
