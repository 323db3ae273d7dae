package io.spg99.client.command.database;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.api.Profiles;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.SettingNames;
import io.spg99.client.command.Watch;
import io.spg99.client.command.cluster.GroupCommands;
import io.spg99.client.command.history.RepeatedBranch;
import io.spg99.client.command.history.RestoreCommands;
import io.spg99.client.command.operation.OperationCommands;
import io.spg99.client.database.DatabaseListing;
import io.spg99.client.database.DatabasePattern;
import io.spg99.client.database.DatabaseSummary;
import io.spg99.client.database.DatabaseTable;
import io.spg99.client.database.DatabaseWaits;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Output;
import io.spg99.client.option.HistoryRetention;
import io.spg99.client.option.IsolationSetting;
import io.spg99.client.option.LabelOptions;
import io.spg99.client.option.LabelSelector;
import io.spg99.client.option.PointSchedules;
import io.spg99.client.option.PostgresOptions;
import io.spg99.client.option.SettingOptions;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The commands of {@code spg99 db} that list, create, change, start and stop databases. */
public final class DatabaseCommands {

    private static final List<String> STATES =
            List.of("creating", "stopped", "booting", "ready", "stopping", "error", "deleting");

    private static final String WATCH = "Refresh the output after each change, until Ctrl-C.";

    private DatabaseCommands() {}

    public static List<Command> all() {
        return List.of(
                Command.of("db list", "[TENANT]", "List all databases, or those of one tenant.", DatabaseCommands::list)
                        .option("--state STATE", "List only databases in this state, such as asleep, awake or error.")
                        .option(LabelSelector.FORM, "Only the databases with this label. If repeated, all must match.")
                        .option("--tenant TENANT", "Only the databases of this tenant, like the argument.")
                        .option(
                                DatabaseListing.CHANGED_SINCE + " TIME",
                                "Only those that have changed since then, or are awake.")
                        .option("--wide", "Print all columns on a terminal too, as a pipe gets them.")
                        .option("--deleted", "List the deleted databases that can be undeleted.")
                        .option("--watch", WATCH)
                        .examples("", "acme --state ready", "--label plan=pro", "--changed-since 24h", "--deleted"),
                SettingOptions.addTo(Watch.optional(PostgresOptions.addTo(
                                Command.of(
                                        "db create",
                                        "TENANT/DB",
                                        "Create a database. It starts at the first connection.",
                                        DatabaseCommands::create),
                                "the platform's")))
                        .option(
                                "--if-not-exists",
                                "If the database exists, keep its data and apply the given settings.")
                        .option("--group GROUP", "Its Safekeeper group (default: the one with most room).")
                        .examples("acme/shop", "acme/shop --size L2 --idle-timeout 10m", "acme/shop --postgres 18"),
                Command.of("db show", "TENANT/DB", "Show the state and settings of a database.", DatabaseCommands::show)
                        .option("--watch", WATCH)
                        .examples("acme/shop", "acme/shop -o json"),
                SettingOptions.addTo(Watch.optional(BulkSet.addTo(Command.of(
                                "db set",
                                "TENANT/DB",
                                "Change settings; the value 'default' resets one. Clients stay connected.",
                                DatabaseCommands::set))))
                        .option(
                                LabelOptions.REMOVE + " LIST",
                                "Remove the labels with these names. --label none removes all.")
                        .option(
                                "--postgres-build NAME",
                                "Move it to a build of 'spg99 postgres list'. Clients wait meanwhile.")
                        .option("--max-pause DURATION", "Give that move up if the database is closed for longer.")
                        .option("--check", "Only try that move on a hidden branch, and list obstacles and losses.")
                        .option(
                                "-y, --yes",
                                "Do not ask before changing many databases, or discarding history or slots.")
                        .examples(
                                "acme/shop --idle-timeout 1h",
                                "acme/shop --autoscale on --max-size L3",
                                "acme/shop --history-retention 7d",
                                "acme/shop --point-schedule daily=7,weekly=4,monthly=12",
                                "acme/shop --label plan=pro",
                                "'acme/*' --where plan=pro --history-retention 14d --dry-run",
                                "acme/shop --idle-timeout default"),
                Watch.optional(Command.of(
                                "db start",
                                "TENANT/DB",
                                "Wake a database without connecting to it.",
                                DatabaseCommands::start))
                        .examples("acme/shop --wait"),
                Watch.optional(Command.of(
                                "db stop",
                                "TENANT/DB",
                                "Stop a database. The next connection wakes it.",
                                DatabaseCommands::stop))
                        .examples("acme/shop --wait"),
                Watch.optional(Command.of(
                                "db restart",
                                "TENANT/DB",
                                "Replace a database's server, even if it hangs. Open transactions may fail.",
                                DatabaseCommands::restart))
                        .examples("acme/shop --wait"),
                Watch.optional(Command.of(
                                "db scale",
                                "TENANT/DB SIZE",
                                "Change the size of a database. Clients stay connected.",
                                DatabaseCommands::scale))
                        .examples("acme/shop L2 --wait"));
    }

