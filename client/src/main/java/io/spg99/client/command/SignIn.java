package io.spg99.client.command;

import io.spg99.base.text.Digests;
import io.spg99.client.api.Api;
import io.spg99.client.api.JobToken;
import io.spg99.client.api.Server;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.ShellCaller;
import io.spg99.client.io.TextInput;
import java.io.ByteArrayOutputStream;
import java.io.Console;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Optional;

/** Gets an API key that expires, for a CI job with its token, or for a person who confirms that in the Console. */
public final class SignIn {

    public static final String GRANT = "SPG99_GRANT";

    private static final String PATH = "/v2/sign-ins";
    private static final int SECRET_BYTES = 32;

    /** A code has 19 characters. */
    private static final int LONGEST_LINE = 200;

    private SignIn() {}

    /** Returns the server of a command. If the environment names a grant, the job signs in first. */
    public static Server server(Call call) {
        Server server = Server.choose(call.caller(), call.value("--profile"));
        Optional<String> grant = grantOfJob(call);
        if (grant.isEmpty()) {
            return server;
        }
        if (call.caller().variable("SPG99_TOKEN").isPresent()) {
            throw Failure.wrongCall("SPG99_TOKEN and SPG99_GRANT both give an API key: unset one of them");
        }
        return server.withKey(job(call, server, grant.get()).text("api_key"), "the sign-in with " + GRANT);
    }

    public static Optional<String> grantOfJob(Call call) {
        return call.has("--profile") ? Optional.empty() : call.caller().variable(GRANT);
    }

    /** Returns the key, with its secret in {@code api_key}. */
    public static Json job(Call call, Server server, String grant) {
        Json body = Json.object().with("grant", TextInput.unquoted(grant));
        return exchange(api(call, server), body.with("id_token", JobToken.of(call.caller(), server)));
    }

    /**
     * Returns the key, with its secret in {@code api_key}. The link has only the hash of this command's secret, so the
     * link and the code together give nobody else a key.
     */
    public static Json person(Call call, Server server) throws IOException {
        Api api = api(call, server);
        if (api.get(PATH + "/providers").items("providers").isEmpty()) {
            throw Failure.failed(server.url() + " has no provider for people: leave out --sso, and use an API key");
        }
        byte[] random = new byte[SECRET_BYTES];
        new SecureRandom().nextBytes(random);
        String secret = HexFormat.of().formatHex(random);
        call.say("Open this link in any browser, sign in, and confirm:");
        call.say(server.url() + "/#/confirm-login/" + Digests.sha256Hex(secret));
        Json body = Json.object().with("code", code(call.caller())).with("secret", secret);
        call.value("--grant").ifPresent(grant -> body.with("grant", grant));
        return exchange(api, body);
    }

    private static String code(ShellCaller caller) throws IOException {
        caller.err().print("Paste the code that the page shows: ");
        caller.err().flush();
        Optional<Console> terminal = caller.terminal();
        String line = terminal.isPresent() ? terminal.get().readLine() : line(caller);
        if (line == null || line.isBlank()) {
            throw Failure.wrongCall("no code was entered");
        }
        return line.strip();
    }

    private static String line(ShellCaller caller) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int next = caller.in().read();
                next >= 0 && next != '\n' && line.size() < LONGEST_LINE;
                next = caller.in().read()) {
            line.write(next);
        }
        caller.err().println();
        return line.toString(StandardCharsets.UTF_8);
    }

    private static Api api(Call call, Server server) {
        return new Api(server.withKey("", server.keyOrigin()), call.command());
    }

    private static Json exchange(Api api, Json body) {
        Api.Answer answer = api.send("POST", PATH, body.line());
        if (answer.good()) {
            return Json.parse(answer.text());
        }
        // The usual messages for these statuses are about an API key.
        boolean refused = answer.status() == HttpURLConnection.HTTP_UNAUTHORIZED
                || answer.status() == HttpURLConnection.HTTP_FORBIDDEN;
        throw refused && answer.json().has("message")
                ? Failure.notAllowed("%s has refused the sign-in: %s"
                        .formatted(api.server().url(), answer.json().text("message")))
                : api.failure(PATH, answer);
    }
}
