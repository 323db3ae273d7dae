package io.spg99.lifecycle.database;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.spg99.base.time.DeletionTime;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineBegun;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineReplaced;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.model.BroughtBack;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.safekeeper.TimelineBase;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The persistent facts about a database's timelines, if it is a branch, has a restore point, or was restored
 * or recovered.
 *
 * @param firstGeneration the first number of the current timeline
 * @param recovery the number of the platform's last recovery when the current timeline began
 * @param replacedAt when the current timeline replaced the one before it
 * @param branchedAt of a branch: the parent's moment at which it was made or last reset, if its time is known
 * @param former those that restores have left and that are still in the history, oldest first
 * @param abandoned the ids of the timelines of trials, failed restores and removed points, until their objects are deleted
 * @param broughtBackByBranch by the creation of a branch, until its timeline is replaced
 * @param points the restore points, in the order of their creation
 * @param maskedFrom where the last reset begins that has added or changed a script
 * @param failed the last restore or move if it has failed or was cancelled, until another one begins
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record Timelines(
        int firstGeneration,
        int recovery,
        Optional<Instant> replacedAt,
        Optional<Instant> branchedAt,
        Optional<Lsn> branchedLsn,
        Optional<RestoreStarted> restoring,
        List<Former> former,
        List<String> abandoned,
        Optional<BroughtBack> broughtBackByBranch,

        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
        List<RestorePoint> points,

        Optional<Lsn> maskedFrom,
        Optional<Failure> failed) {

    static final Timelines INITIAL = new Timelines(
            TimelineBase.CREATION + 1,
            0,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            List.of(),
            Optional.empty(),
            List.of(),
            Optional.empty(),
            Optional.empty());

    /**
     * A timeline that was the database's from {@code since} until {@code replacement} happened.
     *
     * @param isolatedByReset whether its outgoing connections were off only because its data came from another database
     */
    public record Former(
            StoredBase base,
            Instant since,
            Instant until,
            Lsn end,
            long storedBytes,
            Replacement replacement,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean isolatedByReset) {}

    /** @param current the database has not gone to sleep since, so {@code last_error} shows the reason */
    public record Failure(
            String timelineId,
            String reason,
            boolean current,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean cancelled) {

        Failure outdated() {
            return new Failure(timelineId, reason, false, cancelled);
        }
    }

    public Timelines {
        former = List.copyOf(former);
        abandoned = List.copyOf(abandoned);
        points = List.copyOf(points);
    }

    Timelines begun(TimelineBegun event) {
        return new Timelines(
                firstGeneration,
                event.recovery(),
                replacedAt,
                event.cutAt(),
                event.cut(),
                restoring,
                former,
                abandoned,
                event.broughtBack(),
                points,
                maskedFrom,
                failed);
    }

    Timelines restoring(RestoreStarted restore) {
        return withRestore(Optional.of(restore), abandoned, Optional.empty());
    }

    Timelines restoreFailed(RestoreFailed event) {
        Optional<String> timeline = restoring.map(RestoreStarted::timelineId);
        return withRestore(
                Optional.empty(),
                Stream.concat(abandoned.stream(), timeline.stream()).toList(),
                timeline.map(id -> new Failure(id, event.reason(), !event.cancelled(), event.cancelled())));
    }

    Timelines asleep() {
        return withRestore(restoring, abandoned, failed.map(Failure::outdated));
    }

    private Timelines withRestore(Optional<RestoreStarted> running, List<String> toDelete, Optional<Failure> last) {
        return with(running, former, toDelete, points, maskedFrom, last);
    }

    /** @param fromParent the replacement has reset a branch from its parent */
    Timelines replaced(TimelineReplaced event, Former left, boolean fromParent) {
        return new Timelines(
                event.lastGeneration() + 1,
                event.recovery(),
                Optional.of(event.at()),
                fromParent ? event.replacement().toTime() : branchedAt,
                fromParent ? Optional.of(event.replacement().toLsn()) : branchedLsn,
                Optional.empty(),
                Stream.concat(former.stream(), Stream.of(left)).toList(),
                abandoned,
                Optional.empty(),
                points,
                maskedFrom,
                Optional.empty());
    }

    Timelines without(String timelineId) {
        List<Former> rest = former.stream()
                .filter(one -> !one.base().timelineId().equals(timelineId))
                .toList();
        List<String> toDelete =
                abandoned.stream().filter(id -> !id.equals(timelineId)).toList();
        return with(restoring, rest, toDelete, points, maskedFrom, failed);
    }

    Timelines masked(Lsn from) {
        return with(restoring, former, abandoned, points, Optional.of(from), failed);
    }

    Timelines withPoint(RestorePoint point) {
        return withPoints(
                Stream.concat(pointsExcept(point.timelineId()), Stream.of(point))
                        .sorted(Comparator.comparing(RestorePoint::createdAt))
                        .toList(),
                abandoned);
    }

    Timelines withoutPoint(String timelineId) {
        return withPoints(
                pointsExcept(timelineId).toList(),
                Stream.concat(abandoned.stream(), Stream.of(timelineId)).toList());
    }

    private Stream<RestorePoint> pointsExcept(String timelineId) {
        return points.stream().filter(point -> !point.timelineId().equals(timelineId));
    }

    private Timelines withPoints(List<RestorePoint> kept, List<String> toDelete) {
        return with(restoring, former, toDelete, kept, maskedFrom, failed);
    }

    /** Returns the restore point with this name, unless it has expired. */
    public Optional<RestorePoint> point(String name, DeletionTime time) {
        return points.stream()
                .filter(point -> point.name().equals(name) && !point.hasExpired(time))
                .findFirst();
    }

    /** Returns true if this moment of the database's own history has rows that the required script has not masked. */
    public boolean isBeforeMask(LocatedMoment moment) {
        return maskedFrom
                .filter(moment.pointLsn().orElse(moment.limit())::isBefore)
                .isPresent();
    }

    /** Returns the oldest restore point whose seal has not ended, of those that no schedule has made. */
    public Optional<RestorePoint> unsealedPoint() {
        return points.stream()
                .filter(point -> point.kept().isEmpty() && point.scheduled().isEmpty())
                .findFirst();
    }

    public Optional<RestorePoint> unsealedScheduled() {
        return points.stream()
                .filter(point -> point.kept().isEmpty() && point.scheduled().isPresent())
                .findFirst();
    }

    /** Returns the sealed point that stands for all periods until the database changes. */
    public Optional<RestorePoint> newestScheduled() {
        return points.stream()
                .filter(point -> point.scheduled()
                        .filter(periods -> periods.until().isEmpty())
                        .isPresent())
                .findFirst();
    }

    /** Counts the points that the schedule deletes. */
    public long scheduledPoints() {
        return points.stream().filter(RestorePoint::followsSchedule).count();
    }

    /** Returns true if users can keep no further point. */
    public boolean hasMostPoints() {
        return points.size() - scheduledPoints() >= RestorePoint.MOST;
    }

    /**
     * Returns the {@link BroughtBack} of the current timeline, for as long as the previous timeline is in the history.
     */
    public Optional<BroughtBack> broughtBack() {
        return former.isEmpty()
                ? broughtBackByBranch
                : former.getLast().replacement().broughtBack();
    }

    /** Returns true if the current timeline does not continue from the commit at this position. */
    public boolean isUndone(Lsn commit) {
        // Follows the replacements back. Each timeline has higher LSNs than the one before it.
        Optional<Lsn> cut = Optional.empty();
        for (Former left : former.reversed()) {
            if (commit.isAfter(left.end())) {
                break;
            }
            if (cut.isEmpty() || cut.get().isAfter(left.end())) {
                Replacement replacement = left.replacement();
                cut = Optional.of(replacement.kind() == Replacement.Kind.RESET ? Lsn.ZERO : replacement.toLsn());
            }
        }
        return cut.filter(lsn -> !commit.isBefore(lsn)).isPresent();
    }

    /**
     * Returns the id that replaces {@code timeline} after a recovery. The lost platform may have written objects under
     * the old id that the recovered journal does not know of. Every attempt derives the same id, in the same
     * Safekeeper group.
     */
    public static TimelineId afterRecovery(TimelineId timeline, int recovery) {
        return recovery == 0
                ? timeline
                : new TimelineId(UUID.nameUUIDFromBytes((timeline + "/" + recovery).getBytes(StandardCharsets.US_ASCII))
                                .toString()
                                .replace("-", ""))
                        .in(timeline.group());
    }

    private Timelines with(
            Optional<RestoreStarted> newRestoring,
            List<Former> newFormer,
            List<String> newAbandoned,
            List<RestorePoint> newPoints,
            Optional<Lsn> newMaskedFrom,
            Optional<Failure> newFailed) {
        return new Timelines(
                firstGeneration,
                recovery,
                replacedAt,
                branchedAt,
                branchedLsn,
                newRestoring,
                newFormer,
                newAbandoned,
                broughtBackByBranch,
                newPoints,
                newMaskedFrom,
                newFailed);
    }
}
