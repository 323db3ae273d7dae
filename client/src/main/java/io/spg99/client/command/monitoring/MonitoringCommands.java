package io.spg99.client.command.monitoring;

import io.spg99.base.text.Sizes;
import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Output;
import io.spg99.client.option.TimeOptions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.DoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The commands that monitor databases: {@code top}, {@code queries} and {@code logs}. They never wake a database. */
public final class MonitoringCommands {

    private static final int MOST_LATE_STEPS = 2;

    private static final String DEFAULT_SINCE = "1h";

    /** The API's largest page of log lines. */
    private static final int LOG_PAGE = 1000;

    /** A table shortens statements to this length. JSON and YAML do not. */
    private static final int SHORT = 80;

    private static final String[] RUNNING = {
        "ID=id",
        "WAITING BEHIND=waiting_behind",
        "USER=user",
        "APPLICATION=application",
        "STATE=state",
        "STARTED=started_at",
        "WAITS FOR=waits_for",
        "BLOCKED BY=blockers",
        "QUERY=query"
    };

    private static final String[] STATISTICS = {
        "CALLS=calls", "TOTAL MS=total_ms", "MEAN MS=mean_ms", "ROWS=rows", "BLOCKS READ=blocks_read", "QUERY=query"
    };

    /** The API returns at most this many statements. */
    private static final int MOST_STATEMENTS = 500;

    private MonitoringCommands() {}

    public static List<Command> all() {
        return List.of(
                Command.of(
                                "top",
                                "[TENANT/DB]",
                                "Show the awake databases, or the load of one. A terminal keeps refreshing.",
                                MonitoringCommands::top)
                        .option(
                                "--sort FIGURE",
                                "List the largest first by load (default), cpu, wal, memory, disk or connections.")
                        .examples("", "--sort disk", "acme/shop"),
                Command.of(
                                "queries",
                                "TENANT/DB",
                                "Show the statements that took the most time.",
                                MonitoringCommands::queries)
                        .option("--since TIME", "Count only from a date, a time, or so long ago (default: all time).")
                        .option("--until TIME", "The end, in the same forms.")
                        .option("--limit N", "Show at most this many statements, up to " + MOST_STATEMENTS + ".")
                        .option("--platform", "Include the platform's own statements.")
                        .option("--running", "Show the running statements instead, those that block the most first.")
                        .option("--cancel ID", "Cancel the running statement with this ID.")
                        .option("--end ID", "End that statement's transaction and session, whatever they run now.")
                        .examples("acme/shop --since 1h", "acme/shop --running"),
                Command.of("logs", "TENANT/DB", "Show the log of a database.", MonitoringCommands::logs)
                        .option("-f, --follow", "Keep printing new lines, until Ctrl-C.")
                        .option("--limit N", "Show only the newest N lines. It does not work with --follow.")
                        .option("--grep TEXT", "Show only lines that contain this text.")
                        .option(
                                "--since TIME",
                                "The start: a date, a time, or how long ago (default without --until: 1h).")
                        .option("--until TIME", "The end, in the same forms. It does not work with --follow.")
                        .examples("acme/shop --follow", "acme/shop --since 2d --grep deadlock"));
    }

    private static void top(Call call) {
        if (call.has("--sort") && call.optionalArgument(0).isPresent()) {
            throw Failure.wrongCall("--sort orders the list of all databases: leave out TENANT/DB");
        }
        if (call.caller().terminal().isPresent() && call.output().isTable()) {
            Watch.untilInterrupted(call, output -> top(call, output));
        }
        top(call, call.output());
    }

    private static void top(Call call, Output output) {
        if (call.optionalArgument(0).isPresent()) {
            Json metrics = call.api().get(Api.query(call.database().path() + "/metrics", "range", "15m"));
            Optional<Json> newest = newest(metrics);
            if (newest.isPresent()) {
                output.one(output.isTable() ? withCurrent(call, readable(newest.get(), metrics)) : newest.get());
            } else if (output.isTable()) {
                output.text("asleep for at least 15 minutes", Json.object());
            } else {
                output.one(Json.object());
            }
        } else {
            AwakeDatabases.print(
                    call,
                    output,
                    call.value("--sort").map(AwakeDatabases.Order::parse).orElse(AwakeDatabases.Order.LOAD));
        }
    }

