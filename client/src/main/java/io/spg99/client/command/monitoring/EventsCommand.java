package io.spg99.client.command.monitoring;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Output;
import io.spg99.client.option.TimeOptions;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Server-sent events, and {@code spg99 events}, which prints what happens to databases. */
public final class EventsCommand {

    private static final String DEFAULT_SINCE = "1h";

    /** The server sends past events at once but does not mark their end, so this long a silence counts as the end. */
    private static final Duration SILENCE = Duration.ofMillis(1500);

    private static final Duration RETRY = Duration.ofSeconds(1);

    /** The newest lines are held in memory until the last one has arrived. */
    private static final int MAX_LIMIT = 100_000;

    private EventsCommand() {}

    public static Command command() {
        return Command.of(
                        "events",
                        "[TENANT/DB]",
                        "Show the state changes of one database, of a tenant's, or of all.",
                        EventsCommand::run)
                .option("-f, --follow", "Keep printing new events, until Ctrl-C.")
                .option("--since TIME", "The start: a date, a time, or how long ago (default: 1h; with --follow: now).")
                .option("--tenant TENANT", "Only the events of this tenant. The argument may also be a tenant.")
                .option("--limit N", "Show only the newest N events. It does not work with --follow.")
                .examples("--since 10m", "acme/shop --follow");
    }

    private static void run(Call call) {
        boolean following = call.has("--follow");
        String since = call.value("--since")
                .or(() -> following ? Optional.empty() : Optional.of(DEFAULT_SINCE))
                .map(text -> TimeOptions.past("--since", text))
                .orElse("");
        Optional<String> wanted = call.argumentOrTenant();
        Optional<Integer> limit = limit(call);
        Optional<String> path = wanted.map(DatabaseName::pathOfEither);
        if (following && path.isPresent() && call.api().find(path.get()).isEmpty()) {
            call.say("There is no %s yet. Its events are shown when it is created.".formatted(wanted.get()));
        }
        Output output = call.output();
        AtomicBoolean printed = new AtomicBoolean();
        Deque<Json> newest = new ArrayDeque<>();
        // The server sends all events, because its silence while it skips some would count as their end.
        follow(call.api(), Api.query("/v2/events", "since", since), following ? Duration.ZERO : SILENCE, event -> {
            if (wanted.map(name -> isAbout(event, name)).orElse(true)) {
                printed.set(true);
                newest.addLast(event);
                if (limit.isEmpty()) {
                    print(output, newest.removeFirst());
                } else if (newest.size() > limit.get()) {
                    newest.removeFirst();
                }
            }
        });
        newest.forEach(event -> print(output, event));
        if (!printed.get()) {
            // A mistyped name then gets its error. A deleted database still has its events.
            path.ifPresent(call.api()::get);
        }
    }

    /** Returns the value of {@code --limit} for a command that can also follow a stream. */
    static Optional<Integer> limit(Call call) {
        if (call.has("--limit") && call.has("--follow")) {
            throw Failure.wrongCall("--limit does not work with --follow: --since chooses where that begins");
        }
        return call.limit(MAX_LIMIT);
    }

    private static boolean isAbout(Json event, String name) {
        return event.at(name.contains("/") ? "tenant/name" : "tenant").text().equals(name);
    }

    /**
     * Reads a stream, and resumes it after the server or a proxy has closed it.
     *
     * @param silence the time without an event after which to return; zero for no limit
     */
    static void follow(Api api, String path, Duration silence, Consumer<Json> event) {
        AtomicReference<String> last = new AtomicReference<>("");
        boolean ended = read(api, path, last, silence, event);
        while (ended && silence.isZero()) {
            LockSupport.parkNanos(RETRY.toNanos());
            try {
                ended = read(api, path, last, silence, event);
            } catch (Failure failure) {
                if (!failure.isTemporary()) {
                    throw failure;
                }
            }
        }
    }

    private static boolean read(
            Api api, String path, AtomicReference<String> last, Duration silence, Consumer<Json> event) {
        return api.follow(path, Optional.of(last.get()).filter(id -> !id.isEmpty()), silence, line -> {
            if (line.startsWith("id: ")) {
                last.set(line.substring("id: ".length()));
            } else if (line.startsWith("data: ")) {
                event.accept(Json.parse(line.substring("data: ".length())));
            }
            return true;
        });
    }

    private static void print(Output output, Json event) {
        String object = Stream.of(event.get("tenant"), event.get("name"))
                .map(Json::text)
                .filter(name -> !name.isEmpty())
                .collect(Collectors.joining("/"));
        String line = "%s  %s  %s".formatted(Cells.text("at", event.get("at")), object, what(event));
        output.next(Cells.plain(line), event);
    }

    /** Describes a state change, an operation, or what has become of a job. */
    private static String what(Json event) {
        if (event.has("operation")) {
            return "%s by %s".formatted(event.text("operation"), event.text("by"));
        }
        String reason = event.text("reason");
        String change = event.text("kind").equals("job")
                ? "job " + event.text("to")
                : event.text("from") + " -> " + event.text("to");
        return change + (reason.isEmpty() ? "" : "  (" + reason + ")");
    }
}
