package io.spg99.storage.safekeeper;

import io.spg99.base.message.MessageBounds;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.StorageMessage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a Safekeeper answers; see {@link SafekeeperCommand} for the conversation. */
public sealed interface SafekeeperReply extends StorageMessage {

    /** Returns the full name of the store that answers, because a replaced store may answer too. */
    SafekeeperId safekeeper();

    TimelineId timeline();

    /** Returns the same reply under the seat's name, for a caller that has checked which store sent it. */
    default SafekeeperReply ofSeat() {
        SafekeeperId seat = safekeeper().seat();
        if (seat.equals(safekeeper())) {
            return this;
        }
        return switch (this) {
            case Created created -> new Created(seat, created.timeline());
            case Promised it ->
                new Promised(
                        seat,
                        it.timeline(),
                        it.generation(),
                        it.established(),
                        it.history(),
                        it.flushed(),
                        it.horizon(),
                        it.source(),
                        it.stores());
            case Refused it -> new Refused(seat, it.timeline(), it.generation(), it.promised(), it.taken());
            case UnknownTimeline unknown -> new UnknownTimeline(seat, unknown.timeline());
            case Established done -> new Established(seat, done.timeline(), done.generation(), done.end());
            case Position it ->
                new Position(
                        seat,
                        it.timeline(),
                        it.promised(),
                        it.generation(),
                        it.flushed(),
                        it.following(),
                        it.full(),
                        it.source(),
                        it.diskAmple(),
                        it.stalled(),
                        it.arriving());
            case Stranded at -> new Stranded(seat, at.timeline(), at.generation(), at.flushed());
            case Detached detached -> new Detached(seat, detached.timeline(), detached.generation());
            case Restored restored -> new Restored(seat, restored.timeline(), restored.source());
            case Deleted deleted -> new Deleted(seat, deleted.timeline());
            case Failed failed -> new Failed(seat, failed.timeline(), failed.reason(), failed.tooLarge());
        };
    }

    record Created(SafekeeperId safekeeper, TimelineId timeline) implements SafekeeperReply {}

    /**
     * The promise for {@code generation} is on disk, and so is every byte of {@code history} up to {@code flushed}
     * (W1).
     *
     * @param established the generation for which this log was last established; the next generation's choice compares
     *     it
     * @param horizon the log has no WAL before it, because that is archived and covered by a published snapshot (W6)
     * @param stores the holders of the seats, as this Safekeeper knows them. The promise of a store that they have
     *     replaced does not count
     */
    record Promised(
            SafekeeperId safekeeper,
            TimelineId timeline,
            int generation,
            int established,
            WalHistory history,
            Lsn flushed,
            Lsn horizon,
            WalSource source,
            List<SafekeeperId> stores)
            implements SafekeeperReply {

        public Promised {
            stores = List.copyOf(stores);
        }
    }

    /**
     * The asker does not hold the promise. If {@code promised} is higher, or the generation is established already, the
     * asker has been superseded. If it is lower, the asker must request the promise again.
     *
     * @param taken {@code generation} itself is promised to another owner, so an asker without two promises needs a
     *     higher number
     */
    record Refused(SafekeeperId safekeeper, TimelineId timeline, int generation, int promised, boolean taken)
            implements SafekeeperReply {}

    /** This Safekeeper does not know the timeline. This answer is not a vote. */
    record UnknownTimeline(SafekeeperId safekeeper, TimelineId timeline) implements SafekeeperReply {}

    record Established(SafekeeperId safekeeper, TimelineId timeline, int generation, Lsn end)
            implements SafekeeperReply {}

    /**
     * Reports where this Safekeeper's durable WAL ends. It is sent on request, and while attached whenever that
     * position has moved (at most every 100 ms, or every 10 ms for read replicas).
     *
     * @param generation the last generation of which this log has WAL
     * @param following a stream from that generation's writer is up
     * @param full it has reached its limit of WAL that is in no snapshot, and takes no more for now
     * @param source where it serves WAL, which a restart can change
     * @param diskAmple its disk has room for a long gap between checkpoints
     * @param stalled it has not listened to the writer for a while, because it waits for its disk or a peer
     * @param arriving how far WAL has arrived beyond {@code flushed}, which stands still within a large record
     */
    record Position(
            SafekeeperId safekeeper,
            TimelineId timeline,
            int promised,
            int generation,
            Lsn flushed,
            boolean following,
            boolean full,
            WalSource source,
            boolean diskAmple,
            boolean stalled,
            @Nullable Lsn arriving)
            implements SafekeeperReply {}

    /**
     * Neither the writer of {@code generation} nor any donor has the WAL after {@code flushed}. An attached Safekeeper
     * sends this at every attempt.
     */
    record Stranded(SafekeeperId safekeeper, TimelineId timeline, int generation, Lsn flushed)
            implements SafekeeperReply {}

    record Detached(SafekeeperId safekeeper, TimelineId timeline, int generation) implements SafekeeperReply {}

    record Restored(SafekeeperId safekeeper, TimelineId timeline, WalSource source) implements SafekeeperReply {}

    record Deleted(SafekeeperId safekeeper, TimelineId timeline) implements SafekeeperReply {}

    /**
     * Nothing is acknowledged. Usually the disk has failed, or its content is damaged (W7).
     *
     * @param tooLarge the request or its answer exceeds a message, so a repetition would fail too
     */
    record Failed(SafekeeperId safekeeper, TimelineId timeline, String reason, boolean tooLarge)
            implements SafekeeperReply {
        public Failed(SafekeeperId safekeeper, TimelineId timeline, String reason) {
            this(safekeeper, timeline, reason, false);
        }

        public Failed {
            reason = MessageBounds.text(reason);
        }
    }
}
