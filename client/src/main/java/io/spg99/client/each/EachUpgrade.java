package io.spg99.client.each;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.history.UpgradeCommand;
import io.spg99.client.command.operation.Losses;
import io.spg99.client.command.operation.OperationCommands;
import io.spg99.client.each.EachResult.Status;
import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.PostgresOptions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The task of {@code spg99 each --upgrade-to}. Its rehearsal is a branch on the new version. */
final class EachUpgrade implements EachTask {

    private static final String OPTION = "--upgrade-to";

    private final Call call;
    private final EachAccess access;
    private final Json version;

    EachUpgrade(Call call, EachAccess access) {
        this.call = call;
        this.access = access;
        this.version = request().get(PostgresOptions.VERSION);
    }

    private Json request() {
        return PostgresOptions.addTo(PostgresOptions.withMaxPause(Json.object(), call), call, OPTION);
    }

    @Override
    public Json identity() {
        return Json.list(List.of(Json.of(OPTION), version));
    }

    @Override
    public String question(String databases) {
        return ("Upgrade %s to PostgreSQL %s? Their clients wait, and long transactions fail. %s"
                        + " indexes and the rows of really unlogged tables are lost.")
                .formatted(
                        databases, version.text(), call.has("--drop-slots") ? "Replication slots, invalid" : "Invalid");
    }

    @Override
    public boolean mayStartBeside(Set<Selected> running, boolean rehearses) {
        return true;
    }

    @Override
    public EachResult reconcile(EachResult recorded) {
        Selected database = recorded.database();
        if (!database.version().equals(version.text())) {
            return recorded.isApplied() ? EachResult.of(database, Status.NOT_RUN) : recorded;
        }
        return recorded.isApplied() || recorded.status() == Status.UNKNOWN ? recorded : alreadyUpgraded(database);
    }

    private EachResult alreadyUpgraded(Selected database) {
        return withNotes(
                EachResult.of(database, Status.SUCCEEDED),
                Stream.of("It has PostgreSQL %s already.".formatted(version.text())));
    }

    @Override
    public EachResult rehearse(Selected database, DatabaseName name, Json fields, EachBranches branches) {
        EachResult checked =
                access.waking(name, fields, () -> unlessHindered(database, name, fields, (same, losses) -> same));
        if (checked.status() != Status.UNKNOWN) {
            return checked;
        }
        long began = System.nanoTime();
        Json body = PostgresOptions.addTo(Json.object(), call, OPTION);
        return branches.rehearse(
                name, fields, body, (branch, made) -> checked.timedFrom(began).ended(Status.SUCCEEDED, ""));
    }

    @Override
    public EachResult run(Selected database, DatabaseName name, Json fields, Consumer<EachResult> begins) {
        return unlessHindered(database, name, fields, (checked, losses) -> {
            EachResult begun = checked.with("started_at", call.api().now().toString());
            begins.accept(begun);
            long began = System.nanoTime();
            return upgrade(name, begun, losses).timedFrom(began);
        });
    }

    /** @param next gets a result with the status unknown and the notes of the check, and the accepted losses */
    private EachResult unlessHindered(
            Selected database, DatabaseName name, Json fields, BiFunction<EachResult, List<Json>, EachResult> next) {
        if (fields.get(PostgresOptions.VERSION).equals(version)) {
            return alreadyUpgraded(database);
        }
        Json report =
                access.patiently(() -> UpgradeCommand.checkWithoutTrial(call, name.path() + "/upgrade", request()));
        if (!report.items("obstacles").isEmpty()) {
            List<String> obstacles =
                    report.items("obstacles").stream().map(Json::text).toList();
            return EachResult.failed(database, String.join("; ", obstacles));
        }
        // Every script has --yes, so that option says nothing about the consumer of one database.
        if (!Losses.slots(report.items("losses")).isEmpty() && !call.has("--drop-slots")) {
            return EachResult.failed(
                    database,
                    "the upgrade would drop its replication slots with their unread changes: drop them when their"
                            + " consumers are done, or accept the loss with --drop-slots");
        }
        return next.apply(
                withNotes(
                        EachResult.of(database, Status.UNKNOWN),
                        Stream.concat(messages(report, "losses"), messages(report, "affected"))),
                report.items("losses"));
    }

    /** The upgrade goes on in the server if its answer is lost, or if the wait for it ends. */
    private EachResult upgrade(DatabaseName name, EachResult begun, List<Json> losses) {
        boolean isAccepted = false;
        try {
            Json accepted = Losses.accepting(
                    losses,
                    call.api(),
                    "POST",
                    name.path() + "/upgrade",
                    request().with("check", false));
            isAccepted = true;
            Optional<Json> ended = OperationCommands.awaitEnd(call, "the upgrade", accepted);
            if (ended.isEmpty()) {
                return begun.ended(Status.UNKNOWN, "the upgrade has no record: 'spg99 db show' shows the version");
            }
            Json operation = ended.get();
            if (!operation.text("state").equals("succeeded")) {
                return begun.ended(Status.FAILED, operation.text("error"));
            }
            Json upgrade = operation.get("upgrade");
            Stream<String> indexes = Stream.of(upgrade.text("affected_indexes"))
                    .filter(names -> !names.isEmpty())
                    .map(names -> "Some indexes were not rebuilt: %s. %s".formatted(names, upgrade.text("advice")));
            String point = upgrade.text("restore_point");
            Stream<String> notes = Stream.of(
                            messages(accepted, "losses"),
                            messages(operation, "losses"),
                            indexes,
                            Stream.of(pointNote(point)))
                    .flatMap(all -> all);
            return withNotes(begun, notes)
                    .with("restore_point", point)
                    .with("restore", EachReport.command(call, "db restore %s --at " + point, name))
                    .ended(Status.SUCCEEDED, "");
        } catch (Failure e) {
            if (!isAccepted && e.exitCode() == Failure.NOT_ALLOWED) {
                return begun.failedBy(e);
            }
            boolean mayRun = e.isTemporary() || e.exitCode() != Failure.FAILED;
            return begun.ended(mayRun ? Status.UNKNOWN : Status.FAILED, String.valueOf(e.getMessage()));
        }
    }

    /** The note names no database, so that the summary shows it once for all. */
    private String pointNote(String point) {
        DatabaseName any = new DatabaseName("TENANT", "DB");
        return ("The restore point %s never expires, and keeps rows that are deleted later. '%s' goes back to the former"
                        + " version, and '%s' frees the storage.")
                .formatted(
                        point,
                        EachReport.command(call, "db restore %s --at " + point, any),
                        EachReport.command(call, "point delete %s " + point, any));
    }

    private static Stream<String> messages(Json answer, String field) {
        return answer.items(field).stream().map(loss -> loss.text("message"));
    }

    private static EachResult withNotes(EachResult result, Stream<String> notes) {
        return result.with("notes", Json.list(notes.distinct().map(Json::of).toList()));
    }
}
