package io.spg99.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Finds the OpenID token that a CI system gives its job. No message repeats a token. */
final class JobToken {

    static final String FILE = "SPG99_ID_TOKEN_FILE";
    static final String VALUE = "SPG99_ID_TOKEN";

    private static final String GITHUB_URL = "ACTIONS_ID_TOKEN_REQUEST_URL";
    private static final String GITHUB_TOKEN = "ACTIONS_ID_TOKEN_REQUEST_TOKEN";

    private static final int LIMIT_MILLIS = 30_000;
    private static final int MAX_BYTES = 64 * 1024;

    private JobToken() {}

    /** Reads the token anew, because Kubernetes replaces its file, and GitHub's tokens last only minutes. */
    static String of(Caller caller, Server server) {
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

    private static String read(Caller caller, String file) {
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

    private static String fromGitHub(Caller caller, String url, Server server) {
        String audience = caller.variable("SPG99_AUDIENCE").orElse(server.url());
        try {
            if (!(URI.create(Api.query(url, "audience", audience)).toURL().openConnection()
                    instanceof HttpURLConnection connection)) {
                throw new IOException(GITHUB_URL + " is not an HTTP URL");
            }
            connection.setConnectTimeout(LIMIT_MILLIS);
            connection.setReadTimeout(LIMIT_MILLIS);
            connection.setInstanceFollowRedirects(false);
            connection.setRequestProperty("Accept", "application/json");
            connection.setRequestProperty(
                    "Authorization", "Bearer " + caller.variable(GITHUB_TOKEN).orElse(""));
            if (connection.getResponseCode() != HttpURLConnection.HTTP_OK) {
                throw new IOException("the request got status " + connection.getResponseCode());
            }
            try (InputStream in = connection.getInputStream()) {
                return Json.parse(new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8))
                        .text("value");
            }
        } catch (IOException | Failure e) {
            throw Failure.failed("GitHub has given the job no token: " + e.getMessage());
        } catch (IllegalArgumentException e) {
            throw Failure.wrongCall("%s or %s is malformed".formatted(GITHUB_URL, GITHUB_TOKEN));
        }
    }
}