    private static void list(Call call) {
        if (call.has("--deleted")) {
            DeletionCommands.list(call);
            return;
        }
        Optional<String> state = call.value("--state").map(DatabaseCommands::state);
        if (call.has("--watch")) {
            Watch.untilInterrupted(call, output -> print(call, output, DatabaseListing.databases(call, state)));
        }
        Optional<String> next =
                call.value(DatabaseListing.CHANGED_SINCE).map(_ -> DatabaseListing.nextChangedSince(call));
        List<Json> found = DatabaseListing.databases(call, state);
        print(call, call.output(), found);
        if (next.isPresent()) {
            call.say("%sTo miss no later change, use --changed-since %s next time."
                    .formatted(found.isEmpty() ? "No database matches. " : "", next.get()));
        } else if (found.isEmpty() && call.has(LabelSelector.OPTION)) {
            call.say("No database on %s matches %s%s."
                    .formatted(
                            call.serverUrl(),
                            LabelSelector.of(call),
                            state.map(word -> " and has the state " + word).orElse("")));
        } else if (found.isEmpty()) {
            String filter = state.map(word -> " has the state " + word).orElse("");
            call.say("No database on %s%s. 'spg99 db create TENANT/DB' creates one."
                    .formatted(call.serverUrl(), filter));
        }
    }

    /** Returns the words that {@code --state} takes. */
    public static Stream<String> stateWords() {
        return Stream.concat(STATES.stream(), DatabaseTable.STATE_WORDS.values().stream());
    }

    /** Returns the API's word for a state. An empty list for a mistyped one would look like an answer. */
    private static String state(String typed) {
        String word = typed.strip().toLowerCase(Locale.ROOT);
        String state = STATES.stream()
                .filter(known -> word.equals(DatabaseTable.STATE_WORDS.get(known)))
                .findFirst()
                .orElse(word);
        if (!STATES.contains(state)) {
            throw Failure.wrongCall("--state %s: must be one of asleep, awake, %s; --deleted lists deleted databases"
                    .formatted(typed, String.join(", ", STATES)));
        }
        return state;
    }

    private static void print(Call call, Output output, List<Json> databases) {
        if (DatabaseListing.isShort(call)) {
            DatabaseTable.printShort(output, databases, Instant.now());
        } else {
            DatabaseTable.printWide(output, databases);
        }
    }

    private static void create(Call call) {
        DatabaseName name = call.database();
        Json body = SettingOptions.read(call);
        PostgresOptions.addTo(body, call, "--postgres");
        call.value("--group").ifPresent(group -> body.with(GroupCommands.FIELD, group));
        Optional<Json> existing = Optional.empty();
        Json made;
        if (call.has("--if-not-exists")) {
            existing = RepeatedBranch.existing(call, name);
            existing.ifPresent(found -> PostgresOptions.requireSame(found, body));
            made = call.api().call("PUT", name.path(), body);
        } else {
            made = call.api().post(name.listPath(), body.with("name", name.database()));
        }
        call.say((existing.isPresent() ? "%s already exists, and keeps its data." : "Created %s.").formatted(name)
                + " 'spg99 psql %s' connects to it.".formatted(name));
        DatabaseSummary.sayLimits(call, call.database(), made);
        finish(call, made, database -> !database.text("state").equals("creating"));
    }

