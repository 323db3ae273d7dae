package io.spg99.lifecycle.database;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineBegun;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineReplaced;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.model.BroughtBack;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.TimelineId;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The persistent facts about a database's timelines, if it is a branch, was restored or was recovered.
 *
 * @param firstGeneration the first number of the current timeline
 * @param recovery the number of the platform's last recovery when the current timeline began
 * @param replacedAt when the current timeline replaced the one before it
 * @param branchedAt of a branch: the parent's moment at which it was made or last reset, if its time is known
 * @param former those that restores have left and that are still in the history, oldest first
 * @param abandoned the ids of the timelines of failed restores, until their objects are deleted
 * @param broughtBackByBranch by the creation of a branch, until its timeline is replaced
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
        Optional<BroughtBack> broughtBackByBranch) {

    static final Timelines INITIAL = new Timelines(
            TimelineBase.CREATION + 1,
            0,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            List.of(),
            Optional.empty());

    /** A timeline that was the database's from {@code since} until {@code replacement} happened. */
    public record Former(
            StoredBase base, Instant since, Instant until, Lsn end, long storedBytes, Replacement replacement) {}

    public Timelines {
        former = List.copyOf(former);
        abandoned = List.copyOf(abandoned);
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
                event.broughtBack());
    }

    Timelines restoring(RestoreStarted restore) {
        return new Timelines(
                firstGeneration,
                recovery,
                replacedAt,
                branchedAt,
                branchedLsn,
                Optional.of(restore),
                former,
                abandoned,
                broughtBackByBranch);
    }

    Timelines restoreFailed() {
        List<String> all = Stream.concat(abandoned.stream(), restoring.stream().map(RestoreStarted::timelineId))
                .toList();
        return new Timelines(
                firstGeneration,
                recovery,
                replacedAt,
                branchedAt,
                branchedLsn,
                Optional.empty(),
                former,
                all,
                broughtBackByBranch);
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
                Optional.empty());
    }

    Timelines without(String timelineId) {
        List<Former> rest = former.stream()
                .filter(one -> !one.base().timelineId().equals(timelineId))
                .toList();
        return new Timelines(
                firstGeneration,
                recovery,
                replacedAt,
                branchedAt,
                branchedLsn,
                restoring,
                rest,
                abandoned.stream().filter(id -> !id.equals(timelineId)).toList(),
                broughtBackByBranch);
    }

    /** Returns what came back with the current timeline, for as long as the one before it is in the history. */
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
     * the old id that the recovered journal does not know of. Every attempt derives the same id.
     */
    public static TimelineId afterRecovery(TimelineId timeline, int recovery) {
        return recovery == 0
                ? timeline
                : new TimelineId(UUID.nameUUIDFromBytes((timeline + "/" + recovery).getBytes(StandardCharsets.US_ASCII))
                        .toString()
                        .replace("-", ""));
    }
}
