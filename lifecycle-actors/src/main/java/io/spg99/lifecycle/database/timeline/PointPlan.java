package io.spg99.lifecycle.database.timeline;

import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.DeletionTime;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.StoredArchive;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.DuePoint;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.lifecycle.view.RestorePointView;
import io.spg99.settings.PointSchedule;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Says which scheduled restore point a database needs next, and when each one is deleted. It is computed from the
 * persistent state, so the catalog can tell when a sleeping database's actor must run.
 */
public record PointPlan(Existing database) {

    private static final Duration SHORTEST_SPREAD = Duration.ofHours(1);
    private static final Duration LONGEST_SPREAD = Duration.ofHours(20);

    /** A point that keeps failing holds the history for this long beyond the retention. */
    private static final Duration LONGEST_HOLD = Duration.ofDays(7);

    /** Commit times come from the writer's clock, which may be behind the actor's. */
    private static final Duration CLOCK_SKEW = Duration.ofMinutes(1);

    /**
     * A point that is to be made.
     *
     * @param first the first end of a period for which it will stand
     */
    public record Wanted(Instant first, LocatedMoment source) {

        public Instant moment() {
            return source.at().orElseThrow();
        }
    }

    private PointSchedule schedule() {
        return database.pointSchedule();
    }

    private Duration retention() {
        return database.spec().tunables().retention().history();
    }

    /** Each database has its own time of day, at which the last midnight is still in its history. */
    private Duration delay() {
        long seconds = Math.clamp(retention().toSeconds(), SHORTEST_SPREAD.toSeconds(), LONGEST_SPREAD.toSeconds());
        UUID hash = UUID.nameUUIDFromBytes(database.spec().databaseId().getBytes(StandardCharsets.UTF_8));
        return Duration.ofSeconds(Math.floorMod(hash.getLeastSignificantBits(), seconds));
    }

    /** Returns when the next point is made. A deleted database's schedule waits, as its history does. */
    public Optional<Instant> dueAt() {
        return database.duePoint()
                .filter(due -> !database.isHidden())
                .map(due -> due.periodEnd().plus(delay()));
    }

    /** Returns the times at which the schedule next has to make or to delete a point. */
    public Stream<Instant> times(DeletionTime time) {
        return Stream.concat(dueAt().stream(), nextToDelete().flatMap(point -> deletionAt(point, time)).stream());
    }

    /**
     * Returns true if no history may be deleted, because the point that is due may need it.
     *
     * @param failing the attempts to make that point have failed for a long time
     */
    public boolean holdsHistory(Instant now, boolean failing) {
        return dueAt().filter(due -> {
                    Instant leaves = due.minus(delay()).plus(retention());
                    boolean needed = !now.isBefore(due) || (!retention().isZero() && !now.isBefore(leaves));
                    return needed && (!failing || now.isBefore(leaves.plus(LONGEST_HOLD)));
                })
                .isPresent();
    }

    /**
     * Returns the next point, or empty if none is due or the archive may still lack commits of its moment. If the end of
     * a period has left the history, the next one takes its place, or else the present.
     *
     * @param unusableUpTo no end up to this time is used as a moment
     */
    public Optional<Wanted> wanted(Measures known, Instant now, Instant unusableUpTo) {
        if (dueAt().filter(due -> !due.isAfter(now)).isEmpty()) {
            return Optional.empty();
        }
        Instant from = database.duePoint().orElseThrow().periodEnd();
        List<Instant> ends = schedule().keptEnds(now).stream()
                .filter(end -> !end.isBefore(from))
                .toList();
        StoredArchive archive = StoredArchive.of(database, known);
        Instant archivedAt = archive.complete() ? now : Collections.min(List.of(archive.at(), now));
        HistoryWindow window = HistoryWindow.of(database, known, now, archivedAt);
        for (Instant end : ends.stream().filter(unusableUpTo::isBefore).toList()) {
            if (archive.complete()
                    && !archive.at().isAfter(end)
                    && !database.timelineSince().isAfter(end)) {
                return Optional.of(new Wanted(ends.getFirst(), wholeArchive(archive, end)));
            }
            // If the archive is dated in the future, its last commits are too, and no time would include them.
            if (isStored(window, known, end) && !ClusterClock.isAhead(archive.at(), now)) {
                LocatedMoment source = window.find(database.spec(), Moment.at(end), window.spanAt(end));
                return Optional.of(new Wanted(ends.getFirst(), source)).filter(any -> hasCommitsUpTo(archive, end));
            }
        }
        return Optional.of(new Wanted(ends.getFirst(), wholeArchive(archive, archivedAt)))
                .filter(any -> hasCommitsUpTo(archive, ends.getLast()));
    }

