package io.spg99.client.each;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.database.DatabasePattern.Skip;
import io.spg99.client.each.EachResult.Status;
import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Progress;
import io.spg99.client.io.ShellCaller;
import io.spg99.client.io.StatusLine;
import io.spg99.client.postgres.AtExit;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.settings.Plural;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Takes a task of {@code spg99 each} through its stages: the rehearsal, the canaries, the rest, and the same for the
 * databases that were created meanwhile. It undoes nothing, because a restore would lose customers' later commits.
 */
final class EachRollout {

    /** A platform on which customers sign up all the time would otherwise keep the command running. */
    private static final int MAX_LISTINGS = 10;

    /** Ctrl-C waits this long for the programs to end and for the branches to be deleted. */
    private static final Duration EXIT_LIMIT = Duration.ofSeconds(30);

    /** The field that marks a database which the pattern leaves out. */
    private static final String REASON = "reason";

    private final Call call;
    private final Progress progress;
    private final EachAccess access;
    private final EachLauncher launcher;
    private final ProgramInput input;
    private final EachHistory history;
    private final EachTask task;
    private final Optional<UserProgram> check;
    private final EachFilter filter;
    private final EachSelection selection;
    private final int parallel;

    /** The latest result of each selected database, by ID. */
    private final Map<String, EachResult> results = Collections.synchronizedMap(new LinkedHashMap<>());

    private final Map<String, EachResult> rehearsals = new HashMap<>();

    /** The IDs of the databases whose rehearsals are checked in their place, because no canary follows. */
    private Set<String> checkedBranches = Set.of();

    private int canariesLeft;
    private int failuresLeft;

    private EachRollout(Call call) {
        this.call = call;
        this.progress = StatusLine.progress(call.caller());
        this.access = new EachAccess(call, progress);
        this.launcher = new EachLauncher(call, progress, access);
        this.input = new ProgramInput(
                standardInput(call.caller()), EachLauncher.temporaryDirectory(call.caller()), ProgramInput.PATIENCE);
        this.filter = new EachFilter(call);
        this.selection = new EachSelection(call, filter);
        this.history = new EachHistory(call, access);
        this.task = call.has("--upgrade-to")
                ? new EachUpgrade(call, access)
                : new EachProgram(
                        call,
                        progress,
                        access,
                        launcher,
                        input,
                        history,
                        database -> access.patiently(() -> selection.isTemplate(database)));
        this.check = call.value("--check").map(command -> launcher.find(List.of("/bin/sh", "-c", command)));
        this.parallel = EachOptions.parallel(call);
        this.canariesLeft = EachOptions.number(call, "--canary", 0, 0);
        this.failuresLeft = EachOptions.number(call, "--max-failures", 1, 1);
    }

    /** A terminal is no input for programs. If the caller has closed the input, a file of Java has taken its place. */
    private static InputStream standardInput(ShellCaller caller) {
        try {
            Path file = Files.readSymbolicLink(Path.of("/proc/self/fd/0"));
            boolean none = file.toString().matches("/dev/(pts/|tty|console).*|.*/lib/modules");
            return none && caller.in().equals(System.in) ? InputStream.nullInputStream() : caller.in();
        } catch (IOException e) {
            return caller.terminal().isPresent() ? InputStream.nullInputStream() : caller.in();
        }
    }

    static void run(Call call) throws IOException {
        EachRollout rollout = new EachRollout(call);
        try (EachState state = EachState.open(call, rollout.task.identity())) {
            rollout.run(state);
        }
    }

