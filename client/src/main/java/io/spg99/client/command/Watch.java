package io.spg99.client.command;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.api.Refusals;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Output;
import io.spg99.client.io.ShellCaller;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Polls an object until it has the wanted state, or until the user interrupts. Polling never wakes a database. */
public final class Watch {

    private static final Duration SOON = Duration.ofMillis(50);
    private static final Duration LATER = Duration.ofMillis(500);
    private static final Duration SCREEN = Duration.ofSeconds(1);

    private static final String CLEAR_SCREEN = "\033[H\033[2J";

    private static final String SHORT_LIMIT = "60s";

    /** A branch or a restore replays WAL, which takes long if the snapshots are far behind. */
    private static final String LONG_LIMIT = "30m";

    private static final String LONG_DEFAULT = " (default: " + LONG_LIMIT + ").";

    private Watch() {}

    /** Adds the options of a command that waits only if it is asked to. */
    public static Command optional(Command command) {
        return command.option("--wait", "Wait until the operation is complete; exit code 5 on timeout.")
                .option("--timeout TIME", "The time limit of --wait (default: " + SHORT_LIMIT + ").")
                .option("--watch", "Like --wait, and print each change of state.");
    }

    /** Adds the options of a command that waits in any case. Scripts pass {@code --wait} to it out of habit. */
    public static Command always(Command command) {
        return withLongTimeout(
                command.option("--wait", "Has no effect: this command always waits until it is complete."),
                "Stop waiting after this long, with exit code 5");
    }

    public static Command withLongTimeout(Command command, String description) {
        return command.option("--timeout TIME", description + LONG_DEFAULT);
    }

    /** Returns how long a command waits without {@code --timeout}. */
    static String defaultLimit(Command command) {
        return command.find("--timeout")
                        .filter(option -> option.description().endsWith(LONG_DEFAULT))
                        .isPresent()
                ? LONG_LIMIT
                : SHORT_LIMIT;
    }

    public static boolean wanted(Call call) {
        return call.has("--wait") || call.has("--watch");
    }

    /** @return the database as it is then */
    public static Json database(Call call, DatabaseName name, Json accepted, Predicate<Json> done) {
        return until(
                        call,
                        name.toString(),
                        accepted,
                        () -> call.api().find(name.path()),
                        database -> database.map(now -> {
                                    if (done.test(now)) {
                                        return true;
                                    }
                                    if (now.text("state").equals("error")) {
                                        throw Failure.failed(
                                                "%s failed to start: %s".formatted(name, now.text("last_error")));
                                    }
                                    if (now.text("scale_state").equals("FAILED")) {
                                        throw Failure.failed("%s could not change its size: %s"
                                                .formatted(name, now.text("scale_failure_reason")));
                                    }
                                    return false;
                                })
                                .orElseThrow(() -> deleted(call, name, accepted)))
                .orElseThrow();
    }

    /** The server still knows the reason if it has deleted a branch because its creation failed. */
    private static Failure deleted(Call call, DatabaseName name, Json database) {
        Api.Answer answer = call.api().send("GET", name.listPath() + "/" + database.text("id"), "");
        return Failure.failed(
                Refusals.missing(answer).equals("failed_branch")
                        ? answer.json().text("message")
                        : name + " was deleted during the wait");
    }

    /** Waits until there is no such database, or another one of its name, or until somebody has undeleted it. */
    public static void gone(Call call, Json database, Json accepted) {
        DatabaseName name = call.database();
        Predicate<Json> isSame = now -> now.get("id").equals(database.get("id"));
        Predicate<Json> isBack = now ->
                accepted.text("state").equals("deleting") && !now.text("state").equals("deleting");
        until(
                        call,
                        name.toString(),
                        database,
                        () -> call.api().find(name.path()),
                        now -> now.filter(isSame).filter(isBack.negate()).isEmpty())
                .filter(isSame)
                .ifPresent(back -> call.say("%s was deleted, and has been undeleted since.".formatted(name)));
    }

    public interface Look {
        Optional<Json> now();
    }

    /** An operation goes on while the API or its catalog is unavailable, so it then counts as {@code running}. */
    public static Look despiteOutages(Look look, Json running) {
        return () -> {
            try {
                return look.now();
            } catch (Failure e) {
                if (e.isTemporary()) {
                    return Optional.of(running);
                }
                throw e;
            }
        };
    }

    public static Optional<Json> until(Call call, String what, Json first, Look look, Predicate<Optional<Json>> done) {
        Duration patience = call.patience();
        long end = System.nanoTime() + patience.toNanos();
        Duration pause = SOON;
        String before = state(first);
        while (true) {
            Optional<Json> now = look.now();
            String state = now.map(Watch::state).orElse("gone");
            if (call.has("--watch") && !state.equals(before)) {
                call.say("%s: %s -> %s".formatted(what, before, state));
            }
            before = state;
            if (done.test(now)) {
                return now;
            }
            if (call.isInterrupted()) {
                throw Failure.waitedInVain("the command was interrupted while %s was %s".formatted(what, state));
            }
            if (System.nanoTime() > end) {
                throw Failure.waitedInVain(
                        "%s is still %s after %d s%s; the operation continues, and --timeout sets a longer wait"
                                .formatted(
                                        what,
                                        state,
                                        patience.toSeconds(),
                                        now.map(Watch::delay).orElse("")));
            }
            LockSupport.parkNanos(pause.toNanos());
            pause = pause.multipliedBy(2).compareTo(LATER) < 0 ? pause.multipliedBy(2) : LATER;
        }
    }

    private static String delay(Json object) {
        Json reason = object.get(object.has("waiting_for") ? "waiting_for" : "scale_failure_reason");
        return reason.isNull() ? "" : " (" + reason.text() + ")";
    }

    private static String state(Json object) {
        String scale = object.text("scale_state");
        String state = object.isTrue("restoring") ? "restoring" : object.text("state");
        return scale.isEmpty() || scale.equals("STEADY") ? state : state + ", " + scale;
    }

    /** Prints the output again whenever it changes. A terminal overwrites the old output, and a pipe appends. */
    public static void untilInterrupted(Call call, Consumer<Output> print) {
        ShellCaller caller = call.caller();
        String before = "";
        while (true) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            PrintStream page = new PrintStream(bytes, false, StandardCharsets.UTF_8);
            print.accept(new Output(
                    new ShellCaller(
                            caller.environment(),
                            caller.directory(),
                            caller.in(),
                            page,
                            caller.err(),
                            caller.terminal()),
                    call.value("--output").orElse("table")));
            page.flush();
            String now = bytes.toString(StandardCharsets.UTF_8);
            if (!now.equals(before)) {
                call.output().raw((caller.terminal().isPresent() ? CLEAR_SCREEN : "") + now);
                call.output().requireOpen();
                before = now;
            }
            LockSupport.parkNanos(SCREEN.toNanos());
        }
    }
}