    private static void show(Call call) {
        String path = call.database().path();
        if (call.has("--watch")) {
            Watch.untilInterrupted(
                    call,
                    output ->
                            DatabaseSummary.printWithDetails(output, call.api().get(path)));
        }
        DatabaseSummary.printWithDetails(call.output(), call.api().get(path));
    }

    private static void set(Call call) throws IOException {
        Json settings = SettingOptions.read(call);
        DatabasePattern.checkOptions(call, DatabasePattern.hasWildcard(call.argument(0)));
        if (call.has("--postgres-build")) {
            if (BulkSet.isWanted(call)) {
                throw Failure.wrongCall("--postgres-build moves one database, and --check is its dry run");
            }
            RestoreCommands.moveToBuild(call, settings);
            return;
        }
        if (call.has(PostgresOptions.MAX_PAUSE) || call.has("--check")) {
            throw Failure.wrongCall("--max-pause and --check need --postgres-build");
        }
        if (settings.fields().isEmpty()) {
            // A size that was given as --profile gets its own message.
            call.value("--profile").ifPresent(Profiles.of(call.caller())::get);
            throw Failure.wrongCall("nothing to set: name at least one of " + String.join(", ", SettingNames.options())
                    + ", --postgres-build");
        }
        if (BulkSet.isWanted(call)) {
            BulkSet.run(call, settings);
            return;
        }
        // A script is not asked, because it has named the change explicitly.
        if (settings.has("logical_replication")
                && !settings.isTrue("logical_replication")
                && call.caller().terminal().isPresent()) {
            String losses = OperationCommands.sentences(OperationCommands.losses(call, "logical_replication_off"));
            if (!losses.isEmpty()) {
                call.confirm("Turn logical replication of %s off?%s".formatted(call.database(), losses));
            }
        }
        HistoryRetention.askBeforeShortening(call, call.database(), settings);
        PointSchedules.askBeforeShortening(call, call.database(), settings);
        IsolationSetting.askBefore(call, call.database(), settings);
        boolean unprotects = settings.has("protected") && !settings.isTrue("protected") && !settings.has("expires_at");
        Json expiry = unprotects ? call.api().get(call.database().path()).get("expires_at") : Json.NULL;
        Json changed = call.api().call("PATCH", call.database().path(), settings);
        if (!expiry.isNull() && changed.isNull("expires_at")) {
            call.say("Its expiry passed at %s, while it was protected. It no longer expires.".formatted(expiry.text()));
        }
        if (settings.has("logical_replication") && !changed.isTrue("logical_replication")) {
            changed.items("slots")
                    .forEach(slot -> call.say("The replication slot %s is dropped with its unread changes."
                            .formatted(slot.text("name"))));
        }
        changed.items("losses").stream()
                .filter(loss -> loss.text("kind").equals("role"))
                .forEach(loss -> call.say(loss.text("message")));
        if (Stream.of("size", "autoscale", "min_profile", "max_profile").anyMatch(settings::has)) {
            DatabaseSummary.sayLimits(call, call.database(), changed);
        }
        finish(call, changed, database -> DatabaseWaits.hasSize(database, database.text("target_profile")));
    }

    private static void start(Call call) {
        awaitWriter(call, call.api().post(call.database().path() + "/start", Json.NULL));
    }

    /** The server answers only when the old writer is gone, so a database that is ready afterwards has the new one. */
    private static void restart(Call call) {
        awaitWriter(call, call.api().post(call.database().path() + "/restart", Json.NULL));
    }

    private static void awaitWriter(Call call, Json accepted) {
        finish(call, accepted, DatabaseWaits.start(call, accepted));
    }

    private static void stop(Call call) {
        Json accepted = call.api().post(call.database().path() + "/stop", Json.NULL);
        finish(call, accepted, DatabaseWaits.stop(call, accepted));
    }

    private static void scale(Call call) {
        String profile = call.argument(1).toUpperCase(Locale.ROOT);
        Json accepted =
                call.api().post(call.database().path() + "/scale", Json.object().with("profile", profile));
        DatabaseSummary.sayLimits(call, call.database(), accepted);
        finish(call, accepted, DatabaseWaits.size(call, profile));
    }

    private static void finish(Call call, Json accepted, Predicate<Json> done) {
        DatabaseSummary.print(
                call.output(), Watch.wanted(call) ? Watch.database(call, call.database(), accepted, done) : accepted);
    }
}
