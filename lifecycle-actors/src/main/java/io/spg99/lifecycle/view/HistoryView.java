package io.spg99.lifecycle.view;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.compute.image.ImageKeys;
import io.spg99.lifecycle.model.BroughtBack;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Retention;
import io.spg99.storage.history.Preparation;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * The fields of a {@link DatabaseView} that concern its history.
 *
 * @param parent the name of the parent at the time of branching; the parent may have been deleted
 * @param branchedAt the parent's moment at which this branch was made or last reset
 * @param branchedLsn the same as a position in the parent's WAL
 * @param historyRetention as {@link Retention#formatHistory}
 * @param archivedAt object storage has every commit that was acknowledged before this time
 * @param archivedLsn where the WAL in object storage ends
 * @param archiveLagSeconds how long the oldest commit that is not in object storage has waited; 0 if there is none
 * @param historyBytes the part of {@code storage_bytes} that only the history needs
 * @param restoring a restore or a recovery is in progress
 * @param historyDueAt when the database's actor next has to archive, delete or restore something; a time in the past
 *     means at once
 * @param liveBytes what the present state takes: the newest snapshot with the blocks that it shares, and the WAL since
 * @param broughtBack what was brought back by the last restore or reset, or else by the creation of the branch; empty
 *     if only data came back
 * @param postgresBuild the name of the PostgreSQL build that the current timeline runs on
 * @param prepared present for a masked or schema-only branch
 * @param deletedAt present once a deleted database whose data is kept has no writer; the catalog then hides it
 * @param purgeAt until when a deleted database can be undeleted; empty if its deletion is final
 * @param nextPointAt when the next scheduled restore point is made, if the database has changed by then
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record HistoryView(
        Optional<String> parent,
        Optional<String> parentId,
        Optional<Instant> branchedAt,
        Optional<String> branchedLsn,
        String historyRetention,
        Optional<Instant> expiresAt,
        Optional<Instant> archivedAt,
        Optional<String> archivedLsn,
        long archiveLagSeconds,
        Optional<Long> historyBytes,
        Boolean restoring,
        Optional<Instant> historyDueAt,
        Optional<Long> liveBytes,
        Optional<BroughtBack> broughtBack,
        Optional<String> postgresBuild,
        Optional<PreparedView> prepared,
        Optional<Instant> deletedAt,
        Optional<Instant> purgeAt,
        Optional<Instant> nextPointAt) {

    /** A scheduled restore point counts as overdue this long after its time. */
    public static final Duration POINT_OVERDUE_AFTER = Duration.ofHours(1);

    public HistoryView {
        // Earlier releases wrote views without these fields.
        historyRetention = Objects.requireNonNullElse(historyRetention, Retention.DEFAULT.formatHistory());
        restoring = Objects.requireNonNullElse(restoring, false);
    }

    public boolean hasOverduePoint(Instant now) {
        return nextPointAt
                .filter(due -> due.plus(POINT_OVERDUE_AFTER).isBefore(now))
                .isPresent();
    }

    static HistoryView of(
            Retention retention,
            Optional<LocatedMoment> from,
            Optional<Preparation> preparation,
            Optional<String> build) {
        return new HistoryView(
                from.map(LocatedMoment::databaseName),
                from.map(LocatedMoment::databaseId),
                from.flatMap(LocatedMoment::at),
                Optional.empty(),
                retention.formatHistory(),
                retention.expiresAt(),
                Optional.empty(),
                Optional.empty(),
                0,
                Optional.empty(),
                false,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                build.or(() ->
                        from.flatMap(source -> ImageKeys.buildOf(source.base().image()))),
                preparation.map(PreparedView::of),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }
}
