package io.spg99.settings;

import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.URI;
import java.net.URLDecoder;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The proxy that {@code HTTPS_PROXY} and {@code NO_PROXY} choose for a URL. The JDK reads neither variable. */
public record HttpsProxy(InetSocketAddress address, Optional<PasswordAuthentication> login) {

    /** {@link URI} would refuse an underscore in the host, and quote the password in its message. */
    private static final Pattern URL = Pattern.compile(
            "(?i)(?:http://)?(?:(?<user>[^:/]*)(?::(?!//)(?<password>.*))?@)?(?<host>[\\w.-]+|\\[[\\da-f:.]+])(?::(?<port>\\d{1,5}))?/?");

    private static final Pattern RANGE = Pattern.compile("([^/]+)(?:/(\\d{1,3}))?");

    /** The JDK sends no password to a proxy by default. It reads this property once, before its first request. */
    public static void allowPasswords() {
        System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
    }

    /**
     * Returns empty if the JDK's own choice applies, which is a direct connection unless {@code https.proxyHost} is set.
     *
     * @throws IOException if the variable is malformed; the message does not repeat it
     */
    public static Optional<HttpsProxy> of(URI url, Map<String, String> environment) throws IOException {
        Optional<String> proxy = variable(environment, "HTTPS_PROXY");
        if (proxy.isEmpty()
                || !"https".equalsIgnoreCase(url.getScheme())
                || url.getHost() == null
                || System.getProperty("https.proxyHost") != null) {
            return Optional.empty();
        }
        // The proxy's loopback is not that of this machine.
        String exceptions =
                "localhost,127.0.0.0/8,::1," + variable(environment, "NO_PROXY").orElse("");
        String host = url.getHost().toLowerCase(Locale.ROOT);
        int port = url.getPort() < 0 ? 443 : url.getPort();
        return Stream.of(exceptions.toLowerCase(Locale.ROOT).split("[,\\s]+", -1))
                        .anyMatch(entry -> covers(entry, host, port))
                ? Optional.empty()
                : Optional.of(parse(proxy.get()));
    }

    /** Adds the login, if there is one. The JDK sends this header only in its request for the tunnel, and only once. */
    public void authorize(HttpRequest.Builder request) {
        login.map(known -> known.getUserName() + ":" + new String(known.getPassword()))
                .map(pair -> Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.UTF_8)))
                .ifPresent(encoded -> request.header("Proxy-Authorization", "Basic " + encoded));
    }

    /** The lower-case name takes precedence, as in curl. */
    private static Optional<String> variable(Map<String, String> environment, String name) {
        return Stream.of(name.toLowerCase(Locale.ROOT), name)
                .map(spelling -> environment.getOrDefault(spelling, "").strip())
                .filter(value -> !value.isEmpty())
                .findFirst();
    }

    private static boolean covers(String entry, String host, int port) {
        String domain = entry.replaceFirst("^\\*?\\.", "");
        Optional<InetAddress> address = literal(host);
        return entry.equals("*")
                || Stream.of(host, host + ":" + port)
                        .anyMatch(name -> name.equals(domain) || (address.isEmpty() && name.endsWith("." + domain)))
                || address.filter(own -> isInRange(own, entry)).isPresent();
    }

    private static boolean isInRange(InetAddress address, String entry) {
        Matcher range = RANGE.matcher(entry);
        byte[] own = address.getAddress();
        int hostBits =
                range.matches() && range.group(2) != null ? 8 * own.length - Integer.parseInt(range.group(2)) : 0;
        return range.matches()
                && literal(range.group(1))
                        .map(InetAddress::getAddress)
                        .filter(first -> first.length == own.length)
                        .filter(first -> new BigInteger(1, first)
                                        .xor(new BigInteger(1, own))
                                        .bitLength()
                                <= hostBits)
                        .isPresent();
    }

    private static Optional<InetAddress> literal(String text) {
        try {
            return Optional.of(InetAddress.ofLiteral(text));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static HttpsProxy parse(String text) throws IOException {
        Matcher url = URL.matcher(text);
        try {
            if (url.matches()) {
                int port = url.group("port") == null ? 80 : Integer.parseInt(url.group("port"));
                String password = url.group("password") == null ? "" : decoded(url.group("password"));
                return new HttpsProxy(
                        InetSocketAddress.createUnresolved(url.group("host"), port),
                        Optional.ofNullable(url.group("user"))
                                .map(user -> new PasswordAuthentication(decoded(user), password.toCharArray())));
            }
        } catch (IllegalArgumentException e) {
            // The message below covers a wrong port or escape, without a part of the password.
        }
        throw new IOException("HTTPS_PROXY must have the form http://HOST:PORT or http://USER:PASSWORD@HOST:PORT");
    }

    private static String decoded(String text) {
        return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    }
}
