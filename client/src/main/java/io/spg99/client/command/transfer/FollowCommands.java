package io.spg99.client.command.transfer;

import io.spg99.base.text.Sizes;
import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.command.connect.Dsn;
import io.spg99.client.command.connect.LimitedKey;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Progress;
import io.spg99.client.io.StatusLine;
import io.spg99.client.option.SettingOptions;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.Import;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.TransferTarget;
import io.spg99.client.transfer.follow.Following;
import io.spg99.client.transfer.follow.LiveSource;
import io.spg99.client.transfer.follow.SourceObjects;
import io.spg99.client.transfer.follow.TimedOut;
import io.spg99.client.transfer.server.ServerSource;
import io.spg99.settings.Plural;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** {@code spg99 db import --follow} and {@code spg99 db cutover}. {@code DatabaseCommands} declares them. */
public final class FollowCommands {

    private FollowCommands() {}

    static void follow(Call call) throws IOException {
        Progress progress = StatusLine.progress(call.caller());
        try {
            Json mark =
                    call.api().find(call.database().path()).orElse(Json.NULL).get(ImportApi.FIELD);
            if (mark.text("status").equals(TransferTarget.FOLLOWING) && !call.has("--check")) {
                Optional<Endpoint> given = givenSource(call);
                given.ifPresent(source -> requireSameSource(call, mark, source));
                showLag(call, given, progress);
            } else {
                call.required("--from");
                begin(call, givenSource(call).orElseThrow(), progress);
            }
        } finally {
            StatusLine.clear(call.caller());
        }
    }

    private static void begin(Call call, Endpoint endpoint, Progress progress) throws IOException {
        ImportOptions options = ImportArguments.options(call);
        ServerSource server = new ServerSource(endpoint, options, call.environment());
        try (LiveSource source = new LiveSource(server, options, refusal(call, endpoint))) {
            if (call.has("--check")) {
                ImportCheck.print(call, server.description(), ImportCheck.findings(call, source));
                return;
            }
            LimitedKey.transfer(call, "import", () -> {
                Import.Result result = source.begin(new ImportApi(call), progress);
                progress.say("Copied %s in %s. Following goes on after this command ends."
                        .formatted(Plural.of(result.rows(), "row"), Plural.of(result.tables(), "table")));
            });
        }
        showLag(call, Optional.of(endpoint), progress);
    }

    private static void requireSameSource(Call call, Json mark, Endpoint source) {
        if (!sourceOf(mark).equals(source.toString())) {
            throw Failure.failed("%s is following %s, not %s".formatted(call.database(), sourceOf(mark), source));
        }
    }

    private static void showLag(Call call, Optional<Endpoint> source, Progress progress) {
        long lag = following(call, source, progress).catchUp();
        call.output()
                .text(
                        ("%1$s is following its source. Lag: %2$s. To move, stop the application and run"
                                        + " 'spg99 db cutover %1$s'.")
                                .formatted(call.database(), Sizes.format((double) lag)),
                        Json.object().with("status", TransferTarget.FOLLOWING).with("lag_bytes", lag));
    }

    private static Following following(Call call, Optional<Endpoint> source, Progress progress) {
        return new Following(new ImportApi(call), source, call.environment(), progress);
    }

    /** Returns why the new database may not connect to the source. */
    private static Optional<String> refusal(Call call, Endpoint source) {
        if (SettingOptions.read(call).text("outgoing_connections").equals("false")) {
            return Optional.of("--outgoing-connections is off; leave that out, and set it after the cutover");
        }
        String host = source.parameters().getOrDefault("hostaddr", source.host());
        Json verdict = call.api().get(Api.query("/v2/subscription-source", "host", host));
        return verdict.isNull("reason") ? Optional.empty() : Optional.of(verdict.text("reason"));
    }

    private static Optional<Endpoint> givenSource(Call call) throws IOException {
        if (!call.has("--from")) {
            return Optional.empty();
        }
        String from = ImportArguments.from(call);
        if (!Endpoint.isDsn(from)) {
            throw Failure.wrongCall("only a server can be followed, so --from needs a connection string");
        }
        return Optional.of(Endpoint.parse(from, call.environment()));
    }

    static void cutover(Call call) throws IOException {
        Progress progress = StatusLine.progress(call.caller());
        Following following = following(call, givenSource(call), progress);
        if (call.has("--check")) {
            check(call, following);
            return;
        }
        if (call.has("--abort")) {
            following.giveUp().ifPresent(remains -> {
                throw Failure.failed("the import was given up. " + remains);
            });
            progress.say("The import was given up, and its source is clean. 'spg99 db delete %s' removes the copy."
                    .formatted(call.database()));
            return;
        }
        // A key that may not read the connection string must fail before the cutover, not after it.
        Dsn dsn = Dsn.of(call);
        Optional<LimitedKey> limited = LimitedKey.of(call.api());
        limited.ifPresent(key -> key.requireOwner("a cutover"));
        try {
            following.cutOver(call.patience(), ImportArguments.names(call, "--ignore-roles"));
        } catch (TimedOut e) {
            throw Failure.waitedInVain(String.valueOf(e.getMessage()));
        } finally {
            StatusLine.clear(call.caller());
        }
        if (limited.isPresent()) {
            call.say(
                    "This connection string has a temporary login, so do not give it to the application. 'spg99 dsn %s' prints a permanent one if the key is lasting."
                            .formatted(call.database()));
        }
        String uri = dsn.printedUri(call);
        call.output().text(uri, Json.object().with("uri", uri));
    }

    private static void check(Call call, Following following) {
        if (call.has("--abort")) {
            throw Failure.wrongCall("--check and --abort exclude each other");
        }
        long tables;
        try {
            tables = following.compare();
        } finally {
            StatusLine.clear(call.caller());
        }
        call.output()
                .text(
                        String.format(
                                Locale.ROOT,
                                "%1$s has the source's schema, and the same contents in %2$s. To move, stop the"
                                        + " application and run 'spg99 db cutover %1$s'.",
                                call.database(),
                                Plural.of(tables, "table")),
                        Json.object().with("status", TransferTarget.FOLLOWING).with("equal_tables", tables));
    }

    /** Cleans the source of a database that is about to be deleted, or says what remains there. */
    public static void beforeDeletion(Call call, Json database) {
        boolean follows = database.get(ImportApi.FIELD).text("status").equals(TransferTarget.FOLLOWING);
        remains(database).ifPresent(remains -> call.say(follows ? giveUp(call, remains) : remains));
    }

    /** Says what remains at the sources of databases that are deleted together. */
    public static void sayWhatRemains(Call call, List<Json> databases) {
        databases.forEach(database -> remains(database).ifPresent(call::say));
    }

    /** A command that has failed has cleaned the source, or has said what remains. A killed one still looks running. */
    private static Optional<String> remains(Json database) {
        Json mark = database.get(ImportApi.FIELD);
        return mark.isTrue("follow") && !mark.text("status").equals(TransferTarget.FAILED)
                ? Optional.of(SourceObjects.of(database.text("id")).howToRemove(sourceOf(mark)))
                : Optional.empty();
    }

    private static String giveUp(Call call, String remains) {
        try {
            return following(call, Optional.empty(), StatusLine.progress(call.caller()))
                    .giveUp()
                    .orElse("The import's replication slot and publication were removed from its source.");
        } catch (Failure | TransferFailure e) {
            return remains;
        }
    }

    private static String sourceOf(Json mark) {
        return mark.text("source").replace(LiveSource.SUFFIX, "");
    }
}