    /** After an outage, object storage still has moments that are older than the retention. */
    private boolean isStored(HistoryWindow window, Measures known, Instant moment) {
        return !retention().isZero()
                && !moment.isBefore(window.spans().getFirst().since())
                && known.trim().filter(trim -> moment.isBefore(trim.keptFrom())).isEmpty();
    }

    private static boolean hasCommitsUpTo(StoredArchive archive, Instant moment) {
        return archive.complete() || archive.at().isAfter(moment.plus(CLOCK_SKEW));
    }

    private LocatedMoment wholeArchive(StoredArchive archive, Instant at) {
        DatabaseSpec spec = database.spec();
        StoredBase base = StoredBase.of(database.made());
        return new LocatedMoment(
                spec.databaseId(), spec.name(), base, archive.end(), Optional.empty(), Optional.of(at));
    }

    /** Returns what is due once a point stands for this moment. It is empty if the database sleeps in that state. */
    public Optional<DuePoint> dueAfter(LocatedMoment moment, Measures known) {
        StoredArchive archive = StoredArchive.of(database, known);
        boolean rests = archive.complete()
                && moment.time().isEmpty()
                && moment.base().timelineId().equals(database.spec().timelineId())
                && moment.limit().equals(archive.end());
        return rests ? Optional.empty() : Optional.of(DuePoint.after(moment.at().orElseThrow(), schedule()));
    }

    /** Returns a name that no point of the database has. */
    public String freeName(Wanted wanted, DeletionTime time) {
        boolean isEnd = schedule().firstEndAfter(wanted.moment().minusNanos(1)).equals(wanted.moment());
        String plain = (isEnd ? PointSchedule.END_OF : "after-") + PointSchedule.lastDay(wanted.moment());
        String name = plain;
        for (int number = 2; database.timelines().point(name, time).isPresent(); number++) {
            name = plain + "_" + number;
        }
        return name;
    }

    /**
     * Returns the point that is deleted first. No point is deleted in favour of a period whose own point is still
     * missing.
     */
    public Optional<RestorePoint> nextToDelete() {
        Instant missing = database.duePoint().map(DuePoint::periodEnd).orElse(Instant.MAX);
        return database.timelines().points().stream()
                .filter(point -> !database.isHidden()
                        && keptUntil(point, schedule()).filter(missing::isAfter).isPresent())
                .min(Comparator.comparing(point -> keptUntil(point, schedule()).orElseThrow()));
    }

    /** Returns when the schedule deletes a point at the earliest, or empty if that is not planned. */
    public Optional<Instant> deletionAt(RestorePoint point, DeletionTime time) {
        // A point can be made after a gap, for a period before it.
        return keptUntil(point, schedule())
                .map(end -> time.postponed(point.scheduled().orElseThrow().first(), end.plus(delay())));
    }

    /** Returns the points that the present schedule keeps, and that another one would delete at once. */
    public List<RestorePoint> notKeptBy(PointSchedule other, Instant now) {
        return database.timelines().points().stream()
                .filter(point -> point.followsSchedule() && isKept(point, schedule(), now))
                .filter(point -> other.keepsNothing() || !isKept(point, other, now))
                .toList();
    }

    private static boolean isKept(RestorePoint point, PointSchedule schedule, Instant now) {
        return keptUntil(point, schedule).map(now::isBefore).orElse(true);
    }

    /** The newest point has no end, because it stays until another one exists. */
    private static Optional<Instant> keptUntil(RestorePoint point, PointSchedule schedule) {
        return point.scheduled()
                .filter(scheduled -> point.followsSchedule())
                .flatMap(scheduled -> scheduled
                        .until()
                        .map(until ->
                                schedule.keptUntil(scheduled.first(), until).orElse(Instant.EPOCH)));
    }

    /** Shows any point, with what the schedule says about it. */
    public RestorePointView view(RestorePoint point, Optional<Long> storedBytes, Instant now) {
        RestorePointView plain = RestorePointView.of(point, storedBytes);
        if (point.scheduled().isEmpty()) {
            return plain;
        }
        Instant first = point.scheduled().get().first();
        Instant moment = point.from().at().orElseThrow();
        return plain.withSchedule(
                point.followsSchedule(),
                deletionAt(point, DeletionTime.BY_DATE)
                        .map(time -> Collections.max(List.of(time, now)))
                        .or(point::expiresAt),
                schedule().keptPeriods(first, point.standsUntil(database.duePoint(), now), now),
                !schedule().keptPeriods(first, moment.minusNanos(1), now).isEmpty());
    }
}
