package io.spg99.compute.job;

import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.QuietSession;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** One claimed run of a job. Its command runs in a session of the job's role, with that role's defaults. */
public final class JobRun {

    /**
     * @param sqlState present if the run has failed
     * @param message for {@code cron.job_run_details}; it can quote the tenant's data
     */
    public record Outcome(Optional<String> sqlState, String message, Instant at) {

        static Outcome failed(QuietSession.ServerError error, Instant at) {
            return new Outcome(Optional.of(error.sqlState()), error.text(), at);
        }

        static Outcome stopped(Instant at) {
            return new Outcome(Optional.of("57P01"), "the server has stopped during the run", at);
        }
    }

    /** @param label names the job in a sentence, as in {@code job "cleanup"} or {@code job 7} */
    record Claim(long id, long jobId, String label, String role, String command, Instant dueAt, Instant claimedAt) {}

    public record Job(long id, String label) {

        /** The name of a deleted job is gone, so only the ID links its deletion to this sentence. */
        public String failure(String how) {
            return label + " has failed" + how + (label.equals("job " + id) ? "" : " (job " + id + ")");
        }
    }

    private static final Duration SHORT = Duration.ofMinutes(1);

    private final Claim claim;

    /** Present if the job must not run as its role. */
    private final Optional<String> refusal;

    private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

    private volatile int pid;
    private volatile boolean withdrawn;
    private volatile Optional<Thread> thread = Optional.empty();

    JobRun(Claim claim, Optional<String> refusal) {
        this.claim = claim;
        this.refusal = refusal;
    }

    public long id() {
        return claim.id();
    }

    long jobId() {
        return claim.jobId();
    }

    public Job job() {
        return new Job(jobId(), label());
    }

    public String label() {
        return claim.label();
    }

    public Instant dueAt() {
        return claim.dueAt();
    }

    /** From this time on, the run no longer counts against {@link JobTables#MOST_SHORT_RUNS}. */
    Instant longFrom() {
        return claim.claimedAt().plus(SHORT);
    }

    /** Returns 0 until the session is open. */
    public int pid() {
        return pid;
    }

    /** A run that is still logging in does not send its command. Any thread may call this. */
    public void withdraw() {
        withdrawn = true;
    }

    /** Closes the session, which the server notices within a second. The message is that of pg_cron. */
    public void cancel(Instant now) {
        withdraw();
        outcome.complete(new Outcome(Optional.of("57014"), "job canceled", now));
        thread.ifPresent(Thread::interrupt);
    }

    /** Runs the command on a thread of its own, which also calls {@code onEnded}. */
    public void start(Path socket, String database, InstantSource clock, Runnable onEnded) {
        thread = Optional.of(Thread.startVirtualThread(() -> {
            try {
                outcome.complete(run(socket, database, clock));
            } finally {
                outcome.complete(Outcome.stopped(clock.instant()));
                onEnded.run();
            }
        }));
    }

    /** Returns empty while the run goes on. */
    public Optional<Outcome> outcome() {
        return outcome.isDone() ? Optional.of(outcome.resultNow()) : Optional.empty();
    }

    /** Blocks until the run has an outcome. After the limit, it counts as stopped. */
    public void awaitOutcome(Duration limit, Instant now) {
        outcome.completeOnTimeout(Outcome.stopped(now), limit.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    /** Blocks until the command or the server ends. */
    Outcome run(Path socket, String database, InstantSource clock) {
        if (refusal.isPresent()) {
            return new Outcome(Optional.of("42501"), "ERROR:  " + refusal.get(), clock.instant());
        }
        String options = "-c client_connection_check_interval=1000 -c cron.due_at=" + claim.dueAt();
        try (QuietSession session =
                QuietSession.open(socket, database, claim.role(), "pg_cron", options, AgentSession.WORK_LIMIT)) {
            pid = session.pid();
            return withdrawn
                    ? Outcome.stopped(clock.instant())
                    : outcomeOf(session.runUntilInterrupted(claim.command(), 0), clock.instant());
        } catch (QuietSession.Refusal e) {
            return Outcome.failed(e.error(), clock.instant());
        } catch (IOException e) {
            return Outcome.stopped(clock.instant());
        }
    }

    private static Outcome outcomeOf(QuietSession.Result result, Instant at) {
        if (result.error().isPresent()) {
            return Outcome.failed(result.error().get(), at);
        }
        if (result.inTransaction()) {
            return new Outcome(
                    Optional.of("25000"), "the command has left a transaction open, which was rolled back", at);
        }
        String message = result.rowCount()
                .map(rows -> rows + (rows == 1 ? " row" : " rows"))
                .orElse(result.tag());
        return new Outcome(Optional.empty(), message, at);
    }
}