    private void run(EachState state) throws IOException {
        List<Selected> selected = selection.select();
        selection.remindOfTemplates(selected);
        List<Selected> pending = admit(selected, state);
        Optional<EachBranches> branches = EachOptions.rehearses(call)
                ? Optional.of(new EachBranches(call, access, this::checkBranch))
                : Optional.empty();
        if (call.has("--dry-run")) {
            EachReport.printPlan(call, List.copyOf(results.values()), pending);
            return;
        }
        EachReport.sayWhatWasNotRepeated(call, List.copyOf(results.values()), pending.isEmpty());
        if (call.has("--rehearse-only")) {
            checkedBranches =
                    pending.stream().limit(canariesLeft).map(Selected::id).collect(Collectors.toSet());
        }
        if (!pending.isEmpty()) {
            String databases = Plural.of(pending.size(), "database") + " on " + call.serverUrl();
            call.confirm(task.question(call.has("--rehearse-only") ? "branches of " + databases : databases));
        }
        CompletableFuture<Boolean> reported = new CompletableFuture<>();
        AtExit onSignal = new AtExit(() -> {
            call.interrupt();
            reported.completeOnTimeout(false, EXIT_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        });
        try (onSignal) {
            try (launcher;
                    input) {
                report(runAll(pending, branches, state));
            } finally {
                reported.complete(true);
            }
        }
    }

    /** Adds databases to the results, and returns those that need a run or a check. */
    private List<Selected> admit(List<Selected> databases, EachState state) {
        List<Selected> pending = new ArrayList<>();
        for (Selected database : databases) {
            EachResult before =
                    known(database, state).orElseGet(() -> task.reconcile(EachResult.of(database, Status.NOT_RUN)));
            // A database that was left out may have lost its expiry since.
            results.computeIfPresent(
                    database.id(), (id, known) -> known.details().has(REASON) ? null : known);
            if (results.putIfAbsent(database.id(), before) == null
                    && before.status() != Status.SUCCEEDED
                    && (before.status() != Status.UNKNOWN || call.has("--retry"))) {
                pending.add(database);
            }
        }
        selection
                .skipped()
                .forEach((database, reason) -> results.putIfAbsent(database.id(), leftOut(database, reason)));
        return pending;
    }

    /** An undecided database was created after the first listing, so the command can only fail for it. */
    private EachResult leftOut(Selected database, Skip reason) {
        return (reason.isUndecided(call)
                        ? EachResult.failed(database, reason.refusal())
                        : EachResult.of(database, Status.SKIPPED))
                .with(REASON, reason.words);
    }

    /** Returns what this command or the state file knows of a database, or else what it has got from its parent. */
    private Optional<EachResult> known(Selected database, EachState state) {
        return Optional.ofNullable(results.get(database.id()))
                .filter(result -> !result.details().has(REASON))
                .or(() -> state.earlier(database).map(line -> task.reconcile(line.with(EachReport.EARLIER, true))))
                .or(() -> call.program().isEmpty() ? Optional.empty() : inherited(database, state));
    }

    /** The state file gets a success too, because a later restore of the parent changes nothing in the branch. */
    private Optional<EachResult> inherited(Selected branch, EachState state) {
        Optional<EachResult> result = access.patiently(() -> selection.listing().parentOf(branch))
                .map(parent -> known(parent, state))
                .orElseGet(() -> ofDeletedParent(branch, state))
                .flatMap(parent -> EachInheritance.of(branch, parent, history));
        result.filter(found -> found.isApplied() && !call.has("--dry-run")).ifPresent(state::record);
        return result;
    }

    /** Nothing tells whether a purged parent was restored between its run and the branch's creation. */
    private Optional<EachResult> ofDeletedParent(Selected branch, EachState state) {
        return state.earlier(Selected.of(Json.object().with("id", branch.parentId())))
                .map(run -> {
                    boolean isIntact = access.patiently(
                                    () -> selection.listing().deletedParentOf(branch))
                            .filter(parent -> history.isIntact(new EachResult(parent, run.status(), run.details())))
                            .isPresent();
                    return run.isApplied() && !isIntact ? run.ended(Status.UNKNOWN, "") : run;
                });
    }

    /** Returns why the command has ended early, unless the results of the originals say that. */
    private Optional<Failure> runAll(List<Selected> first, Optional<EachBranches> branches, EachState state) {
        List<Selected> pending = first;
        try {
            for (int listing = 1; !pending.isEmpty(); listing++) {
                if (branches.isPresent()) {
                    rehearse(
                            pending.stream().filter(one -> !needsOnlyCheck(one)).toList(), branches.get());
                }
                if (call.has("--rehearse-only") || !change(pending, state)) {
                    break;
                }
                pending = admit(access.patiently(selection::selectAgain), state);
                if (listing == MAX_LISTINGS) {
                    break;
                }
                if (!pending.isEmpty()) {
                    String how = filter.labels().isEmpty() ? "Created" : "Created or labelled";
                    progress.say("%s meanwhile: %s.".formatted(how, Plural.of(pending.size(), "database")));
                }
            }
            return Optional.empty();
        } catch (Failure e) {
            return Optional.of(e);
        } catch (TransferFailure e) {
            return Optional.of(Failure.failed(String.valueOf(e.getMessage())));
        }
    }

    private EachResult resultOf(Selected database) {
        return Objects.requireNonNull(results.get(database.id()));
    }

    private boolean needsOnlyCheck(Selected database) {
        return resultOf(database).status() == Status.UNCHECKED && !call.has("--retry");
    }

    /** @throws Failure unless every rehearsal has succeeded */
    private void rehearse(List<Selected> databases, EachBranches branches) {
        if (databases.isEmpty()) {
            return;
        }
        EachStage stage = new EachStage(call, progress, "Rehearsing", databases.size(), Integer.MAX_VALUE);
        try (stage) {
            stage.run(
                    databases,
                    parallel,
                    running -> task.mayStartBeside(running, true),
                    database -> rehearse(database, branches));
        } finally {
            stage.results().forEach(result -> rehearsals.put(result.database().id(), result));
            EachReport.printRehearsals(call, rehearsalsOf(databases));
            branches.sayIfSomeWereNotKept();
        }
        List<EachResult> all = rehearsalsOf(databases);
        stage.requireConnections();
        if (!all.stream().allMatch(EachResult::isDone)) {
            long failed = all.stream().filter(EachResult::hasFailed).count();
            throw EachResult.failure(
                    all,
                    "the rehearsal has failed for %d of %s, so none of them was changed"
                            .formatted(failed, Plural.of(all.size(), "database")));
        }
    }

    private List<EachResult> rehearsalsOf(List<Selected> databases) {
        return databases.stream()
                .map(database -> rehearsals.getOrDefault(database.id(), EachResult.of(database, Status.NOT_RUN)))
                .toList();
    }

    private EachResult rehearse(Selected database, EachBranches branches) {
        return access.ifExists(database, (name, fields) -> task.rehearse(database, name, fields, branches));
    }

    private EachResult checkBranch(DatabaseName original, DatabaseName branch, EachResult succeeded) {
        if (check.isEmpty() || !checkedBranches.contains(succeeded.database().id())) {
            return succeeded;
        }
        EachResult checked = check(check.get(), original, branch, succeeded);
        return checked.isDone()
                ? checked
                : checked.ended(
                        Status.FAILED,
                        "its check has failed: " + checked.details().text("error"));
    }

    /** Runs the canaries and then the rest, and returns whether further databases may follow. */
    private boolean change(List<Selected> databases, EachState state) {
        // A canary whose check has not passed stays a canary.
        List<Selected> ordered = databases.stream()
                .sorted(Comparator.comparing(database -> resultOf(database).status() != Status.UNCHECKED))
                .toList();
        int unchecked = (int) databases.stream()
                .filter(database -> resultOf(database).status() == Status.UNCHECKED)
                .count();
        int canaries = Math.min(ordered.size(), Math.max(canariesLeft, unchecked));
        canariesLeft = Math.max(0, canariesLeft - canaries);
        if (canaries > 0) {
            try (EachStage stage = new EachStage(call, progress, "Running the canaries", canaries, 1)) {
                if (!change(stage, ordered.subList(0, canaries), true, state)) {
                    return false;
                }
            }
        }
        List<Selected> rest = ordered.subList(canaries, ordered.size());
        if (rest.isEmpty()) {
            return true;
        }
        try (EachStage stage = new EachStage(call, progress, "Running on the databases", rest.size(), failuresLeft)) {
            boolean goesOn = change(stage, rest, false, state);
            failuresLeft = stage.failuresLeft();
            return goesOn;
        }
    }

    private boolean change(EachStage stage, List<Selected> databases, boolean canaries, EachState state) {
        try {
            stage.run(
                    databases,
                    canaries ? 1 : parallel,
                    running -> task.mayStartBeside(running, false),
                    database -> access.ifExists(
                            database,
                            (name, fields) -> access.waking(
                                    name, fields, () -> change(database, name, fields, canaries, state))));
        } finally {
            stage.results().stream()
                    .filter(result -> result.status() != Status.NOT_RUN)
                    .forEach(result -> results.put(result.database().id(), result));
        }
        stage.requireConnections();
        return stage.goesOn();
    }

    private EachResult change(Selected database, DatabaseName name, Json fields, boolean isCanary, EachState state) {
        EachResult result;
        if (needsOnlyCheck(database)) {
            result = resultOf(database).with(EachReport.EARLIER, false).ended(Status.SUCCEEDED, "");
        } else {
            result = task.run(database, name, fields, begun -> begin(begun, state));
        }
        if (result.status() == Status.SUCCEEDED && isCanary && check.isPresent()) {
            result = check(check.get(), name, name, record(result.ended(Status.UNCHECKED, ""), state));
        }
        // A failure before the run has changed nothing, so what the file says of an earlier run still holds.
        boolean hasRun = result.status() != Status.FAILED || result.details().has("started_at");
        return hasRun ? record(result, state) : result;
    }

    private void begin(EachResult begun, EachState state) {
        if (call.isInterrupted()) {
            throw Failure.failed("interrupted");
        }
        record(begun.ended(Status.UNKNOWN, "the command has ended during the run"), state);
    }

    private EachResult record(EachResult result, EachState state) {
        state.record(result);
        results.put(result.database().id(), result);
        return result;
    }

    private EachResult check(UserProgram command, DatabaseName original, DatabaseName target, EachResult unchecked) {
        try {
            EachLauncher.Launch launch = launcher.prepare(command, ProgramInput.none(), original, target);
            UserProgram.Exit exit = launch.run().apply(() -> {});
            return exit.end() == UserProgram.End.SUCCEEDED
                    ? unchecked.ended(Status.SUCCEEDED, "")
                    : unchecked.with("log", launch.log().toString()).ended(Status.UNCHECKED, exit.error());
        } catch (Failure e) {
            return unchecked.ended(Status.UNCHECKED, String.valueOf(e.getMessage()));
        }
    }

    /** @throws Failure unless every database has succeeded */
    private void report(Optional<Failure> problem) {
        List<EachResult> all = List.copyOf(results.values());
        EachReport.print(call, all, rehearsals);
        launcher.logs().ifPresent(logs -> call.say("The output of each run is in %s.".formatted(logs)));
        String next = call.has("--state")
                ? "the same command continues"
                : "without --state, the same command runs on all of them again";
        if (call.isInterrupted()) {
            // The exiting program never gets to print a failure.
            boolean needsRetry = call.has("--state")
                    && !call.has("--retry")
                    && all.stream().anyMatch(result -> result.status() == Status.UNKNOWN);
            call.say("spg99: interrupted; " + next
                    + (needsRetry ? ", but repeats a run with an unknown outcome only with --retry" : ""));
            return;
        }
        if (problem.isPresent()) {
            throw problem.get();
        }
        long open = all.stream()
                .filter(result -> !result.isDone())
                .filter(result -> !call.has("--rehearse-only")
                        || !rehearsals.containsKey(result.database().id()))
                .count();
        if (open > 0) {
            boolean onlyUnknown = call.has("--state")
                    && all.stream().allMatch(result -> result.isDone() || result.status() == Status.UNKNOWN);
            String advice = onlyUnknown ? "--retry runs them again" : next;
            long meant = all.stream()
                    .filter(result -> result.status() != Status.SKIPPED)
                    .count();
            throw EachResult.failure(
                    all, "%d of %s did not succeed; %s".formatted(open, Plural.of(meant, "database"), advice));
        }
        Optional<EachResult> template = all.stream()
                .filter(EachResult::isApplied)
                .filter(result -> result.details().has(EachReport.POINT_NOTE))
                .findFirst();
        if (template.isPresent()) {
            throw Failure.failed("%s is migrated, but still has its restore point. %s"
                    .formatted(
                            template.get().database().name(),
                            template.get().details().text(EachReport.POINT_NOTE)));
        }
        if (!call.has("--rehearse-only")) {
            filter.sayNextTime(all.stream().anyMatch(result -> result.details().isTrue(EachReport.EARLIER)));
        }
    }
}
