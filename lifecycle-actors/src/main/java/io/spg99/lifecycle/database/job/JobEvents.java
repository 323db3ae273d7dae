package io.spg99.lifecycle.database.job;

import io.spg99.compute.job.JobObstacle;
import io.spg99.compute.job.JobReport;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.view.StateChange;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Puts the failures of a database's jobs, and the end of each, into the event feed. The same event is published once a
 * minute at most.
 */
final class JobEvents {

    /** The number is limited because all databases share the feed. */
    private static final int MOST_IN_A_MINUTE = 20;

    private final DatabaseContext actor;

    private Instant minute = Instant.MIN;
    private final Set<String> published = new HashSet<>();

    /** Why no job can start. It is published only when it changes. */
    private Optional<String> obstacle = Optional.empty();

    JobEvents(DatabaseContext actor) {
        this.actor = actor;
    }

    void onReport(DatabaseSpec spec, JobReport report) {
        // The Console finds the job's label at the beginning of these sentences.
        report.recovered().forEach(job -> publish(spec, "failed", "succeeded", job + " has succeeded again"));
        report.failures().forEach(failure -> publish(spec, "running", "failed", failure));
        report.deleted().forEach(id -> publish(spec, "failed", "removed", "job " + id + " has been deleted"));
        String detail = report.problem().map(problem -> " (" + problem + ")").orElse("");
        JobObstacle.of(report)
                .ifPresentOrElse(found -> onObstacle(spec, found.sentence() + detail), () -> onNoObstacle(spec));
    }

    private void onNoObstacle(DatabaseSpec spec) {
        if (obstacle.isPresent()) {
            obstacle = Optional.empty();
            publish(spec, "postponed", "due", "jobs can start again");
        }
    }

    void onObstacle(DatabaseSpec spec, String reason) {
        if (!obstacle.equals(Optional.of(reason))) {
            obstacle = Optional.of(reason);
            publish(spec, "due", "postponed", "no job can start, because " + reason);
        }
    }

    private void publish(DatabaseSpec spec, String from, String to, String reason) {
        Instant now = actor.now();
        if (!now.truncatedTo(ChronoUnit.MINUTES).equals(minute)) {
            minute = now.truncatedTo(ChronoUnit.MINUTES);
            published.clear();
        }
        if (published.size() < MOST_IN_A_MINUTE && published.add(reason)) {
            StateChange change = new StateChange(
                    now, "job", spec.databaseId(), spec.tenant(), spec.name(), from, to, reason, Optional.empty());
            Outcome.attempt(() -> actor.services().catalog().announce(change));
        }
    }
}
