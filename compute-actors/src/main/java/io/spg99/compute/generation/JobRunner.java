package io.spg99.compute.generation;

import io.spg99.compute.generation.InternalCommand.Timer;
import io.spg99.compute.job.JobObstacle;
import io.spg99.compute.job.JobReport;
import io.spg99.compute.job.JobRun;
import io.spg99.compute.job.JobRun.Outcome;
import io.spg99.compute.job.JobSignals;
import io.spg99.compute.job.JobTables;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.storage.agent.QuietSession;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Runs a writer's scheduled jobs. It polls the tables of pg_cron when a session has changed jobs, when a run has ended,
 * and when its owner asks, and reports each poll. Only the owner's request claims runs, because only the owner knows
 * whether a stop or a handoff is near. A server without jobs is never polled.
 */
final class JobRunner {

    /** A run that lasts longer gets its process ID recorded. A report that sessions wait for is repeated so often. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private static final Duration AFTER_FAILURE = Duration.ofSeconds(10);

    /** The extension's owner can turn the timeouts of the session off. */
    private static final Duration POLL_LIMIT = Duration.ofSeconds(30);

    /** The stop has ended the runs' sessions, so their threads need only a moment. */
    private static final Duration LAST_OUTCOME_LIMIT = Duration.ofMillis(200);

    private static final int MOST_UNANSWERED = 16;

    private final GenerationContext context;
    private final GenerationServer server;

    /** The runs whose outcome is not in the tables yet. */
    private final List<JobRun> runs = new ArrayList<>();

    /** The runs whose job the last poll has not found. */
    private List<JobRun> unscheduled = List.of();

    /** The runs that have changed jobs themselves. A job that unschedules itself is not cancelled. */
    private final Set<JobRun> changingJobs = new HashSet<>();

    /** The files of the waiting sessions, by the number of the report that has their changes. */
    private final NavigableMap<Long, List<Path>> unanswered = new TreeMap<>();

    private Optional<GenerationCommand.RunJobs> order = Optional.empty();
    private boolean wanted;

    /** The number of the last order that a poll has taken. */
    private long answered;

    private long reports;

    /** The request of the current or last poll. */
    private JobTables.Request polling = request(List.of(), Optional.empty(), Instant.EPOCH);

    JobRunner(GenerationContext context, GenerationServer server) {
        this.context = context;
        this.server = server;
    }

    void onOrder(GenerationCommand.RunJobs next) {
        order = Optional.of(next);
        poll();
    }

    /** Polls now, or after the current poll. */
    void poll() {
        wanted = true;
        pollIfIdle();
    }

    boolean isBusy() {
        return !runs.isEmpty() || context.steps().isRunning(GenerationStep.POLL_JOBS);
    }

    private void pollIfIdle() {
        if (!wanted || !context.canStart(GenerationStep.POLL_JOBS)) {
            return;
        }
        wanted = false;
        JobTables.Request request = request(runs, order.map(GenerationCommand.RunJobs::since), context.now());
        polling = request;
        answered = order.map(GenerationCommand.RunJobs::number).orElse(answered);
        order = Optional.empty();
        JobTables tables = tables();
        Path pgdata = pgdata();
        context.timers().startSingleTimer(Timer.JOB_POLL_LIMIT, POLL_LIMIT);
        context.steps().start(GenerationStep.POLL_JOBS, () -> {
            // The files are listed first, so the poll sees everything that their sessions have committed.
            List<Path> files = JobSignals.waiting(pgdata);
            try {
                return new GenerationStepResult.JobsPolled(files, Optional.of(tables.poll(request)), Optional.empty());
            } catch (IOException e) {
                return new GenerationStepResult.JobsPolled(files, Optional.empty(), Optional.of(describe(e)));
            }
        });
    }

    /** Returns only the SQLSTATE, because the exception's message can name the machine's files. */
    private static String describe(IOException failure) {
        return failure instanceof QuietSession.Refusal refusal
                ? JobObstacle.SQLSTATE + refusal.error().sqlState()
                : "no usable answer";
    }

    private static JobTables.Request request(List<JobRun> runs, Optional<Instant> claimSince, Instant now) {
        List<JobRun> running = new ArrayList<>();
        Map<JobRun, Outcome> ended = new HashMap<>();
        runs.forEach(run -> run.outcome().ifPresentOrElse(outcome -> ended.put(run, outcome), () -> running.add(run)));
        return new JobTables.Request(now, running, ended, claimSince);
    }

    void onPolled(GenerationStepResult.JobsPolled polled) {
        context.timers().cancel(Timer.JOB_POLL_LIMIT);
        if (!context.isServing()) {
            return;
        }
        if (polled.state().isEmpty()) {
            server.resumeBackends();
        }
        runs.stream()
                .filter(run -> JobSignals.hasSession(polled.files(), run.pid()))
                .forEach(changingJobs::add);
        JobReport report;
        if (polled.state().isPresent()) {
            JobTables.State state = polled.state().get();
            runs.removeIf(run ->
                    polling.ended().containsKey(run) && !state.unrecorded().contains(run));
            changingJobs.retainAll(runs);
            if (!state.unrecorded().isEmpty()) {
                context.timers().startSingleTimer(Timer.RECORD_JOB_PROCESSES, AFTER_FAILURE);
            }
            cancelUnscheduled(state.unscheduled());
            state.claimed().forEach(this::start);
            List<JobRun> running = runs.stream()
                    .filter(run -> !state.unrecorded().contains(run))
                    .toList();
            report = report(state, polling, running, context.now());
        } else {
            report = failure(polled.problem().orElseThrow());
        }
        reports++;
        if (!polled.files().isEmpty()) {
            unanswered.put(reports, polled.files());
            if (unanswered.size() > MOST_UNANSWERED) {
                unanswered.pollFirstEntry();
            }
            context.timers().startSingleTimer(Timer.REPEAT_JOB_REPORT, PAUSE.multipliedBy(unanswered.size()));
        }
        context.owner()
                .tell(new GenerationEvent.Jobs(
                        context.spec().generation(),
                        reports,
                        answered,
                        !polled.files().isEmpty(),
                        report));
        pollIfIdle();
    }

