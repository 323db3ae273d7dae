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

    /** The store that answers, by its full name: one that was replaced may answer, too. */
    SafekeeperId safekeeper();

    TimelineId timeline();

    /** The same under the name of the seat, for who has looked whose answer it is. */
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
     * The promise for {@code generation} is on disk, and so is every byte of {@code history} up to {@code flushed} (W1).
     *
     * @param established generation that this WAL was last made ready for; told by the next generation's choice
     * @param horizon     nothing before it is here: it is archived, and below a published snapshot (W6)
     * @param stores      who has the seats, as far as this one knows: a promise of one whom it knows to be replaced is none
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
     * The promise is not the asker's: {@code promised} is higher, or the generation was established already, then the
     * asker has been superseded; or it is lower, then it has to be asked for (again).
     *
     * @param taken {@code generation} itself is promised, to another owner: whoever has no two promises yet needs a higher number
     */
    record Refused(SafekeeperId safekeeper, TimelineId timeline, int generation, int promised, boolean taken)
            implements SafekeeperReply {}

    /** Nothing is known of this timeline here; such an answer is no vote. */
    record UnknownTimeline(SafekeeperId safekeeper, TimelineId timeline) implements SafekeeperReply {}

    record Established(SafekeeperId safekeeper, TimelineId timeline, int generation, Lsn end)
            implements SafekeeperReply {}

    /**
     * Where this Safekeeper's durable WAL ends; sent on request, and while attached whenever it has moved (at most every
     * 100 ms, or every 10 ms for read replicas).
     *
     * @param generation last generation with bytes here
     * @param following  a stream from that generation's writer is up
     * @param full       it holds as much WAL that is in no snapshot as it may, and takes no more for now
     * @param source     where it serves WAL, which a restart can change
     * @param diskAmple  its disk has room for a long gap between checkpoints
     * @param stalled    it has not listened to the writer for a while, because it waits for its disk or a peer
     * @param arriving   how far WAL has arrived beyond {@code flushed}, which stands still within a large record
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
     * The writer of {@code generation} no longer has the WAL that follows {@code flushed}, nor has any donor; sent while
     * attached, at every attempt.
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
