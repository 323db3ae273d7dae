package io.spg99.lifecycle.database.job;

import io.spg99.base.thread.Delay;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.job.JobObstacle;
import io.spg99.lifecycle.database.DatabaseCatalog;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.message.Outcome;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Keeps the catalog's time of a database's next job, and the reason if no job can start. That time may be early, but never
 * late. It is cut to the minute, so a job that runs every second costs one write a minute.
 */
final class JobTime {

    private static final Delay RETRIES = Delay.growing(Duration.ofSeconds(1), Duration.ofSeconds(10));
    private static final Duration RETRY_LIMIT = Duration.ofHours(1);

    private record Entry(int generation, Optional<Instant> minute, boolean readable) {}

    private record Write(Entry entry, CompletableFuture<Done> done) {}

    private final DatabaseContext actor;

    /** Empty if the catalog may have another time than the last one that was written. */
    private Optional<Write> last = Optional.empty();

    private CompletableFuture<Done> lastWrite = CompletableFuture.completedFuture(Done.getInstance());

    /** The catalog has this obstacle once {@link #obstacleWrite} has succeeded. At first, nothing is known. */
    private Optional<JobObstacle> obstacle = Optional.empty();

    private CompletableFuture<Done> obstacleWrite =
            CompletableFuture.failedFuture(new CancellationException("unknown"));

    JobTime(DatabaseContext actor) {
        this.actor = actor;
    }

    CompletableFuture<Done> save(GenerationEvent.Jobs event) {
        Entry entry = new Entry(
                event.generation(),
                event.report().next().map(time -> time.truncatedTo(ChronoUnit.MINUTES)),
                event.report().problem().isEmpty());
        Write write = last.filter(
                        same -> same.entry().equals(entry) && !same.done().isCompletedExceptionally())
                .orElseGet(() -> new Write(
                        entry,
                        Outcome.attempt(() -> write(entry, event.number())).toCompletableFuture()));
        last = Optional.of(write);
        lastWrite = write.done();
        saveObstacle(JobObstacle.of(event.report()));
        return lastWrite;
    }

    /** The write follows that of the time, which creates the row, and that of the previous obstacle. */
    void saveObstacle(Optional<JobObstacle> found) {
        if (!found.equals(obstacle) || obstacleWrite.isCompletedExceptionally()) {
            DatabaseCatalog catalog = actor.services().catalog();
            String id = actor.id();
            obstacle = found;
            obstacleWrite = CompletableFuture.allOf(lastWrite, obstacleWrite)
                    .handle((any, failure) -> Done.getInstance())
                    .thenCompose(before -> catalog.jobObstacle(id, found));
        }
    }

    private CompletionStage<Done> write(Entry entry, long report) {
        DatabaseCatalog catalog = actor.services().catalog();
        return entry.readable()
                ? catalog.nextJob(actor.id(), entry.generation(), report, entry.minute())
                : catalog.jobsUnreadable(actor.id(), entry.generation(), report);
    }

    /** Forgets the last write, because another part has marked the jobs as due in the catalog. */
    void forget() {
        last = Optional.empty();
    }

    /**
     * A writer that is lost or killed may have committed a change that it has not reported. The catalog then counts the
     * jobs as due, if the database has any.
     *
     * @param complete whether the writer has ended in order, and has reported the end of all runs
     */
    void onWriterEnded(int generation, boolean complete) {
        CompletableFuture<Done> saved =
                complete ? lastWrite : CompletableFuture.failedFuture(new CancellationException("not reported"));
        Instant limit = actor.now().plus(RETRY_LIMIT);
        saved.exceptionallyCompose(failure -> RETRIES.retry(
                () -> actor.services().catalog().jobsInDoubt(actor.id(), generation),
                again -> actor.now().isBefore(limit)));
        lastWrite = CompletableFuture.completedFuture(Done.getInstance());
        forget();
    }
}
