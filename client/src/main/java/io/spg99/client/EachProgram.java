package io.spg99.client;

import io.spg99.client.EachLauncher.Launch;
import io.spg99.client.EachResult.Status;
import io.spg99.client.EachSelection.Selected;
import io.spg99.client.EachSessions.Seen;
import io.spg99.client.each.ProgramInput;
import io.spg99.client.each.UserProgram;
import io.spg99.client.transfer.Progress;
import io.spg99.settings.Durations;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The task of {@code spg99 each -- PROGRAM}. */
final class EachProgram implements EachTask {

    private static final String TIMELINE = "timeline_id";

    private static final Duration LOGIN_POLL = Duration.ofSeconds(1);

    private final Call call;
    private final Progress progress;
    private final EachAccess access;
    private final EachLauncher launcher;
    private final UserProgram program;
    private final ProgramInput input;
    private final EachTemplates templates;
    private final Predicate<Selected> isTemplate;

    private final AtomicBoolean saidUnchecked = new AtomicBoolean();

    private volatile boolean trusted;

    EachProgram(
            Call call,
            Progress progress,
            EachAccess access,
            EachLauncher launcher,
            ProgramInput input,
            Predicate<Selected> isTemplate) {
        this.call = call;
        this.progress = progress;
        this.access = access;
        this.launcher = launcher;
        this.program = launcher.find(call.program());
        this.input = input;
        this.templates = new EachTemplates(call, access);
        this.isTemplate = isTemplate;
        this.trusted = call.has("--allow-unconnected");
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
        return trusted;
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
            Launch launch = launcher.prepare(program, input, name, branch);
            EachResult begun = EachResult.of(database, Status.UNKNOWN)
                    .with("log", launch.log().toString());
            EachSessions before = access.patiently(() -> access.sessions(branch));
            EachResult result = watch(launch, branch, made, before, begun, () -> ifWoken(branch, made));
            if (call.isInterrupted()) {
                return EachResult.of(database, Status.NOT_RUN);
            }
            // Nobody needs to know what has happened in a branch.
            return result.status() == Status.UNKNOWN
                    ? result.ended(Status.FAILED, result.details().text("error"))
                    : result;
        });
    }

    /** Each wake begins a generation, and only a login wakes a new branch. */
    private Seen ifWoken(DatabaseName branch, Json made) {
        Json now = access.patiently(() -> call.api().get(branch.path()));
        return now.number("generation") > made.number("generation") ? Seen.USED : Seen.NO_LOGIN;
    }

    @Override
    public EachResult run(Selected database, DatabaseName name, Json fields, Consumer<EachResult> begins) {
        Launch launch = launcher.prepare(program, input, name, name);
        Supplier<EachResult> run = () -> {
            EachResult begun = withRestore(EachResult.of(database, Status.UNKNOWN), name, fields, access.now(name))
                    .with(TIMELINE, fields.text(TIMELINE))
                    .with("log", launch.log().toString());
            EachSessions before = access.patiently(() -> access.sessions(name));
            begins.accept(begun);
            return watch(launch, name, fields, before, begun, this::unchecked);
        };
        return isTemplate.test(database) ? templates.shielding(name, run) : run.get();
    }

    private Seen unchecked() {
        trusted = true;
        if (!saidUnchecked.getAndSet(true)) {
            progress.say(
                    "A Gateway is of an older release or does not answer, so nothing checks that the programs connect.");
        }
        return Seen.NOT_REPORTED;
    }

    /** @param unreported is asked if the Gateways do not tell whether the program has logged in */
    private EachResult watch(
            Launch launch,
            DatabaseName name,
            Json fields,
            EachSessions before,
            EachResult begun,
            Supplier<Seen> unreported) {
        Optional<String> cannotRun = input.failure();
        if (cannotRun.isPresent()) {
            return begun.ended(Status.FAILED, cannotRun.get());
        }
        long began = System.nanoTime();
        UserProgram.Exit exit = launch.run().apply(lookingForLogin(name, before, launch.application()));
        EachResult timed = begun.timedFrom(began);
        Seen seen = sessionsAfterRun(name).since(before, launch.application());
        seen = seen == Seen.NOT_REPORTED ? unreported.get() : seen;
        if (seen.hasLoggedIn()) {
            trusted = true;
        }
        return switch (exit.end()) {
            case INTERRUPTED -> timed.ended(Status.UNKNOWN, exit.error());
            case SUCCEEDED -> afterSuccess(timed, exit, seen);
            case FAILED, NOT_CONNECTED -> afterFailure(timed, exit, seen, name, fields);
        };
    }

    /** The other runs need not wait for the end of a long first one. */
    private Runnable lookingForLogin(DatabaseName name, EachSessions before, String application) {
        AtomicLong lastLook = new AtomicLong(System.nanoTime());
        return () -> {
            if (trusted || System.nanoTime() - lastLook.get() < LOGIN_POLL.toNanos()) {
                return;
            }
            try {
                if (access.sessions(name).since(before, application).hasLoggedIn()) {
                    trusted = true;
                }
            } catch (Failure e) {
                // The end of the run asks again.
            }
            lastLook.set(System.nanoTime());
        };
    }

    private EachSessions sessionsAfterRun(DatabaseName name) {
        try {
            return access.patiently(() -> access.sessions(name));
        } catch (Failure e) {
            return EachSessions.UNKNOWN;
        }
    }

    private EachResult afterSuccess(EachResult result, UserProgram.Exit exit, Seen seen) {
        if (seen == Seen.LOST || seen == Seen.GATEWAY_GONE) {
            return result.ended(Status.UNKNOWN, loss(seen));
        }
        if (seen == Seen.NO_LOGIN && !call.has("--allow-unconnected")) {
            return result.ended(Status.FAILED, "the program has not connected to its database")
                    .with(NEVER_CONNECTED, true);
        }
        if (seen != Seen.USED && input.wasGivenUp() && !call.has("--allow-unconnected")) {
            return result.ended(
                    Status.FAILED,
                    "the program has run no statement, and standard input has had no data in time: write the input to a file first");
        }
        EachResult succeeded = result.ended(Status.SUCCEEDED, "");
        return exit.error().isEmpty()
                ? succeeded
                : succeeded.with(
                        "notes",
                        Json.list(List.of(Json.of("The exit code was 0, but the output has: " + exit.error()))));
    }

    private EachResult afterFailure(
            EachResult result, UserProgram.Exit exit, Seen seen, DatabaseName name, Json fields) {
        if (seen == Seen.LOST || (seen == Seen.GATEWAY_GONE && exit.end() != UserProgram.End.NOT_CONNECTED)) {
            return result.ended(Status.UNKNOWN, loss(seen) + ": " + exit.error());
        }
        if (seen == Seen.USED && !exit.isExplained()) {
            // drizzle-kit prints no error at all, and Sequelize replaces PostgreSQL's words.
            Optional<String> logged = access.lastError(name, result.details().text("started_at"))
                    .filter(error -> !exit.error().contains(error));
            return result.ended(
                    Status.FAILED,
                    exit.error()
                            + logged.map(" (the database's log has: %s)"::formatted)
                                    .orElse(""));
        }
        if (seen != Seen.NO_LOGIN || call.has("--allow-unconnected")) {
            return result.ended(Status.FAILED, exit.error());
        }
        boolean admitsAll = fields.items("allowed_addresses").isEmpty();
        return result.ended(Status.FAILED, exit.error() + " (it has not logged in)")
                .with(NO_LOGIN, admitsAll && !trusted);
    }

    private static String loss(Seen seen) {
        return seen == Seen.LOST
                ? "the program has lost a connection"
                : "a Gateway has stopped answering, so the program may have lost its connection";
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
