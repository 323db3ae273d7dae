package io.spg99.client.api;

import io.spg99.client.io.Failure;
import io.spg99.client.io.ShellCaller;
import io.spg99.client.io.TextInput;
import io.spg99.settings.HttpsProxy;
import java.io.IOException;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the OpenID token that a CI system gives its job. No message repeats a token. */
public final class JobToken {

    public static final String FILE = "SPG99_ID_TOKEN_FILE";
    public static final String VALUE = "SPG99_ID_TOKEN";

    private static final String GITHUB_URL = "ACTIONS_ID_TOKEN_REQUEST_URL";
    private static final String GITHUB_TOKEN = "ACTIONS_ID_TOKEN_REQUEST_TOKEN";

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final int MAX_BYTES = 64 * 1024;
    private static final int TOO_MANY_REQUESTS = 429;

    private static final Duration FIRST_PAUSE = Duration.ofMillis(250);

    /** No pause begins that would end later than this after the first request. */
    private static final Duration OUTAGE = Duration.ofSeconds(60);

    private JobToken() {}

    /** Reads the token anew, because Kubernetes replaces its file, and GitHub's tokens last only minutes. */
    public static String of(ShellCaller caller, Server server) {
        Optional<String> file = caller.variable(FILE);
        if (file.isPresent()) {
            return checked(read(caller, file.get()), FILE);
        }
        return caller.variable(VALUE)
                .map(token -> checked(token, VALUE))
                .or(() -> caller.variable(GITHUB_URL)
                        .map(url -> checked(fromGitHub(caller, url, server), "GitHub's answer")))
                .orElseThrow(
                        () -> Failure.wrongCall(("the job has no token for its sign-in: set %s or %s, or give a job"
                                        + " of GitHub Actions the permission 'id-token: write'; a person signs in with --sso")
                                .formatted(FILE, VALUE)));
    }

    private static String read(ShellCaller caller, String file) {
        // The usual message names the file, which would print a token that was put into the wrong variable.
        try {
            return TextInput.decode(TextInput.bytes(caller.directory().resolve(file)));
        } catch (IOException | Failure e) {
            throw Failure.wrongCall(FILE + " does not name a text file that can be read");
        }
    }

    private static String checked(String text, String origin) {
        String token = TextInput.unquoted(text);
        if (token.length() > MAX_BYTES || !token.matches("[\\w-]+\\.[\\w-]+\\.[\\w-]*")) {
            throw Failure.wrongCall(
                    origin + " does not contain an ID token, which has three parts with dots between them");
        }
        return token;
    }

    private static String fromGitHub(ShellCaller caller, String url, Server server) {
        String audience = caller.variable("SPG99_AUDIENCE").orElse(server.url());
        String route = "";
        try {
            URI target = URI.create(Api.query(url, "audience", audience));
            Optional<HttpsProxy> proxy = HttpsProxy.of(target, caller.environment());
            route = proxy.isPresent() ? " through the proxy in HTTPS_PROXY" : "";
            HttpRequest.Builder request = HttpRequest.newBuilder(target)
                    .header("Accept", "application/json")
                    .header(
                            "Authorization",
                            "Bearer " + caller.variable(GITHUB_TOKEN).orElse(""));
            proxy.ifPresent(chosen -> chosen.authorize(request));
            Api.Answer answer = askRepeatedly(request.build(), proxy);
            if (!answer.good()) {
                throw new IOException("the request got status " + answer.status());
            }
            return answer.json().text("value");
        } catch (IOException e) {
            throw Failure.failed("GitHub has given the job no token" + route + ": "
                    + Objects.requireNonNullElse(e.getMessage(), "there is no connection"));
        } catch (IllegalArgumentException e) {
            throw Failure.wrongCall("%s or %s is malformed".formatted(GITHUB_URL, GITHUB_TOKEN));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Failure.failed("the request for the job's token was interrupted");
        }
    }

    /** GitHub's token service has short outages, so its own toolkit repeats the request too. */
    private static Api.Answer askRepeatedly(HttpRequest request, Optional<HttpsProxy> proxy)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        for (Duration pause = FIRST_PAUSE; ; pause = pause.multipliedBy(2)) {
            boolean isLast = pause.plusNanos(System.nanoTime() - start).compareTo(OUTAGE) > 0;
            try {
                Api.Answer answer = ask(request, proxy);
                if (isLast || (answer.status() < 500 && answer.status() != TOO_MANY_REQUESTS)) {
                    return answer;
                }
            } catch (IOException e) {
                if (isLast
                        || Stream.<Throwable>iterate(e, Objects::nonNull, Throwable::getCause)
                                .anyMatch(CertificateException.class::isInstance)) {
                    throw e;
                }
            }
            Thread.sleep(pause);
        }
    }

    private static Api.Answer ask(HttpRequest request, Optional<HttpsProxy> proxy) throws IOException {
        HttpClient.Builder builder = Http.builder(LIMIT);
        proxy.ifPresent(chosen -> builder.proxy(ProxySelector.of(chosen.address())));
        HttpClient http = builder.build();
        try {
            HttpResponse<String> response = Http.send(http, request, Http.text(MAX_BYTES), LIMIT);
            // The JDK gives a refused tunnel no body.
            return new Api.Answer(response.statusCode(), Objects.requireNonNullElse(response.body(), ""));
        } finally {
            http.shutdownNow();
        }
    }
}
