package io.spg99.client;

import io.spg99.client.EachLauncher.Launch;
import io.spg99.client.EachResult.Status;
import io.spg99.client.EachSelection.Selected;
import io.spg99.client.each.UserProgram;
import io.spg99.settings.Durations;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Consumer;

/** The task of {@code spg99 each -- PROGRAM}. */
final class EachProgram implements EachTask {

    private static final String TIMELINE = "timeline_id";

    private final Call call;
    private final EachAccess access;
    private final EachLauncher launcher;
    private final UserProgram program;

    private volatile boolean hasConnected;

    EachProgram(Call call, EachAccess access, EachLauncher launcher) {
        this.call = call;
        this.access = access;
        this.launcher = launcher;
        this.program = launcher.find(call.program());
    }

    @Override
    public Json identity() {
        return Json.list(call.program().stream().map(Json::of).toList());
    }

    /** Leaves out what looks like a password, also as the word after an option. */
    private List<String> shownWords() {
        List<String> words = call.program();
        String[] shown = new String[words.size()];
        for (int i = 0; i < shown.length; i++) {
            shown[i] = i > 0 && words.get(i - 1).matches("(?i)--?[\\w.-]*password")
                    ? "…"
                    : Cells.message(words.get(i)).replaceAll("(?i)(password)(=[^\\s&;]+| +'[^']*')", "$1…");
        }
        return List.of(shown);
    }

    @Override
    public String question(String databases) {
        return "Run '%s' on %s?".formatted(String.join(" ", shownWords()), databases);
    }

    @Override
    public boolean isTrusted() {
        return hasConnected;
    }

    /** A restore may have gone to a moment before or after the run. An upgrade and a move also change the timeline. */
    @Override
    public EachResult reconcile(EachResult recorded) {
        String timeline = recorded.details().text(TIMELINE);
        boolean isSame =
                timeline.isEmpty() || timeline.equals(recorded.database().timelineId());
        return recorded.isApplied() && !isSame
                ? recorded.ended(Status.UNKNOWN, "it was restored, reset, upgraded or moved after its run")
                : recorded;
    }

    @Override
    public EachResult rehearse(Selected database, DatabaseName name, Json fields, EachBranches branches) {
        return branches.rehearse(name, fields, Json.object(), (branch, made) -> {
            Launch launch = launcher.prepare(program, name, branch);
            long began = System.nanoTime();
            UserProgram.Exit exit = launch.run().get();
            if (call.isInterrupted()) {
                return EachResult.of(database, Status.NOT_RUN);
            }
            EachResult result = EachResult.of(database, Status.UNKNOWN)
                    .with("log", launch.log().toString())
                    .timedFrom(began)
                    .ended(exit.end() == UserProgram.End.SUCCEEDED ? Status.SUCCEEDED : Status.FAILED, exit.error());
            return hasConnected ? result : requireWoken(branch, made, result);
        });
    }

    /** Each wake begins a generation. */
    private EachResult requireWoken(DatabaseName branch, Json made, EachResult result) {
        Json now = access.patiently(() -> call.api().get(branch.path()));
        if (now.number("generation") > made.number("generation")) {
            hasConnected = true;
            return result;
        }
        String error = result.details().text("error");
        return result.ended(Status.FAILED, error.isEmpty() ? "the program has not connected to its branch" : error)
                .with(NEVER_CONNECTED, true);
    }

    @Override
    public EachResult run(Selected database, DatabaseName name, Json fields, Consumer<EachResult> begins) {
        Launch launch = launcher.prepare(program, name, name);
        EachResult begun = withRestore(EachResult.of(database, Status.UNKNOWN), name, fields, access.now(name))
                .with(TIMELINE, fields.text(TIMELINE))
                .with("log", launch.log().toString());
        begins.accept(begun);
        long began = System.nanoTime();
        UserProgram.Exit exit = launch.run().get();
        Status status = switch (exit.end()) {
            case SUCCEEDED -> Status.SUCCEEDED;
            case FAILED -> Status.FAILED;
            case INTERRUPTED -> Status.UNKNOWN;
        };
        return begun.timedFrom(began).ended(status, exit.error());
    }

    private EachResult withRestore(EachResult result, DatabaseName name, Json fields, Instant now) {
        Duration retention =
                Durations.parse(fields.text(HistoryRetention.FIELD)).orElse(Duration.ZERO);
        EachResult dated = result.with("started_at", now.toString());
        return retention.isZero()
                ? dated
                : dated.with("restore", EachReport.command(call, "db restore %s --at " + now, name))
                        .with(
                                "restore_until",
                                now.plus(retention)
                                        .truncatedTo(ChronoUnit.SECONDS)
                                        .toString());
    }
}
