package io.spg99.client.command.transfer;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.connect.Dsn;
import io.spg99.client.command.connect.LimitedKey;
import io.spg99.client.command.history.TemporaryBranch;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Progress;
import io.spg99.client.io.StatusLine;
import io.spg99.client.option.MomentArgument;
import io.spg99.client.postgres.ClientPrograms;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.MajorVersions;
import io.spg99.client.transfer.export.Export;
import io.spg99.client.transfer.export.NewFile;
import java.io.IOException;

/** {@code spg99 db export}. {@code DatabaseCommands} declares it, so other commands do not load this class. */
final class ExportCommand {

    private ExportCommand() {}

    static void run(Call call) throws IOException {
        DatabaseName name = call.database();
        String path = call.argument(1);
        if (path.equals("-") || path.isEmpty()) {
            throw Failure.wrongCall(
                    "FILE must name a file; 'spg99 pg_dump %s' writes to standard output".formatted(name));
        }
        // A mistyped name fails before anything else is checked.
        call.api().get(name.path());
        MomentArgument moment = MomentArgument.of(call);
        // A machine without any programs fails before it has created a branch.
        ClientPrograms.find(call.environment(), MajorVersions.BUNDLED);
        LimitedKey.transfer(call, "export", () -> export(call, name, moment, path));
    }

    private static void export(Call call, DatabaseName name, MomentArgument moment, String path) throws IOException {
        Progress progress = StatusLine.progress(call.caller());
        try (ExportBranch branch = new ExportBranch(call);
                NewFile file = NewFile.begin(call.caller().directory().resolve(path), call.has("--force"))) {
            progress.say("Creating the temporary branch %s.".formatted(branch.name()));
            MomentArgument resolved = moment.resolved(
                    branch.create(moment, TemporaryBranch.RENEWAL).get("branched_at"));
            // The moment can be on another version than the database is now.
            Endpoint server = Dsn.forTransfer(call, branch.name()).endpoint();
            Export.Result result = Export.run(
                    ClientPrograms.forServer(call.environment(), server), server, name.database(), file, progress);
            long bytes = file.commit();
            progress.say("Wrote %s as of %s to %s, in pg_dump's custom format.".formatted(name, resolved, path));
            if (!result.unloggedTables().isEmpty()) {
                progress.say("The history has no rows of unlogged tables, so these are empty in the dump: %s."
                        .formatted(Cells.some(result.unloggedTables())));
            }
            call.printOne(Json.object()
                    .with("tenant", name.tenant())
                    .with("name", name.database())
                    .with("at", resolved.value())
                    .with("file", path)
                    .with("file_bytes", bytes)
                    .with(
                            "roles",
                            Json.list(result.roles().stream().map(Json::of).toList())));
        } finally {
            StatusLine.clear(call.caller());
        }
    }
}
