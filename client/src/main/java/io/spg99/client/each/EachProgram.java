package io.spg99.client.each;

import io.spg99.base.time.Durations;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.each.EachLauncher.Launch;
import io.spg99.client.each.EachResult.Status;
import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.each.EachSessions.Seen;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Progress;
import io.spg99.client.option.HistoryRetention;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/** The task of {@code spg99 each -- PROGRAM}. */
final class EachProgram implements EachTask {

    /** A result lacks this field if the run's login cannot be told from those of customers. */
    static final String LOGGED_IN = "logged_in";

    private static final Duration LOGIN_POLL = Duration.ofSeconds(1);

    private final Call call;
    private final Progress progress;
    private final EachAccess access;
    private final EachLauncher launcher;
    private final UserProgram program;
    private final ProgramInput input;
    private final EachTemplates templates;
    private final EachHistory history;
    private final Predicate<Selected> isTemplate;

    private final AtomicBoolean saidUnchecked = new AtomicBoolean();

    /** A script may connect only in a rehearsal, so the logins of rehearsals say nothing about the runs. */
    private final EachConnections ofRuns = new EachConnections();

    /** This also contains the logins of the runs. */
    private final EachConnections ofRehearsals = new EachConnections();

    private final boolean mustConnect;

    EachProgram(
            Call call,
            Progress progress,
            EachAccess access,
            EachLauncher launcher,
            ProgramInput input,
            EachHistory history,
            Predicate<Selected> isTemplate) {
        this.call = call;
        this.progress = progress;
        this.access = access;
        this.launcher = launcher;
        this.program = launcher.find(call.program());
        this.input = input;
        this.templates = new EachTemplates(call, access);
        this.history = history;
        this.isTemplate = isTemplate;
        this.mustConnect = !call.has("--allow-unconnected");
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
    public boolean mayStartBeside(Set<Selected> running, boolean rehearses) {
        return !mustConnect || connections(rehearses).mayStartBeside(running);
    }

    private EachConnections connections(boolean rehearses) {
        return rehearses ? ofRehearsals : ofRuns;
    }

    private void noteLogin(Selected database, boolean rehearses, boolean isCertain) {
        ofRehearsals.add(database, isCertain);
        if (!rehearses) {
            ofRuns.add(database, isCertain);
        }
    }

    /** A restore may have gone to a moment before or after the run. An upgrade and a move also change the timeline. */
    @Override
    public EachResult reconcile(EachResult recorded) {
        boolean isSame = history.isIntact(recorded);
        EachResult known = templates.reconcile(recorded, isSame);
        return known.isApplied() && !isSame
                ? known.ended(Status.UNKNOWN, "it was restored, reset, upgraded, moved or recovered after its run")
                : known;
    }

    @Override
    public EachResult rehearse(Selected database, DatabaseName name, Json fields, EachBranches branches) {
        return branches.rehearse(name, fields, Json.object(), (branch, made) -> {
            Launch launch = launcher.prepare(program, input, name, branch);
            EachResult begun = EachResult.of(database, Status.UNKNOWN)
                    .with("log", launch.log().toString());
            EachSessions before = access.patiently(() -> access.sessions(branch));
            EachResult result = watch(launch, branch, made, before, begun, true);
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
        Function<Consumer<EachResult>, EachResult> run = record -> {
            EachHistory.Start start = history.start(name);
            Instant started = start.at();
            long began = System.nanoTime();
            EachResult begun = history.mark(
                            withRestore(EachResult.of(database, Status.UNKNOWN), name, fields, started),
                            start.database())
                    .with("log", launch.log().toString());
            EachSessions before = access.patiently(() -> access.sessions(name));
            record.accept(begun);
            return watch(launch, name, fields, before, begun, false)
                    .with(
                            EachInheritance.ENDED_AT,
                            started.plusNanos(System.nanoTime() - began).toString());
        };
        return isTemplate.test(database) ? templates.shielding(name, begins, run) : run.apply(begins);
    }

    private Seen unchecked() {
        ofRuns.cannotBeChecked();
        if (!saidUnchecked.getAndSet(true)) {
            progress.say("A Gateway does not answer, so nothing checks that the programs connect.");
        }
        return Seen.NOT_REPORTED;
    }

    private EachResult watch(
            Launch launch, DatabaseName name, Json fields, EachSessions before, EachResult begun, boolean rehearses) {
        Optional<String> cannotRun = input.failure();
        if (cannotRun.isPresent()) {
            return begun.ended(Status.FAILED, cannotRun.get());
        }
        long began = System.nanoTime();
        UserProgram.Exit exit =
                launch.run().apply(lookingForLogin(begun.database(), name, before, launch.application(), rehearses));
        EachResult timed = begun.timedFrom(began);
        EachSessions after = sessionsAfterRun(name);
        Seen seen = after.since(before, launch.application());
        if (seen == Seen.NOT_REPORTED) {
            seen = rehearses ? ifWoken(name, fields) : unchecked();
        }
        // No customer logs in to the branch of a rehearsal.
        boolean isCertain = seen.hasLoggedIn() && (rehearses || after.hasLoginOf(launch.application(), before));
        if (seen.hasLoggedIn()) {
            noteLogin(begun.database(), rehearses, isCertain);
        }
        if (isCertain || seen == Seen.NO_LOGIN) {
            timed = timed.with(LOGGED_IN, isCertain);
        }
        return switch (exit.end()) {
            case INTERRUPTED -> timed.ended(Status.UNKNOWN, exit.error());
            case SUCCEEDED -> afterSuccess(timed, exit, seen, connections(rehearses));
            case FAILED, NOT_CONNECTED -> afterFailure(timed, exit, seen, name, fields, connections(rehearses));
        };
    }

    /** The other runs need not wait for the end of a long first one. */
    private Runnable lookingForLogin(
            Selected database, DatabaseName name, EachSessions before, String application, boolean rehearses) {
        AtomicLong lastLook = new AtomicLong(System.nanoTime());
        return () -> {
            if (mayStartBeside(Set.of(database), rehearses)
                    || System.nanoTime() - lastLook.get() < LOGIN_POLL.toNanos()) {
                return;
            }
            try {
                EachSessions now = access.sessions(name);
                if (now.since(before, application).hasLoggedIn()) {
                    noteLogin(database, rehearses, rehearses || now.hasLoginOf(application, before));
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

    private EachResult afterSuccess(EachResult result, UserProgram.Exit exit, Seen seen, EachConnections connections) {
        if (seen == Seen.LOST || seen == Seen.GATEWAY_GONE) {
            return result.ended(Status.UNKNOWN, loss(seen));
        }
        boolean skips = seen == Seen.NO_LOGIN && mustConnect;
        if (skips && !connections.allowsSkipping()) {
            return result.ended(Status.FAILED, "the program has not connected to its database")
                    .with(NEVER_CONNECTED, true);
        }
        // A customer can log in to a database that the script skips.
        boolean mayBeCustomer = !result.details().isTrue(LOGGED_IN) && connections.allowsSkipping();
        boolean lacksInput = program.needsInput() && input.isEmpty();
        if (mustConnect && (lacksInput || (seen == Seen.ONLY_LOGIN && !mayBeCustomer))) {
            String advice = input.wasGivenUp()
                    ? ", and standard input has had no data in time: write the input to a file first"
                    : lacksInput ? ": give psql -c, -f or an input" : "";
            return result.ended(Status.FAILED, "the program has run no statement" + advice);
        }
        EachResult succeeded = result.ended(Status.SUCCEEDED, "");
        List<Json> notes = new ArrayList<>();
        if (skips) {
            notes.add(Json.of("The program has not logged in to this database."));
        }
        if (seen == Seen.NOT_REPORTED && input.wasGivenUp()) {
            notes.add(Json.of("Standard input has had no data in time, so the program got an empty one."));
        }
        if (!exit.error().isEmpty()) {
            notes.add(Json.of("The exit code was 0, but the output has: " + exit.error()));
        }
        return notes.isEmpty() ? succeeded : succeeded.with("notes", Json.list(notes));
    }

    private EachResult afterFailure(
            EachResult result,
            UserProgram.Exit exit,
            Seen seen,
            DatabaseName name,
            Json fields,
            EachConnections connections) {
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
        if (seen != Seen.NO_LOGIN || !mustConnect) {
            return result.ended(Status.FAILED, exit.error());
        }
        boolean admitsAll = fields.items("allowed_addresses").isEmpty();
        return result.ended(Status.FAILED, exit.error() + " (it has not logged in)")
                .with(NO_LOGIN, admitsAll && connections.isEmpty());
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
