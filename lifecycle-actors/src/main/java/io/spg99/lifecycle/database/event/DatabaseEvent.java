package io.spg99.lifecycle.database.event;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.lifecycle.LifecycleMessage;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.BroughtBack;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.DuePoint;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Instant;
import java.util.Optional;

/**
 * What happened to a database. Every step is written before it is acted on:
 *
 * <pre>
 * DatabaseCreated  BaseMade  TimelineCreated                  creation
 * GenerationStarting (GenerationFailed GenerationStarting)*   a wake, with its failed attempts
 *     GenerationReady StoppingStarted GenerationEnded         an orderly life
 *     GenerationEnded                                         the writer was lost
 *     WakeFailed                                              too many failed attempts
 * ProfileChosen HandoffStarted FreezeStarted DrainStarted WriterStopping CandidateStarting WriterSwitched
 *     HandoffCompleted CooldownEnded                          a change of profile
 *     HandoffPostponed, HandoffAbandoned, HandoffFailed       before WriterStopping: the writer serves on
 * StandbyStarted+ TakeoverStarted WriterSwitched              a standby, and its promotion after the writer was lost
 * RestoreStarted TimelineReplaced TimelineCreated             a restore; a recovery has no RestoreStarted
 *     RestoreFailed, FormerTimelineDeleted
 * RestorePointSet+ RestorePointRemoved FormerTimelineDeleted  a restore point
 * ScheduleAdvanced                                            a scheduled restore point stands for further periods
 * DatabaseRenamed                                             only while no writer serves or starts
 * TimelineMeasured                                            positions and sizes, for people
 * DatabaseHidden DatabaseUndeleted                            a deletion that keeps the data, and its undoing
 * DeletionStarted  DatabaseDeleted                            the end
 * </pre>
 */
public sealed interface DatabaseEvent extends LifecycleMessage {

    Instant at();

    record DatabaseCreated(DatabaseSpec spec, Instant at) implements DatabaseEvent {}

    /**
     * The timeline's beginning is fixed, so the Safekeepers may now be told of it. The fields are those of
     * {@link TimelineBase}, one by one: the journal's form depends on no other module.
     */
    @SuppressWarnings("ArrayRecordComponent") // A few bytes, never compared or changed
    record BaseMade(String image, long systemIdentifier, int segmentSize, long start, byte[] firstWal, Instant at)
            implements DatabaseEvent {

        public static BaseMade of(Base base, Instant at) {
            TimelineBase timeline = base.timeline();
            return new BaseMade(
                    base.image(),
                    timeline.systemIdentifier(),
                    timeline.segmentSize(),
                    timeline.start().value(),
                    timeline.firstWal(),
                    at);
        }

        public Base of(TimelineId timeline) {
            return new Base(image, new TimelineBase(timeline, systemIdentifier, segmentSize, Lsn.of(start), firstWal));
        }
    }

    /** Two Safekeepers hold the timeline. */
    record TimelineCreated(Instant at) implements DatabaseEvent {}

    record TunablesChanged(Tunables tunables, Instant at) implements DatabaseEvent {}

    /** The next writer gives PostgreSQL's database this name. */
    record DatabaseRenamed(String name, Instant at) implements DatabaseEvent {}

    /** {@code generation} is larger than any before; no Safekeeper was asked for its promise yet. */
    record GenerationStarting(int generation, Instant at) implements DatabaseEvent {}

