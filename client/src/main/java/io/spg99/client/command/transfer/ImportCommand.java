package io.spg99.client.command.transfer;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.connect.LimitedKey;
import io.spg99.client.database.DatabaseSummary;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Progress;
import io.spg99.client.io.StatusLine;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.transfer.Import;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.TransferSource;
import io.spg99.client.transfer.file.FileSource;
import io.spg99.client.transfer.server.ServerSource;
import io.spg99.settings.Plural;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;

/**
 * {@code spg99 db import}. Its declaration is in {@code DatabaseCommands}, so other commands do not load this class.
 */
final class ImportCommand {

    private ImportCommand() {}

    static void run(Call call) throws IOException {
        if (call.has("--follow")) {
            FollowCommands.follow(call);
            return;
        }
        ImportApi platform = new ImportApi(call);
        ImportOptions options = ImportArguments.options(call);
        String from = ImportArguments.from(call);
        long began = System.nanoTime();
        try (TransferSource source = source(call, from, options)) {
            if (call.has("--check")) {
                ImportCheck.print(call, source.description(), ImportCheck.findings(call, source));
                return;
            }
            Progress progress = StatusLine.progress(call.caller());
            LimitedKey.transfer(call, "import", () -> {
                Import.Result result = Import.run(source, platform, options, progress);
                new ImportedJobs(call, progress).afterImport();
                printResult(call, progress, result, Duration.ofNanos(System.nanoTime() - began));
            });
        } finally {
            StatusLine.clear(call.caller());
        }
    }

    private static TransferSource source(Call call, String from, ImportOptions options) {
        Path file = call.caller().directory().resolve(from);
        if (!from.isEmpty() && Files.exists(file)) {
            return new FileSource(file, options, call.environment(), StatusLine.progress(call.caller()));
        }
        if (!Endpoint.isDsn(from)) {
            // A mistyped connection string can contain a password.
            throw Failure.wrongCall(
                    "--from needs a dump file, or a connection string such as postgres://USER@HOST/DATABASE"
                            + (from.matches("[^:@=]+") ? "; there is no file " + from : ""));
        }
        return new ServerSource(Endpoint.parse(from, call.environment()), options, call.environment());
    }

    private static void printResult(Call call, Progress progress, Import.Result result, Duration time) {
        DatabaseName name = call.database();
        progress.say(String.format(
                Locale.ROOT,
                "Imported %s in %s in %s.%s 'spg99 dsn %s' prints the connection string.",
                Plural.of(result.rows(), "row"),
                Plural.of(result.tables(), "table"),
                Progress.time(time),
                result.compared()
                        ? " Every table has as many rows as at the source"
                                + (result.checksums() ? ", and the same checksum." : ".")
                        : "",
                name));
        Json database = call.api().get(name.path());
        DatabaseSummary.print(call.output(), database);
    }
}
