package io.spg99.client;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code spg99 audit}, which prints the audit log. */
final class AuditCommand {

    private static final int DEFAULT_LIMIT = 50;

    /** All entries are held in memory, for the widths of the columns. */
    private static final int MAX_LIMIT = 100_000;

    /** The API's largest page. */
    private static final int PAGE = 500;

    private AuditCommand() {}

    static Command command() {
        return Command.of("audit", "[TENANT/DB]", "Show who changed what, newest first.", AuditCommand::run)
                .option("--since TIME", "The start: a date, a time, or how long ago.")
                .option("--until TIME", "The end, in the same forms.")
                .option("--tenant TENANT", "Only entries about this tenant. The argument may also be a tenant.")
                .option("--key KEY", "Only requests with the API key of this name or ID.")
                .option("--action ACTION", "Only this action, such as deleteDatabase.")
                .option("--result ok|refused|failed", "Only requests with this result.")
                .option("--limit N", "Show at most this many entries (default: " + DEFAULT_LIMIT + ").")
                .examples("--since 2h", "acme/shop --result refused", "--key deploy --limit 1000 -o json");
    }

    private static void run(Call call) {
        int limit = limit(call);
        String path = path(call);
        List<Json> entries = new ArrayList<>();
        String before = "";
        do {
            String size = String.valueOf(Math.min(PAGE, limit - entries.size()));
            Json page = call.api().get(Api.query(path, "limit", size, "before", before));
            entries.addAll(page.items("items"));
            before = page.isNull("next_before") ? "" : page.text("next_before");
        } while (!before.isEmpty() && entries.size() < limit);
        Output output = call.output();
        output.list(
                output.isTable() ? entries.stream().map(AuditCommand::row).toList() : entries,
                "TIME=at",
                "KEY=key",
                "CLIENT=client",
                "ADDRESS=address",
                "ACTION=action",
                "OBJECT=object",
                "RESULT=result",
                "DETAILS=details");
        call.caller().out().flush();
        if (entries.isEmpty()) {
            call.say("The audit log has no such entry.");
        } else if (!before.isEmpty()) {
            call.say("There are older entries. To see them, raise --limit or use --until.");
        }
    }

    private static int limit(Call call) {
        String text = call.value("--limit").orElse(String.valueOf(DEFAULT_LIMIT));
        if (!text.matches("[1-9]\\d{0,5}") || Integer.parseInt(text) > MAX_LIMIT) {
            throw Failure.wrongCall("--limit must be a number from 1 to " + MAX_LIMIT);
        }
        return Integer.parseInt(text);
    }

    private static String path(Call call) {
        if (call.has("--tenant") && call.optionalArgument(0).isPresent()) {
            throw Failure.wrongCall("name the tenant once: as the argument, or with --tenant");
        }
        String object =
                call.optionalArgument(0).or(() -> call.value("--tenant")).orElse("");
        String path = Api.query("/v2/audit", object.contains("/") ? "database" : "tenant", object);
        for (String name : List.of("since", "until")) {
            String time = call.value("--" + name)
                    .map(text -> Times.past("--" + name, text))
                    .orElse("");
            path = Api.query(path, name, time);
        }
        for (String name : List.of("key", "action", "result")) {
            path = Api.query(path, name, call.value("--" + name).orElse(""));
        }
        return path;
    }

    private static Json row(Json entry) {
        String count = entry.number("count") > 1 ? " (" + entry.text("count") + " times)" : "";
        return Json.object()
                .with("at", entry.get("at"))
                .with("key", entry.get("key_name"))
                .with("client", entry.get("client"))
                .with("address", join(entry, " via ", "forwarded_for", "address"))
                .with("action", entry.get("action"))
                .with("object", join(entry, "/", "tenant", "database", "target"))
                .with("result", join(entry, ": ", "result", "error") + count)
                .with("details", details(entry));
    }

    private static String join(Json entry, String separator, String... fields) {
        String text = Stream.of(fields)
                .map(entry::get)
                .filter(value -> !value.isNull())
                .map(Json::text)
                .collect(Collectors.joining(separator));
        return text.isEmpty() ? "-" : text;
    }

    /** A changed setting is shown with its old and new value, and not again as a field. Ids are too long here. */
    private static String details(Json entry) {
        List<Json> changes = entry.items("changes");
        return Stream.concat(
                        changes.stream().map(change -> change.text("setting") + "=" + join(change, "->", "from", "to")),
                        entry.items("fields").stream()
                                .filter(field -> !field.text("name").equals("id"))
                                .filter(field -> changes.stream()
                                        .noneMatch(
                                                change -> change.get("setting").equals(field.get("name"))))
                                .map(field -> join(field, "=", "name", "value")))
                .collect(Collectors.joining("; "));
    }
}
