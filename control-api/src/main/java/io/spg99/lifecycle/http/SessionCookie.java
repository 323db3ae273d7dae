package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.BrowserLogins;
import java.net.URI;
import java.util.Optional;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.headers.Cookie;
import org.apache.pekko.http.javadsl.model.headers.HttpCookiePair;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/** How a browser carries its session, and how a request that comes of itself is told from one that another site has caused. */
final class SessionCookie {

    private SessionCookie() {}

    /** Cookies of one host are shared by its ports: each platform there has a name of its own. */
    private static String name(HttpRequest request) {
        String host = request.getHeader("Host").map(HttpHeader::value).orElse("");
        String port = host.substring(host.lastIndexOf(':') + 1);
        return "spg99_session" + (port.matches("\\d{1,5}") ? "_" + port : "");
    }

    static Optional<String> read(HttpRequest request) {
        String name = name(request);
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

    static HttpHeader set(HttpRequest request, String session) {
        return cookie(request, session, BrowserLogins.SESSION.toSeconds());
    }

    static HttpHeader clear(HttpRequest request) {
        return cookie(request, "", 0);
    }

    private static HttpHeader cookie(HttpRequest request, String value, long seconds) {
        boolean secure = request.getUri().getScheme().equals("https")
                || request.getHeader("X-Forwarded-Proto")
                        .filter(header -> header.value().equals("https"))
                        .isPresent();
        return RawHeader.create(
                "Set-Cookie",
                name(request) + "=" + value + "; Path=/; Max-Age=" + seconds + "; HttpOnly; SameSite=Strict"
                        + (secure ? "; Secure" : ""));
    }

    /** Browsers say where a request comes from; one that says nothing, or something else, is refused. */
    static boolean isFromOwnPage(HttpRequest request) {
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