    void onPollFailed() {
        onPolled(new GenerationStepResult.JobsPolled(List.of(), Optional.empty(), Optional.of("no answer")));
    }

    /** A session writes its file just after its commit, so only a second poll can tell who has removed the job. */
    private void cancelUnscheduled(List<JobRun> found) {
        for (JobRun run : found) {
            if (changingJobs.contains(run)) {
                continue;
            }
            if (unscheduled.contains(run)) {
                run.cancel(context.now());
            } else {
                context.timers().startSingleTimer(Timer.RECORD_JOB_PROCESSES, PAUSE);
            }
        }
        unscheduled = found;
    }

    private void start(JobRun run) {
        run.start(
                server.address().socket().orElseThrow(),
                context.spec().databaseName(),
                context.node().clock(),
                () -> context.self().tell(InternalCommand.JobsChanged.INSTANCE));
        runs.add(run);
        context.timers().startSingleTimer(Timer.RECORD_JOB_PROCESSES, PAUSE);
    }

    void recordProcesses() {
        if (!runs.isEmpty()) {
            poll();
        }
    }

    private static JobReport report(
            JobTables.State state, JobTables.Request request, List<JobRun> running, Instant now) {
        Map<JobRun, Outcome> recorded = new HashMap<>(request.ended());
        state.unrecorded().forEach(recorded::remove);
        // A job that is due and was not claimed would otherwise make the owner ask again at once.
        boolean stuck = request.claimSince().isPresent() && state.claimed().isEmpty();
        List<String> failures = new ArrayList<>();
        recorded.forEach((run, outcome) ->
                outcome.sqlState().ifPresent(code -> failures.add(run.job().failure(" with SQLSTATE " + code))));
        int succeeded = recorded.size() - failures.size();
        state.lost().forEach(job -> failures.add(job.failure(", because its server has ended during the run")));
        return new JobReport(
                state.next(),
                state.nextFree()
                        .flatMap(time -> JobTables.roomFrom(running, now).map(room -> room.isAfter(time) ? room : time))
                        .map(time -> stuck && !time.isAfter(request.now()) ? PAUSE : Duration.between(now, time)),
                running.stream().map(JobRun::label).toList(),
                state.interval(),
                state.claimed().stream()
                        .map(run -> Duration.between(run.dueAt(), now))
                        .toList(),
                succeeded,
                failures,
                Optional.empty(),
                state.recovered().stream().map(JobRun::label).toList(),
                state.deleted());
    }

    /** Nothing is known about the next time, so a job counts as due. */
    private JobReport failure(String problem) {
        List<String> running = runs.stream()
                .filter(run -> run.outcome().isEmpty())
                .map(JobRun::label)
                .toList();
        return new JobReport(
                Optional.of(context.now()),
                Optional.of(AFTER_FAILURE),
                running,
                Optional.empty(),
                List.of(),
                0,
                List.of(),
                Optional.of(problem),
                List.of(),
                List.of());
    }

    /** If the catalog has not saved the report, the timer repeats it. */
    void onSaved(GenerationCommand.JobsSaved saved) {
        NavigableMap<Long, List<Path>> settled = unanswered.headMap(saved.report(), true);
        if (settled.isEmpty() || !context.isServing()) {
            return;
        }
        List<Path> files = settled.lastEntry().getValue();
        settled.clear();
        if (unanswered.isEmpty() && files.size() < JobSignals.MOST_FILES) {
            context.timers().cancel(Timer.REPEAT_JOB_REPORT);
        }
        BlockingStep.start(context.node().blocking(), () -> {
            JobSignals.release(files, saved.jobsAreOn());
            return files;
        });
    }

    /** Returns the last poll, for a stop that has ended all sessions. It records the runs that the stop has cut. */
    GenerationSteps.Work lastPoll() {
        List<JobRun> open = List.copyOf(runs);
        open.forEach(JobRun::withdraw);
        boolean busy = isBusy();
        JobTables tables = tables();
        Path pgdata = pgdata();
        long number = reports + 1;
        long lastOrder = order.map(GenerationCommand.RunJobs::number).orElse(answered);
        return () -> {
            if (busy || !JobSignals.waiting(pgdata).isEmpty()) {
                open.forEach(run -> run.awaitOutcome(LAST_OUTCOME_LIMIT, context.now()));
                JobTables.Request request = request(open, Optional.empty(), context.now());
                JobReport report = report(tables.poll(request), request, List.of(), context.now());
                context.owner()
                        .tell(new GenerationEvent.Jobs(context.spec().generation(), number, lastOrder, false, report));
            }
        };
    }

    private JobTables tables() {
        GenerationSpec spec = context.spec();
        return new JobTables(server.address().socket().orElseThrow(), spec.databaseName(), spec.roleName());
    }

    private Path pgdata() {
        return context.node().files().run().pgdata(context.spec());
    }
}
