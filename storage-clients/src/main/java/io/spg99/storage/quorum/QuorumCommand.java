package io.spg99.storage.quorum;

import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.WriterAddress;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/** What a Database actor asks of its WAL quorum (a child actor, never remote). Every answer comes within a deadline. */
public sealed interface QuorumCommand {

    /** Begins the timeline on at least two Safekeepers. Answer: {@link QuorumReply.Created} or Unavailable. */
    record Create(ActorRef<QuorumReply> replyTo) implements QuorumCommand {}

    /**
     * Obtains the promise for {@code generation} from two Safekeepers, chooses the end of the timeline and establishes it
     * on two of them. Answer: {@link QuorumReply.Prepared}, Superseded or Unavailable.
     *
     * @param owner is told of the choice early, if a quorum already has all of the chosen WAL
     * @param first no lower number was ever used on this timeline
     */
    record Prepare(int generation, ActorRef<QuorumReply> replyTo, ActorRef<QuorumEvent> owner, boolean first)
            implements QuorumCommand {}

    /**
     * Copies the timeline to all three Safekeepers while it has no writer. It uses up {@code generation} as
     * {@link Prepare} does, so no writer ever gets that number. Answer: {@link QuorumReply.Whole} once each Safekeeper
     * has all WAL and can vote, or Superseded or Unavailable.
     */
    record Refill(int generation, ActorRef<QuorumReply> replyTo) implements QuorumCommand {}

    /**
     * Makes the Safekeepers follow the writer of {@code generation}. Answer: {@link QuorumReply.Following} once two of
     * them have WAL of that generation on disk. From then until {@link Release}, the quorum also keeps the third one
     * attached.
     *
     * @param owner is told if the Safekeepers can no longer follow the writer
     */
    record Follow(int generation, WriterAddress writer, ActorRef<QuorumReply> replyTo, ActorRef<QuorumEvent> owner)
            implements QuorumCommand {}

    /**
     * The WAL before {@code horizon} is archived and covered by a published snapshot, so the Safekeepers may remove it
     * (W6). They never remove beyond the position that two of them have. No answer.
     */
    record Horizon(Lsn horizon) implements QuorumCommand {}

    /** The writer has ended, so the Safekeepers stop following it. No answer. */
    record Release(int generation) implements QuorumCommand {}

    /** Asks for the last known positions. Answer: {@link QuorumReply.Positions}, at once. */
    record GetPositions(ActorRef<QuorumReply> replyTo) implements QuorumCommand {}

    /**
     * Asks the Safekeepers for a quorum position that includes every commit acknowledged before this request. The
     * answer is empty unless they are prepared for {@code generation}, or follow its writer.
     */
    record Confirm(int generation, ActorRef<Optional<QuorumEvent.Advanced>> replyTo) implements Private {}

    /**
     * Asks all Safekeepers for their state. The owner gets {@link QuorumEvent.Surveyed}, if that generation is
     * followed.
     */
    record Survey(int generation) implements Private {}

    /** Says whether read replicas follow the timeline. The Safekeepers then report more often. No answer. */
    record HasReplicas(boolean any) implements Private {}

    /** Removes the timeline from all three Safekeepers. Answer: {@link QuorumReply.Deleted} or Unavailable (retry). */
    record Delete(ActorRef<QuorumReply> replyTo) implements QuorumCommand {}

    /** The messages that only the quorum's actor handles, such as its timers and adapted replies. */
    non-sealed interface Private extends QuorumCommand {}
}
