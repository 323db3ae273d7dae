package io.spg99.catalog.database;

import io.spg99.lifecycle.database.Databases;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * At the start of each minute, tells the databases whose scheduled jobs are due. A database stays due until its writer
 * has reported a later time, so the next round repeats whatever has failed, and several control nodes do no harm.
 */
public final class JobWaker {

    private static final Logger LOG = LoggerFactory.getLogger(JobWaker.class);

    private static final int PORTION = 100;

    /** Each request may make an actor read its journal, which the wakes of clients need too. */
    private static final int REQUESTS_AT_ONCE = 4;

    /** A round that fails before it has listed anything is repeated this soon. */
    private static final Duration AFTER_FAILURE = Duration.ofSeconds(5);

    private final JobRows rows;
    private final Databases databases;
    private final ActorSystem<?> system;
    private final Clock clock;
    private final BlockedJobsMetric blocked = new BlockedJobsMetric();

    public JobWaker(JobRows rows, Databases databases, ActorSystem<?> system, Clock clock) {
        this.rows = rows;
        this.databases = databases;
        this.system = system;
        this.clock = clock;
    }

    public BlockedJobsMetric metric() {
        return blocked;
    }

    /** Runs a round now, and further ones until the actor system ends. */
    public void keepRunning() {
        Instant next = clock.instant().truncatedTo(ChronoUnit.MINUTES).plus(1, ChronoUnit.MINUTES);
        run().whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.info("cannot list the databases whose jobs are due, will retry: reason={}", failure.getMessage());
            }
            Duration pause =
                    failure == null ? Duration.between(clock.instant(), next).plusMillis(1) : AFTER_FAILURE;
            // A longer pause means that the clock was set back during the round.
            system.scheduler()
                    .scheduleOnce(
                            pause.isNegative() || pause.toMinutes() > 1 ? Duration.ZERO : pause,
                            this::keepRunning,
                            system.executionContext());
        });
    }

    CompletionStage<Done> run() {
        return rows.markSavedInFuture()
                .thenCompose(done -> tellAllDue())
                .thenCompose(done -> rows.countBlocked())
                .thenApply(counts -> {
                    blocked.set(counts);
                    return Done.getInstance();
                });
    }

    private CompletionStage<Done> tellAllDue() {
        return Source.<JobRows.Due, List<JobRows.Due>>unfoldAsync(
                        new JobRows.Due("", Instant.EPOCH),
                        after -> rows.due(after, PORTION)
                                .thenApply(found -> Optional.of(found)
                                        .filter(portion -> !portion.isEmpty())
                                        .map(portion -> Pair.create(portion.getLast(), portion))))
                .mapConcat(portion -> portion)
                .mapAsyncUnordered(REQUESTS_AT_ONCE, this::tell)
                .runWith(Sink.ignore(), system);
    }

    private CompletionStage<Done> tell(JobRows.Due due) {
        return databases.runJobs(due.databaseId(), due.at()).handle((reply, failure) -> {
            if (failure != null) {
                LOG.info(
                        "cannot tell a database that its jobs are due, will retry: database={} reason={}",
                        due.databaseId(),
                        failure.getMessage());
            }
            return Done.getInstance();
        });
    }
}