    /** Adds what the stored metrics lack. Their figures are still worth showing if the database does not answer. */
    private static Json withCurrent(Call call, Json figures) {
        Api.Answer answer = call.api().send("GET", call.database().path(), "");
        Json database = answer.status() == 200 ? answer.json() : Json.object();
        return figures.with("local disk", bytes(database, "local_disk_bytes"))
                .with("held back", database.get("held_back"));
    }

    /** Returns the last complete step, or the current one if there is no other. The server's figures arrive late. */
    private static Optional<Json> newest(Json metrics) {
        List<Json> steps = rows(metrics).reversed();
        Instant running = Instant.now().minusSeconds((long) metrics.number("step_seconds"));
        List<Json> ended = steps.stream()
                .filter(step -> Instant.parse(step.text("at")).isBefore(running))
                .limit(MOST_LATE_STEPS + 1)
                .toList();
        return Stream.of(ended.stream().filter(step -> !step.isNull("wal_bytes")), ended.stream(), steps.stream())
                .flatMap(candidates -> candidates)
                .findFirst();
    }

    /** Turns counters into rates, and shows each value beside its limit. */
    private static Json readable(Json step, Json metrics) {
        double seconds = metrics.number("step_seconds");
        return Json.object()
                .with("at", step.get("at"))
                .with("profile", step.get("profile"))
                .with("CPU", of(rate(step, "cpu_seconds", seconds), number(step, "cpu_limit")))
                .with("memory", of(bytes(step, "memory_bytes"), bytes(step, "memory_limit_bytes")))
                .with("connections", number(step, "connections"))
                .with(
                        "server connections",
                        of(number(step, "server_connections"), number(step, "server_connections_limit")))
                .with("waiting clients", number(step, "pool_queue"))
                // PostgreSQL's rollbacks include those of jobs, which no Gateway counts as transactions.
                .with(
                        "transactions/s",
                        rate(
                                step,
                                step.number("rollbacks") > step.number("transactions") ? "rollbacks" : "transactions",
                                seconds))
                .with("rollbacks/s", rate(step, "rollbacks", seconds))
                .with("buffer reads/s", rate(step, "buffer_reads", seconds))
                .with("fetched blocks/s", rate(step, "read_through_misses", seconds))
                .with("WAL/s", known(step, "wal_bytes", bytes -> Sizes.format(bytes / seconds)))
                .with(
                        "commit wait",
                        known(step, "commit_wait_seconds", wait -> String.format(Locale.ROOT, "%.1f ms", wait * 1000)))
                .with("size", bytes(step, "storage_bytes"));
    }

    private static String of(String used, String limit) {
        return used + " of " + limit;
    }

    private static String known(Json step, String field, DoubleFunction<String> text) {
        return step.isNull(field) ? "-" : text.apply(step.number(field));
    }

    private static String number(Json step, String field) {
        return known(
                step, field, value -> String.format(Locale.ROOT, value == Math.rint(value) ? "%.0f" : "%.1f", value));
    }

    private static String rate(Json step, String field, double seconds) {
        return known(step, field, value -> String.format(Locale.ROOT, "%.2f", value / seconds));
    }

    private static String bytes(Json step, String field) {
        return known(step, field, Sizes::format);
    }

