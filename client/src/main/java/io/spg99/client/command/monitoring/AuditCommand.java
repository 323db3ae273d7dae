package io.spg99.client.command.monitoring;

import io.spg99.base.text.Spelling;
import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Output;
import io.spg99.client.option.TimeOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code spg99 audit}, which prints the audit log. */
public final class AuditCommand {

    private static final String PATH = "/v2/audit";

    /** The other actions have the names of the API's operations. */
    private static final List<String> ACTIONS_WITHOUT_ROUTE =
            List.of("logIn", "logOut", "confirmLogin", "expireDatabase");

    private static final int DEFAULT_LIMIT = 50;

    /** All entries are held in memory, for the widths of the columns. */
    private static final int MAX_LIMIT = 100_000;

    /** The API's largest page. */
    private static final int PAGE = 500;

    private AuditCommand() {}

    public static Command command() {
        return Command.of("audit", "[TENANT/DB]", "Show who changed what, newest first.", AuditCommand::run)
                .option("--since TIME", "The start: a date, a time, or how long ago.")
                .option("--until TIME", "The end, in the same forms.")
                .option("--tenant TENANT", "Only entries about this tenant. The argument may also be a tenant.")
                .option("--name NAME", "Only entries about a tenant, a database or another object of this name.")
                .option("--key KEY", "Only requests with the API key of this name or ID.")
                .option("--person PERSON", "Only requests of the person or CI job with this name or subject.")
                .option("--action ACTION", "Only this action, such as deleteDatabase.")
                .option("--result ok|refused|failed", "Only requests with this result.")
                .option("--limit N", "Show at most this many entries (default: " + DEFAULT_LIMIT + ").")
                .examples("--since 2h", "acme/shop --result refused", "--key deploy --limit 1000 -o json");
    }

    private static void run(Call call) {
        int limit = call.limit(MAX_LIMIT).orElse(DEFAULT_LIMIT);
        String path = path(call);
        List<Json> entries = new ArrayList<>();
        String before = "";
        do {
            String size = String.valueOf(Math.min(PAGE, limit - entries.size()));
            Json page = call.api().get(Api.query(path, "limit", size, "before", before));
            entries.addAll(page.items("items"));
            before = page.isNull("next_before") ? "" : page.text("next_before");
        } while (!before.isEmpty() && entries.size() < limit);
        if (entries.isEmpty()) {
            requireKnownFilters(call);
        }
        Output output = call.output();
        List<String> columns = new ArrayList<>(List.of(
                "TIME=at",
                "KEY=key",
                "CLIENT=client",
                "ADDRESS=address",
                "ACTION=action",
                "OBJECT=object",
                "RESULT=result",
                "DETAILS=details"));
        if (hasNamesakes(entries)) {
            columns.add(2, "KEY ID=key_id");
        }
        if (entries.stream().anyMatch(entry -> entry.has("person"))) {
            columns.add(1, "PERSON=person");
        }
        output.list(
                output.isTable() ? entries.stream().map(AuditCommand::row).toList() : entries,
                columns.toArray(String[]::new));
        call.caller().out().flush();
        if (entries.isEmpty()) {
            call.say("The audit log has no such entry.");
        } else if (!before.isEmpty()) {
            call.say("There are older entries. To see them, raise --limit or use --until.");
        }
    }

    /** Returns true if two keys have one name. The column of the person tells the keys of sign-ins apart. */
    private static boolean hasNamesakes(List<Json> entries) {
        return entries.stream()
                .filter(entry -> !entry.has("person"))
                .collect(Collectors.groupingBy(
                        entry -> entry.text("key_name"),
                        Collectors.mapping(entry -> entry.text("key_id"), Collectors.toSet())))
                .values()
                .stream()
                .anyMatch(ids -> ids.size() > 1);
    }

    private static String path(Call call) {
        String path = pathOf(call.argumentOrTenant().orElse(""));
        for (String name : List.of("since", "until")) {
            String time = call.value("--" + name)
                    .map(text -> TimeOptions.past("--" + name, text))
                    .orElse("");
            path = Api.query(path, name, time);
        }
        for (String name : List.of("name", "key", "person", "action", "result")) {
            path = Api.query(path, name, call.value("--" + name).orElse(""));
        }
        return path;
    }

    private static String pathOf(String object) {
        return Api.query(PATH, object.contains("/") ? "database" : "tenant", object);
    }

    /**
     * A mistyped filter must not look like a log without such entries. Deleted and revoked objects still have their
     * entries.
     */
    private static void requireKnownFilters(Call call) {
        Api api = call.api();
        call.argumentOrTenant()
                .filter(object -> !object.isBlank() && hasNoEntry(api, pathOf(object)))
                .ifPresent(object -> api.get(DatabaseName.pathOfEither(object)));
        unseen(call, "name").ifPresent(name -> {
            throw Failure.failed(
                    "the audit log has no entry about '%s': give the whole name, in its case".formatted(name));
        });
        unseen(call, "key").ifPresent(key -> requireKey(api, key));
        unseen(call, "person").ifPresent(person -> {
            throw Failure.failed(
                    "the audit log does not know '%s': 'spg99 audit --action signIn' shows who has signed in"
                            .formatted(person));
        });
        unseen(call, "action").ifPresent(action -> requireAction(api, action));
    }

    /** Returns the value of a filter if no entry at all has it. */
    private static Optional<String> unseen(Call call, String filter) {
        return call.value("--" + filter)
                .map(String::strip)
                .filter(value -> !value.isEmpty() && hasNoEntry(call.api(), Api.query(PATH, filter, value)));
    }

    private static boolean hasNoEntry(Api api, String path) {
        return api.get(Api.query(path, "limit", "1")).items("items").isEmpty();
    }

    private static void requireKey(Api api, String key) {
        if (api.getIfAllowed("/v2/keys?limit=1").isPresent()
                && api.all("/v2/keys").stream()
                        .noneMatch(
                                one -> List.of(one.text("name"), one.text("id")).contains(key))) {
            throw Failure.failed("there is no API key '%s': 'spg99 key list' lists the keys".formatted(key));
        }
    }

    private static void requireAction(Api api, String action) {
        List<String> actions = Stream.concat(
                        api.get("/v2/openapi.json").get("paths").fields().values().stream()
                                .flatMap(methods -> methods.fields().values().stream())
                                .map(operation -> operation.text("operationId")),
                        ACTIONS_WITHOUT_ROUTE.stream())
                .toList();
        if (!actions.contains(action)) {
            throw Failure.wrongCall("--action %s: there is no such action; %s"
                    .formatted(
                            action,
                            Spelling.nearest(action, actions.stream())
                                    .map(meant -> "did you mean " + meant + "?")
                                    .orElse("'spg99 audit' shows the action of each entry")));
        }
    }

    private static Json row(Json entry) {
        String count = entry.number("count") > 1 ? " (" + entry.text("count") + " times)" : "";
        return Json.object()
                .with("at", entry.get("at"))
                .with("person", entry.get("person"))
                .with("key", entry.get("key_name"))
                .with("key_id", entry.get("key_id"))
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
