package io.spg99.lifecycle.database.timeline;

import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.limit.ContentsReport;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.ScaleState;
import java.time.Instant;
import java.util.Optional;

/**
 * The last change that the writers since the last wake have reported. Only the end of the last one persists it. An actor
 * that is lost before that leaves the time unknown.
 */
public final class ReportedChanges {

    /** A replaced writer whose last report is still to come. It has changed nothing after {@code fencedAt}. */
    private record Awaited(int generation, Instant fencedAt) {}

    private Optional<Instant> reported = Optional.empty();
    private Optional<Awaited> awaited = Optional.empty();

    /** The last generation that has ended with a report of all its changes. */
    private int concluded;

    void onReport(ContentsReport report) {
        report.changedAt().ifPresent(this::add);
    }

    void onEnded(GenerationEvent.Ended ended) {
        boolean complete = ended.contents().isPresent();
        if (complete) {
            concluded = Math.max(concluded, ended.generation());
        }
        if (awaited.filter(writer -> writer.generation() == ended.generation()).isPresent()) {
            awaited.filter(_ -> !complete).map(Awaited::fencedAt).ifPresent(this::add);
            awaited = Optional.empty();
        }
    }

    /** The writer of {@code before} was replaced by a candidate. After a handoff, it ends some seconds later. */
    public void onSwitched(Existing before, Instant at) {
        if (concluded == before.generation()) {
            return;
        }
        if (before.scaleState() == ScaleState.TAKING_OVER) {
            add(at);
        } else {
            awaited.map(Awaited::fencedAt).ifPresent(this::add);
            awaited = Optional.of(new Awaited(before.generation(), at));
        }
    }

    /** Returns the time that users see. It lags while a writer runs. */
    public Optional<Instant> shown(Existing database) {
        return database.changedAt().map(stored -> latest(stored, reported));
    }

    /** Returns the time of the last change after the writer's orderly end, unless that writer has left it in doubt. */
    public Optional<Instant> atEnd(Existing database) {
        return shown(database)
                .filter(_ -> concluded == database.generation())
                .map(known -> latest(known, awaited.map(Awaited::fencedAt)));
    }

    private void add(Instant time) {
        reported = Optional.of(latest(time, reported));
    }

    private static Instant latest(Instant time, Optional<Instant> other) {
        return other.filter(time::isBefore).orElse(time);
    }
}