    private static void queries(Call call) {
        String path = call.database().path() + "/queries";
        List<String> actions =
                Stream.of("cancel", "end").filter(name -> call.has("--" + name)).toList();
        boolean running = call.has("--running");
        if (actions.size() > 1) {
            throw Failure.wrongCall("give either --cancel or --end");
        }
        if ((running || !actions.isEmpty())
                && Stream.of("--since", "--until", "--platform").anyMatch(call::has)) {
            throw Failure.wrongCall("--since, --until and --platform work with neither --running, --cancel nor --end");
        }
        if (!actions.isEmpty()) {
            String action = actions.getFirst();
            call.printOne(call.api().post(path + Api.path(call.required("--" + action), action), Json.object()));
            return;
        }
        for (String name : List.of("since", "until")) {
            path = Api.query(
                    path,
                    name,
                    call.value("--" + name)
                            .map(text -> TimeOptions.past("--" + name, text))
                            .orElse(""));
        }
        Optional<Integer> limit = call.limit(MOST_STATEMENTS);
        path = Api.query(path, "limit", limit.map(String::valueOf).orElse(""));
        Json queries = call.api().get(Api.query(path, "platform", call.has("--platform") ? "true" : ""));
        List<Json> all = running ? queries.items("running") : rows(queries);
        List<Json> rows = all.stream().limit(limit.orElse(all.size())).toList();
        call.printList(
                call.output().isTable()
                        ? rows.stream()
                                .map(row -> shortened(row).with("blockers", blockers(row, all)))
                                .toList()
                        : rows,
                running ? RUNNING : STATISTICS);
        if (running && all.size() < queries.number("running_total")) {
            call.say("The list has only the first %d of %s sessions."
                    .formatted(rows.size(), queries.text("running_total")));
        } else if (rows.size() < all.size()
                || (!running && !rows.isEmpty() && rows.size() == (int) queries.number("limit"))) {
            call.say("The list ends at its limit of %d. --limit allows up to %d statements."
                    .formatted(rows.size(), MOST_STATEMENTS));
        }
        if (!queries.isNull("since")) {
            call.say("%s from %s to %s."
                    .formatted(
                            rows.isEmpty() ? "No statement was counted" : "These are the figures",
                            Cells.text("at", queries.get("since")),
                            Cells.text("at", queries.get("until"))));
        }
    }

    /**
     * Names the root of the row's pile-up by the ID that {@code --end} takes, if it is one of the rows. A deadlock has no
     * root, so the direct blockers stand for it.
     */
    private static Json blockers(Json row, List<Json> rows) {
        List<Json> blockers = row.isNull("root_blocker") ? row.items("blocked_by") : List.of(row.get("root_blocker"));
        List<String> names = blockers.stream()
                .map(process -> rows.stream()
                        .filter(other -> other.get("process").equals(process))
                        .map(other -> other.text("id"))
                        .findFirst()
                        .orElse(process.number() == 0 ? "a prepared transaction" : "process " + process.text()))
                .toList();
        return names.isEmpty() ? Json.NULL : Json.of(Cells.some(names));
    }

    private static Json shortened(Json row) {
        Json shorter = Json.object();
        row.fields().forEach((field, value) -> {
            String text = Cells.plain(value.text());
            shorter.with(field, text.length() > SHORT ? Json.of(text.substring(0, SHORT) + "…") : value);
        });
        return shorter;
    }

    private static List<Json> rows(Json answer) {
        return answer.items().isEmpty() ? answer.items("items") : answer.items();
    }

    private static void logs(Call call) {
        String until = call.value("--until")
                .map(text -> TimeOptions.past("--until", text))
                .orElse("");
        // The default start could lie after the end.
        String since = call.value("--since")
                .or(() -> until.isEmpty() ? Optional.of(DEFAULT_SINCE) : Optional.empty())
                .map(text -> TimeOptions.past("--since", text))
                .orElse("");
        String search = call.value("--grep").orElse("");
        String path = Api.query(call.database().path() + "/logs", "until", until);
        Output output = call.output();
        int limit = EventsCommand.limit(call).orElse(Integer.MAX_VALUE);
        if (!call.has("--follow")) {
            lines(call.api(), path, since, search, limit).forEach(line -> print(output, line));
            return;
        }
        String stream = Api.query(path, "since", since, "search", search, "follow", "true");
        EventsCommand.follow(call.api(), stream, Duration.ZERO, line -> print(output, line));
    }

    /**
     * Returns the newest lines since a time, oldest first. The API gives them page by page from the newest one back.
     */
    private static List<Json> lines(Api api, String path, String since, String search, int limit) {
        List<Json> lines = new ArrayList<>();
        List<Json> page;
        do {
            String before = lines.isEmpty() ? "" : lines.getFirst().text("id");
            String size = String.valueOf(Math.min(LOG_PAGE, limit - lines.size()));
            page = rows(api.get(Api.query(path, "since", since, "search", search, "limit", size, "before", before)));
            lines.addAll(0, page);
        } while (page.size() == LOG_PAGE && lines.size() < limit);
        return lines;
    }

    private static void print(Output output, Json line) {
        output.next(
                Stream.of("at", "severity", "code", "message")
                        .filter(field -> !line.isNull(field))
                        .map(field -> Cells.text(field, line.get(field)))
                        .collect(Collectors.joining("  ")),
                line);
    }
}
