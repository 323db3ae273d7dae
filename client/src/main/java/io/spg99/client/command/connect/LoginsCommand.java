package io.spg99.client.command.connect;

import io.spg99.base.time.Durations;
import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.TimeOptions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** The temporary logins: the options of {@code dsn} that create one, and the command {@code logins}. */
public final class LoginsCommand {

    private static final String EXPIRES = "--expires";
    private static final String READ_ONLY = "--read-only";
    private static final String ROLE = "--role";

    /** The server reads its clock more than once for a login, and this machine's clock may differ from it. */
    private static final Duration TOLERANCE = Duration.ofMinutes(1);

    private LoginsCommand() {}

    public static Command command() {
        return Command.of(
                        "logins", "TENANT/DB", "List a database's temporary logins, or revoke one.", LoginsCommand::run)
                .option("--revoke ID", "Revoke the login with this ID or user, and end its sessions.")
                .examples("acme/shop", "acme/shop --revoke 3f9c2a7d41b08e65c0de");
    }

    static Command withOptions(Command dsn) {
        return dsn.option(EXPIRES + " TIME", "Create a temporary login with this expiry (default: 8h).")
                .option(READ_ONLY, "Create a temporary login that can only read.")
                .option(ROLE + " NAME", "Create a temporary login that uses this role instead of the owner.");
    }

    /** Creates the login that the options ask for, if they do. The answer has its password. */
    static Optional<Json> createIfAsked(Call call) {
        if (call.has(READ_ONLY) && call.has(ROLE)) {
            throw Failure.wrongCall("a login is read-only or uses a role: leave out " + READ_ONLY + " or " + ROLE);
        }
        Json body = Json.object();
        call.value(EXPIRES).ifPresent(text -> body.with("expires_in", lifetime(text)));
        call.value(ROLE).ifPresent(role -> body.with("sql", "role:" + role));
        if (call.has(READ_ONLY)) {
            body.with("sql", "read");
        }
        if (body.fields().isEmpty()) {
            return Optional.empty();
        }
        Json login = call.api().post(path(call), body);
        call.value(EXPIRES)
                .filter(asked -> endsSooner(login, asked))
                .ifPresent(asked -> call.say("The API key expires at %s, so this login ends then, sooner than %s asks."
                        .formatted(login.text("expires_at"), EXPIRES)));
        return Optional.of(login);
    }

    private static boolean endsSooner(Json login, String asked) {
        Instant wanted =
                TimeOptions.from(Instant.parse(login.text("created_at"))).after(EXPIRES, asked);
        return Instant.parse(login.text("expires_at")).plus(TOLERANCE).isBefore(wanted);
    }

    /**
     * The server adds a duration to its own clock. Any other text is a time in this machine's zone, or is refused here.
     */
    private static String lifetime(String text) {
        String time = TimeOptions.future(EXPIRES, text);
        return Durations.parse(text).isPresent() ? text : time;
    }

    private static String path(Call call) {
        return call.database().path() + "/logins";
    }

    private static void run(Call call) {
        call.value("--revoke").ifPresentOrElse(id -> revoke(call, id), () -> list(call));
    }

    private static void revoke(Call call, String id) {
        call.api().call("DELETE", path(call) + Api.path(id), Json.NULL);
        call.output()
                .text(
                        "Revoked login " + id + ". Its sessions end within 10 seconds.",
                        Json.object().with("id", id));
    }

    private static void list(Call call) {
        List<Json> logins = call.api().all(path(call));
        call.printList(
                logins,
                "ID=id",
                "SQL=sql",
                "PERSON=person",
                "KEY=key_name",
                "CREATED=created_at",
                "EXPIRES=expires_at");
        if (LimitedKey.of(call.api()).isPresent()) {
            call.say("This API key is limited, so it sees only its own logins.");
        } else if (logins.isEmpty()) {
            call.say(
                    "There is no temporary login. 'spg99 dsn %s --expires 1h' creates one.".formatted(call.database()));
        }
    }
}
