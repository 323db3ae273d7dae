package io.spg99.control.http;

import io.spg99.catalog.access.BrowserLogins;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.headers.Cookie;
import org.apache.pekko.http.javadsl.model.headers.HttpCookiePair;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/**
 * Reads and sets the cookies of a browser, and tells a request of the Console's own page from one that another site has
 * caused.
 */
public final class SessionCookie {

    private static final String SESSION = "spg99_session";

    /** This cookie carries a sign-in from one step to the next. */
    private static final String SIGN_IN = "spg99_sign_in";

    private static final Pattern ORIGIN = Pattern.compile("https?://[\\w.:\\[\\]-]{1,300}");

    private SessionCookie() {}

    /** All ports of a host share its cookies, so the name of a cookie contains the port. */
    private static String name(String kind, HttpRequest request) {
        String host = request.getHeader("Host").map(HttpHeader::value).orElse("");
        String port = host.substring(host.lastIndexOf(':') + 1);
        return kind + (port.matches("\\d{1,5}") ? "_" + port : "");
    }

    public static Optional<String> read(HttpRequest request) {
        return read(SESSION, request);
    }

    public static Optional<String> readSignIn(HttpRequest request) {
        return read(SIGN_IN, request);
    }

    private static Optional<String> read(String kind, HttpRequest request) {
        String name = name(kind, request);
        for (HttpHeader header : request.getHeaders()) {
            if (header instanceof Cookie cookie) {
                for (HttpCookiePair pair : cookie.getCookies()) {
                    if (pair.name().equals(name)) {
                        return Optional.of(pair.value());
                    }
                }
            }
        }
        return Optional.empty();
    }

    public static HttpHeader set(HttpRequest request, String session) {
        return cookie(SESSION, request, session, BrowserLogins.SESSION.toSeconds());
    }

    public static HttpHeader clear(HttpRequest request) {
        return cookie(SESSION, request, "", 0);
    }

    public static HttpHeader setSignIn(HttpRequest request, String value, Duration lifetime) {
        return cookie(SIGN_IN, request, value, lifetime.toSeconds());
    }

    private static HttpHeader cookie(String kind, HttpRequest request, String value, long seconds) {
        return RawHeader.create(
                "Set-Cookie",
                name(kind, request) + "=" + value + "; Path=/; Max-Age=" + seconds + "; HttpOnly; SameSite=Strict"
                        + (isSecure(request) ? "; Secure" : ""));
    }

    private static boolean isSecure(HttpRequest request) {
        return request.getUri().getScheme().equals("https")
                || request.getHeader("X-Forwarded-Proto")
                        .filter(header -> header.value().equals("https"))
                        .isPresent();
    }

    /** Returns the Console's scheme and host as the browser sees them. A proxy may have changed the header Host. */
    public static String pageOrigin(HttpRequest request) {
        String scheme = isSecure(request) ? "https://" : "http://";
        return request.getHeader("Origin")
                .map(HttpHeader::value)
                .filter(ORIGIN.asMatchPredicate())
                .or(() -> request.getHeader("Host").map(host -> scheme + host.value()))
                .filter(ORIGIN.asMatchPredicate())
                .orElseThrow(ApiError::otherSite);
    }

    /** Browsers say where a request comes from. A request that names no origin, or another one, is refused. */
    public static boolean isFromOwnPage(HttpRequest request) {
        Optional<String> site = request.getHeader("Sec-Fetch-Site").map(HttpHeader::value);
        if (site.isPresent()) {
            return site.get().equals("same-origin");
        }
        String host = request.getHeader("Host").map(HttpHeader::value).orElse("");
        return request.getHeader("Origin")
                .map(HttpHeader::value)
                .filter(origin -> host.equals(authority(origin)))
                .isPresent();
    }

    private static String authority(String origin) {
        try {
            return String.valueOf(URI.create(origin).getRawAuthority());
        } catch (IllegalArgumentException e) {
            return "";
        }
    }
}