    /**
     * The writer is configured and two Safekeepers follow it.
     *
     * @param configured version of the managed configuration in the timeline; 0 in events of older releases
     * @param lastUsed   when a client last wanted the writer; empty if none did, and in events of older releases
     */
    record GenerationReady(
            int generation,
            WriterAddress writer,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) int configured,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Instant> lastUsed,
            Instant at)
            implements DatabaseEvent {}

    /** An attempt to start has failed, and its generation has ended. */
    record GenerationFailed(int generation, String reason, Instant at) implements DatabaseEvent {}

    /** Too many attempts to start have failed in a row. {@code reason} is that of the last one. */
    record WakeFailed(String reason, Instant at) implements DatabaseEvent {}

    record StoppingStarted(int generation, StopCause cause, Instant at) implements DatabaseEvent {}

    /**
     * The writer is gone.
     *
     * @param orderly whether it was shut down cleanly on request
     * @param reason what happened
     * @param lastUsed when the database was last used, if that is known
     * @param measures what is known of the timeline; empty in events of older releases
     * @param changedAt the database's last change; empty if a writer may have made a later one, or still can
     */
    record GenerationEnded(
            int generation,
            boolean orderly,
            String reason,
            Optional<Instant> lastUsed,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Measures> measures,
            Instant at,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Instant> changedAt)
            implements DatabaseEvent {}

    /**
     * Something new is known of the timeline: another snapshot, or where a generation's WAL ended.
     *
     * @param lastUsed as in {@link GenerationEnded}
     */
    record TimelineMeasured(Measures measures, Optional<Instant> lastUsed, Instant at) implements DatabaseEvent {}

    /**
     * A user or the autoscaler has chosen a profile. The next writer gets it, and a running writer is replaced.
     *
     * @param reason the explanation that users see
     */
    record ProfileChosen(Profile profile, String reason, Instant at) implements DatabaseEvent {}

    /** The configured size has changed. It also becomes the chosen profile. */
    record SizeChanged(Profile size, Instant at) implements DatabaseEvent {}

    /** A candidate is started; {@code generation} is larger than any before. */
    record HandoffStarted(int generation, Profile profile, Instant at) implements DatabaseEvent {}

    record FreezeStarted(Instant at) implements DatabaseEvent {}

    record DrainStarted(Instant at) implements DatabaseEvent {}

    /** The handoff is tried again later. The writer serves, and the candidate keeps running. */
    record HandoffPostponed(String reason, Instant at) implements DatabaseEvent {}

    /** The candidate has ended, and the writer keeps serving. */
    record HandoffAbandoned(String reason, Instant at) implements DatabaseEvent {}

    /** Like {@link HandoffAbandoned}, but no further attempt is made until a profile is chosen again. */
    record HandoffFailed(String reason, Instant at) implements DatabaseEvent {}

    /** The Gateways have drained, and the old writer is told to stop. */
    record WriterStopping(Instant at) implements DatabaseEvent {}

    /** The old writer has ended or was killed. The Safekeepers are asked for their promises to the candidate. */
    record CandidateStarting(Instant at) implements DatabaseEvent {}

    /**
     * The candidate is the writer: configured, followed by two Safekeepers.
     *
     * @param configured as in {@link GenerationReady}
     */
    record WriterSwitched(int generation, WriterAddress writer, int configured, Instant at) implements DatabaseEvent {}

    record HandoffCompleted(Instant at) implements DatabaseEvent {}

    record CooldownEnded(Instant at) implements DatabaseEvent {}

    /** A standby is started; {@code generation} is larger than any before. It is promised only at a takeover. */
    record StandbyStarted(int generation, Instant at) implements DatabaseEvent {}

    /** The writer is lost, for {@code reason}. The last standby is the candidate now, as after {@link CandidateStarting}. */
    record TakeoverStarted(String reason, Instant at) implements DatabaseEvent {}

    /**
     * Precedes {@link BaseMade} for a branch, and for any database that is created after a recovery from the bucket.
     *
     * @param recovery the number of the platform's last recovery
     * @param cut of a branch: where its parent's WAL was cut
     * @param cutAt the same as a time, if that is known
     * @param broughtBack the logins and passwords of a branch that its parent no longer has
     */
    record TimelineBegun(
            String timelineId,
            int recovery,
            Optional<Lsn> cut,
            Optional<Instant> cutAt,
            Measures measures,
            Instant at,
            Optional<BroughtBack> broughtBack)
            implements DatabaseEvent {}

    /**
     * The writer goes on serving while {@code timelineId} is sealed, except in a move. A move to another build has two
     * such events: one with its trial, and one without it, after which no writer starts.
     */
    record RestoreStarted(
            String timelineId,
            Copy from,
            Instant at,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Trial> trial)
            implements DatabaseEvent {

        /** Returns the copy with its build. */
        public Copy wanted() {
            return trial.map(tried -> from.withBuild(Optional.of(tried.build())))
                    .orElse(from);
        }
    }

    /**
     * The seal of a move that is made first, on a timeline of its own and while the writer serves.
     *
     * @param build is missing from the event's copy
     * @param cut the end of the archive at the request
     */
    record Trial(String timelineId, String build, Lsn cut) {}

    /** The database keeps its timeline. The new one is deleted afterwards. */
    record RestoreFailed(
            String reason,
            Instant at,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean cancelled) implements DatabaseEvent {}

    /**
     * The database continues on a sealed timeline, which no Safekeeper has yet. No writer can add to the former one.
     *
     * @param lastGeneration the highest number that was used on the former timeline
     * @param formerEnd where the former timeline's archive ends
     * @param formerBytes what object storage holds of it
     * @param measures of the new timeline
     */
    record TimelineReplaced(
            StoredBase base,
            int recovery,
            int lastGeneration,
            Lsn formerEnd,
            long formerBytes,
            Replacement replacement,
            Measures measures,
            Instant at)
            implements DatabaseEvent {}

    /** A former timeline that had left the retention window, or the timeline of a failed restore, is gone. */
    record FormerTimelineDeleted(String timelineId, Instant at) implements DatabaseEvent {}

    /** A restore point was requested, was sealed, or has another expiry. */
    record RestorePointSet(RestorePoint point, Instant at) implements DatabaseEvent {}

    /**
     * The point's name is free. Its timeline is deleted afterwards, like that of a failed restore. A trial uses
     * this event too, to have its timeline deleted.
     */
    record RestorePointRemoved(String timelineId, Instant at) implements DatabaseEvent {}

    /** @param due empty if the database sleeps in the state of its newest scheduled restore point */
    record ScheduleAdvanced(
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<DuePoint> due, Instant at) implements DatabaseEvent {}

    /** Users see the database as deleted. It starts no writer, and keeps its data until {@code purgeAt}. */
    record DatabaseHidden(Instant purgeAt, Instant at) implements DatabaseEvent {}

    /** The database, or its tenant, has another name than before if the old one was taken meanwhile. */
    record DatabaseUndeleted(String name, String tenant, Instant at) implements DatabaseEvent {}

    record DeletionStarted(Instant at) implements DatabaseEvent {}

    /** All data of the database was removed. */
    record DatabaseDeleted(Instant at) implements DatabaseEvent {}
}
