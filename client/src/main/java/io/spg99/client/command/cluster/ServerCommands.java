package io.spg99.client.command.cluster;

import io.spg99.base.text.Quoting;
import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.TextInput;
import io.spg99.settings.Plural;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/** The commands that concern the whole server, such as {@code status} and {@code usage}. */
public final class ServerCommands {

    private ServerCommands() {}

    public static List<Command> all() {
        return List.of(
                Command.of(
                                "status",
                                "",
                                "Show the platform's health and problems; exit code 1 if it is not ready.",
                                ServerCommands::status)
                        .option("--wait", "Wait until it is ready; exit code 5 on timeout.")
                        .option("--timeout TIME", "The time limit of --wait (default: 60s).")
                        .examples("", "--wait --timeout 2m"),
                Command.of(
                                "console",
                                "",
                                "Print a link that logs a browser in to the web Console, once.",
                                ServerCommands::console)
                        .option("--no-login", "Print only the address, at which the Console asks for an API key.")
                        .examples("", "--no-login"),
                UsageCommand.command(),
                Command.of("api", "METHOD PATH", "Send any request to the HTTP API.", ServerCommands::api)
                        .option("-d, --data JSON", "The request body; '-' reads it from standard input.")
                        .examples("GET /v2/tenants", "POST /v2/tenants -d '{\"name\": \"acme\"}'"));
    }

    /** The link has a token of its own, so the API key reaches neither the browser's history nor a log. */
    private static void console(Call call) {
        String address = call.serverUrl() + "/";
        Json answer = Json.object().with("console_url", address);
        if (call.has("--no-login")) {
            call.output().text(address, answer);
            return;
        }
        String link = call.serverUrl()
                + call.api().post("/v2/keys/current/login-link", Json.NULL).text("path");
        call.output().text(link, answer.with("login_url", link));
        call.say("The link works once within 12 hours, and gives the rights of your API key.");
    }

    private static void status(Call call) {
        Json health = call.has("--wait")
                ? Watch.until(
                                call,
                                call.serverUrl(),
                                Json.NULL,
                                () -> reachable(call),
                                found -> found.map(json -> json.isTrue("ready")).orElse(false))
                        .orElseThrow()
                : health(call);
        if (call.output().isTable()) {
            List<Json> roles = new ArrayList<>();
            health.get("roles").fields().forEach((role, state) -> roles.add(state.with("role", role)));
            call.printList(roles, "ROLE=role", "LIVE=live", "READY=ready", "DETAIL=detail");
            call.output().raw(RoomText.of(health.get("room")));
            if (health.has("encrypted")) {
                call.output()
                        .raw("%nObject storage is %sencrypted.%n".formatted(health.isTrue("encrypted") ? "" : "not "));
            }
            if (health.has("backup_copy_age_seconds")) {
                long minutes = (long) health.number("backup_copy_age_seconds") / 60;
                call.output()
                        .raw("%nThe last good copy of the bucket is %d h %d min old.%n"
                                .formatted(minutes / 60, minutes % 60));
            }
            ProblemNames names = new ProblemNames(call.api(), health);
            health.items("problems").forEach(problem -> call.output().raw(describe(problem, names)));
        } else {
            call.printOne(health.with("url", call.serverUrl()));
        }
        boolean ready = health.isTrue("ready");
        if (!ready) {
            throw Failure.failed(call.serverUrl() + " is not ready");
        }
        int problems = health.items("problems").size();
        call.say(call.serverUrl()
                + (problems == 0
                        ? " is ready."
                        : " is degraded: it works, but has %s.".formatted(Plural.of(problems, "problem"))));
    }

    /** The texts are too long for the columns of a table. */
    private static String describe(Json problem, ProblemNames names) {
        return "%nProblem (%s, since %s): %s%n  What to do: %s%n"
                .formatted(
                        Cells.plain(problem.text("kind")),
                        Cells.text("at", problem.get("since")),
                        Cells.plain(names.message(problem)),
                        Cells.plain(problem.text("fix")));
    }

    private static Optional<Json> reachable(Call call) {
        try {
            return Optional.of(health(call));
        } catch (Failure notYet) {
            return Optional.empty();
        }
    }

    /** The server also sends its health with status 503, when it is not ready. */
    private static Json health(Call call) {
        Api.Answer answer = call.api().send("GET", "/v2/health", "");
        if (!answer.json().has("roles")) {
            throw call.api().failure("/v2/health", answer);
        }
        return Json.parse(answer.text());
    }

    /** Prints the response body, also that of an error. */
    private static void api(Call call) throws IOException {
        String method = call.argument(0).toUpperCase(Locale.ROOT);
        String path = call.argument(1);
        if (!List.of("GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS").contains(method)) {
            throw Failure.wrongCall(
                    "'%s' is not an HTTP method; for example: spg99 api GET /v2/tenants".formatted(call.argument(0)));
        }
        if (!path.startsWith("/")) {
            throw Failure.wrongCall("'%s' is not a path: it must start with /, as in /v2/tenants".formatted(path));
        }
        String data = call.value("--data").orElse("");
        if (data.equals("-")) {
            try {
                data = TextInput.decode(call.caller().in().readNBytes(Api.MAX_ANSWER_BYTES + 1), Api.MAX_ANSWER_BYTES);
            } catch (Failure e) {
                throw e.about("standard input");
            }
        }
        Api.Answer answer = call.api().send(method, escaped(path), data);
        if (answer.text().stripLeading().startsWith("{")
                || answer.text().stripLeading().startsWith("[")) {
            Json json = Json.parse(answer.text());
            // The columns of an arbitrary response are unknown, so the table format prints JSON.
            call.output().text(json.pretty(), json);
        } else {
            call.output().text(answer.text(), Json.object().with("text", answer.text()));
        }
        if (!answer.good()) {
            throw switch (answer.status()) {
                case 401 -> call.api().failure(path, answer);
                case 403 -> call.api().forbidden("%s %s answered 403".formatted(method, path));
                default -> Failure.failed("%s %s answered %d".formatted(method, path, answer.status()));
            };
        }
    }

    /** Escapes characters that a URL cannot contain, such as the space in a time. Existing escapes are kept. */
    private static String escaped(String path) {
        return Pattern.compile("[^\\w/?&=:@!$'()*+,;.~%-]|%(?!\\p{XDigit}{2})")
                .matcher(path)
                .replaceAll(found -> Quoting.url(found.group()));
    }
}
