package io.spg99.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** {@code spg99 db …}. */
final class DatabaseCommands {

    static final String[] COLUMNS = {
        "DATABASE=tenant/name",
        "STATE=state",
        "SIZE=size",
        "PROFILE=current_profile",
        "CONNECTIONS=active_connections",
        "STORAGE=storage_bytes",
        "LAST USED=last_used_at"
    };

    private static final List<String> OPTIONAL_COLUMNS = List.of(
            "HISTORY=history_bytes",
            "RETENTION=" + HistoryRetention.FIELD,
            "ARCHIVE LAG (S)=archive_lag_seconds",
            "PARENT=parent",
            "EXPIRES=expires_at",
            "IMPORT=import_status",
            "POSTGRES=" + PostgresOptions.VERSION);

    /** The words of the Console and the manual for two states. */
    private static final Map<String, String> STATE_NAMES = Map.of("asleep", "stopped", "awake", "ready");

    private static final List<String> STATES =
            List.of("creating", "stopped", "booting", "ready", "stopping", "error", "deleting");

    private static final String WATCH = "Refresh the output after each change, until Ctrl-C.";

    private DatabaseCommands() {}

    static List<Command> all() {
        return List.of(
                Command.of("db list", "[TENANT]", "List all databases, or those of one tenant.", DatabaseCommands::list)
                        .option("--state STATE", "List only databases in this state, such as asleep, awake or error.")
                        .option("--deleted", "List the deleted databases that can be undeleted.")
                        .option("--watch", WATCH)
                        .examples("", "acme --state ready", "--deleted"),
                SettingOptions.addTo(Watch.optional(PostgresOptions.addTo(
                                Command.of(
                                        "db create",
                                        "TENANT/DB",
                                        "Create a database. It starts at the first connection.",
                                        DatabaseCommands::create),
                                "the platform's")))
                        .option("--group GROUP", "Its Safekeeper group (default: the one with most room).")
                        .examples("acme/shop", "acme/shop --size L2 --idle-timeout 10m", "acme/shop --postgres 18"),
                Command.of("db show", "TENANT/DB", "Show the state and settings of a database.", DatabaseCommands::show)
                        .option("--watch", WATCH)
                        .examples("acme/shop", "acme/shop -o json"),
                SettingOptions.addTo(Watch.optional(Command.of(
                                "db set",
                                "TENANT/DB",
                                "Change settings; the value 'default' resets one. Clients stay connected.",
                                DatabaseCommands::set)))
                        .option(
                                "--postgres-build NAME",
                                "Move it to a build of 'spg99 postgres list'. Clients wait meanwhile.")
                        .option("--max-pause DURATION", "Give that move up if the database is closed for longer.")
                        .option("--check", "Only try that move on a hidden branch, and list obstacles and losses.")
                        .option("-y, --yes", "Do not ask before a change discards history or replication slots.")
                        .examples(
                                "acme/shop --idle-timeout 1h",
                                "acme/shop --autoscale on --max-profile L3",
                                "acme/shop --history-retention 7d",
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
                        .examples("acme/shop L2 --wait"),
                GroupCommands.move(),
                importCommand(),
                cutoverCommand(),
                exportCommand(),
                BranchCommands.branch(),
                HistoryCommand.command(),
                RestoreCommands.restore(),
                RestoreCommands.reset(),
                UpgradeCommand.command(),
                DiffCommand.command(),
                IntegrityCommands.verify(),
                IntegrityCommands.repair(),
                IntegrityCommands.damage(),
                BranchCommands.rotate(),
                RequiredScriptCommand.command(),
                DeletionCommands.delete(),
                DeletionCommands.undelete());
    }

    /** The action is a lambda, because a method reference would load its class at the start of every command. */
    private static Command importCommand() {
        return SettingOptions.addTo(Command.of(
                                "db import",
                                "TENANT/DB",
                                "Copy a PostgreSQL database into a new database.",
                                call -> ImportCommand.run(call))
                        .option("--from SOURCE", "A dump file or a connection string; env:NAME or - reads the string.")
                        .option("--check", "Change nothing, and list what will not carry over.")
                        .option("--follow", "Then follow the source until 'db cutover'. Run it again to see the lag.")
                        .option(
                                "--postgres VERSION",
                                "Its major version (default: the platform's, or a newer source's).")
                        .option("--verify HOW", "Compare checksums (default), or only counts, which is faster.")
                        .option("--jobs N", "How many tables are copied at a time (default: 2 to 4, by the CPUs).")
                        .option("--exclude-schema LIST", "The schemas to leave out, with commas.")
                        .option("--exclude-extension LIST", "The extensions to leave out, with commas."))
                .examples(
                        "acme/shop --from postgres://app@db.example.com/shop --check",
                        "acme/shop --from env:DATABASE_URL --size L2",
                        "acme/shop --from shop.sql.gz");
    }

    static Command exportCommand() {
        return Watch.always(Command.of(
                                "db export",
                                "TENANT/DB FILE",
                                "Write a dump of a database, as it is now or was earlier.",
                                call -> ExportCommand.run(call))
                        .option("--at MOMENT", "The moment to dump: " + BranchCommands.MOMENT + " (default: now).")
                        .option("--force", "Replace FILE if it exists.")
                        .option("--size SIZE", "The size of the temporary branch that is dumped (default: L1)."))
                .examples("acme/shop shop.dump", "acme/shop before.dump --at '2h ago'");
    }

    private static Command cutoverCommand() {
        return Watch.always(Command.of(
                                "db cutover",
                                "TENANT/DB",
                                "Finish 'db import --follow' once its source is quiet.",
                                call -> FollowCommands.cutover(call))
                        .option("--check", "Only compare all tables with the source, which may be in use.")
                        .option("--abort", "Give up instead: stop following, and clean the source.")
                        .option("--from SOURCE", "Reach the source with this connection string, not the import's."))
                .examples("acme/shop --check", "acme/shop", "acme/shop --abort");
    }

    private static void list(Call call) {
        if (call.has("--deleted")) {
            DeletionCommands.list(call);
            return;
        }
        Optional<String> state = call.value("--state").map(DatabaseCommands::state);
        if (call.has("--watch")) {
            Watch.untilInterrupted(call, output -> print(output, databases(call, state)));
        }
        List<Json> found = databases(call, state);
        print(call.output(), found);
        if (found.isEmpty()) {
            String filter = state.map(word -> " has the state " + word).orElse("");
            call.say("No database on %s%s. 'spg99 db create TENANT/DB' creates one."
                    .formatted(call.serverUrl(), filter));
        }
    }

    /** Returns the API's word for a state. An empty list for a mistyped one would look like an answer. */
    private static String state(String typed) {
        String word = typed.strip().toLowerCase(Locale.ROOT);
        String state = STATE_NAMES.getOrDefault(word, word);
        if (!STATES.contains(state)) {
            throw Failure.wrongCall("--state %s: must be one of asleep, awake, %s; --deleted lists deleted databases"
                    .formatted(typed, String.join(", ", STATES)));
        }
        return state;
    }

    /** Leaves out the optional columns in which no database has a value. */
    private static void print(Output output, List<Json> databases) {
        if (output.isTable()) {
            databases.forEach(database -> database.with("import_status", Cells.importStatus(database.get("import"))));
        }
        Stream<String> used = OPTIONAL_COLUMNS.stream()
                .filter(column -> databases.stream()
                        .anyMatch(database -> !database.get(column.substring(column.indexOf('=') + 1))
                                .isNull()));
        output.list(databases, Stream.concat(Stream.of(COLUMNS), used).toArray(String[]::new));
    }

    static List<Json> databases(Call call, Optional<String> state) {
        List<String> tenants = call.optionalArgument(0)
                .map(List::of)
                .orElseGet(() -> call.api().all("/v2/tenants").stream()
                        .map(tenant -> tenant.text("name"))
                        .toList());
        List<Json> databases = new ArrayList<>();
        for (String tenant : tenants) {
            String path = Api.path("v2", "tenants", tenant, "dbs");
            call.api().all(path).stream()
                    .filter(database ->
                            state.isEmpty() || database.text("state").equals(state.get()))
                    .forEach(databases::add);
        }
        return databases;
    }

    static Json expiry(Call call, String text) {
        if (text.strip().equalsIgnoreCase("never")) {
            return Json.NULL;
        }
        // Other options read 7 as seconds. Here that would delete a database that was meant to stay for a week.
        if (text.strip().matches("\\d{1,7}")) {
            throw Failure.wrongCall("--expires %s: add a unit, as in 12h or 7d, or write never".formatted(text));
        }
        return Json.of(Times.from(call.api().now()).after("--expires", text).toString());
    }

    private static void create(Call call) {
        DatabaseName name = call.database();
        Json body = SettingOptions.read(call).with("name", name.database());
        PostgresOptions.addTo(body, call, "--postgres");
        call.value("--group").ifPresent(group -> body.with(GroupCommands.FIELD, group));
        Json made = call.api().post(name.listPath(), body);
        call.say("Created %s. 'spg99 psql %s' connects to it.".formatted(name, name));
        sayLimits(call, call.database(), made);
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

    private static void set(Call call) {
        Json settings = SettingOptions.read(call);
        if (call.has("--postgres-build")) {
            RestoreCommands.moveToBuild(call, settings);
            return;
        }
        if (call.has(PostgresOptions.MAX_PAUSE) || call.has("--check")) {
            throw Failure.wrongCall("--max-pause and --check need --postgres-build");
        }
        if (settings.fields().isEmpty()) {
            throw Failure.wrongCall("nothing to set: name at least one of " + String.join(", ", SettingOptions.names())
                    + ", --postgres-build");
        }
        if (settings.has("logical_replication") && !settings.isTrue("logical_replication")) {
            OperationCommands.askBeforeLosses(
                    call, "logical_replication_off", "Turn logical replication of %s off?".formatted(call.database()));
        }
        HistoryRetention.askBeforeShortening(call, call.database(), settings);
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
            sayLimits(call, call.database(), changed);
        }
        finish(call, changed, database -> hasProfile(database, database.text("target_profile")));
    }

    /** The limits decide what a database may cost, and the user may not have named them. */
    static void sayLimits(Call call, DatabaseName name, Json database) {
        if (!database.isTrue("autoscale")) {
            return;
        }
        String min = database.text("min_profile");
        String max = database.text("max_profile");
        String range = min.equals(max)
                ? "Both autoscaling limits are the same, so %s stays at %s.".formatted(name, min)
                : "Autoscaling keeps %s between %s and %s.".formatted(name, min, max);
        call.say(range + " --min-profile and --max-profile change that.");
    }

    private static boolean hasProfile(Json database, String profile) {
        return database.text("current_profile").equals(profile)
                && List.of("STEADY", "COOLDOWN").contains(database.text("scale_state"));
    }

    private static void start(Call call) {
        awaitWriter(call, call.api().post(call.database().path() + "/start", Json.NULL));
    }

    /** The server answers only when the old writer is gone, so a database that is ready afterwards has the new one. */
    private static void restart(Call call) {
        awaitWriter(call, call.api().post(call.database().path() + "/restart", Json.NULL));
    }

    private static void awaitWriter(Call call, Json accepted) {
        finish(call, accepted, database -> {
            // A start that a full cluster refuses leaves the database asleep, and not in the state 'error'.
            if (is("booting").test(accepted)
                    && is("stopped").test(database)
                    && !database.isNull("last_error")
                    && !database.isTrue("restoring")) {
                throw Failure.failed("%s did not start: %s".formatted(call.database(), database.text("last_error")));
            }
            return is("ready").test(database);
        });
    }

    private static void stop(Call call) {
        act(call, "stop", is("stopped"));
    }

    private static void scale(Call call) {
        String profile = call.argument(1).toUpperCase(Locale.ROOT);
        Json accepted =
                call.api().post(call.database().path() + "/scale", Json.object().with("profile", profile));
        sayLimits(call, call.database(), accepted);
        finish(call, accepted, database -> hasProfile(database, profile));
    }

    private static Predicate<Json> is(String state) {
        return database -> database.isNull("import")
                ? database.text("state").equals(state)
                // The state stays creating during an import.
                : database.number("current_scale") == (state.equals("ready") ? 1 : 0);
    }

    private static void act(Call call, String action, Predicate<Json> done) {
        finish(call, call.api().post(call.database().path() + "/" + action, Json.NULL), done);
    }

    private static void finish(Call call, Json accepted, Predicate<Json> done) {
        DatabaseSummary.print(
                call.output(), Watch.wanted(call) ? Watch.database(call, call.database(), accepted, done) : accepted);
    }
}
