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
     * @param owner hears of the choice, if it is one that needs no more than to be established
     * @param first no lower number was ever used on this timeline
     */
    record Prepare(int generation, ActorRef<QuorumReply> replyTo, ActorRef<QuorumEvent> owner, boolean first)
            implements QuorumCommand {}

    /**
     * Brings the timeline to all three Safekeepers while nobody writes to it. Takes {@code generation} as {@link Prepare} does, and no
     * writer ever has that number. Answer: {@link QuorumReply.Whole} once each of them has everything and a vote, Superseded or
     * Unavailable.
     */
    record Refill(int generation, ActorRef<QuorumReply> replyTo) implements QuorumCommand {}

    /**
     * Lets the Safekeepers follow the writer of {@code generation}. Answer: {@link QuorumReply.Following} once two of them
     * have WAL of that generation on disk; from then on the third is looked after too, until {@link Release}.
     *
     * @param owner hears if the writer turns out to be lost to them
     */
    record Follow(int generation, WriterAddress writer, ActorRef<QuorumReply> replyTo, ActorRef<QuorumEvent> owner)
            implements QuorumCommand {}

    /**
     * WAL before {@code horizon} is archived, and below a published snapshot: Safekeepers may remove it (W6). They do while a
     * writer is followed, as far as two of them have the WAL. No answer.
     */
    record Horizon(Lsn horizon) implements QuorumCommand {}

    /** The writer is gone: nobody follows it any longer. No answer. */
    record Release(int generation) implements QuorumCommand {}

    /** Answer: {@link QuorumReply.Positions}, at once, from what was last heard. */
    record GetPositions(ActorRef<QuorumReply> replyTo) implements QuorumCommand {}

    /**
     * Asks the Safekeepers for a quorum position that includes every commit acknowledged before this request. The
     * answer is empty unless they are prepared for {@code generation}, or follow its writer.
     */
    record Confirm(int generation, ActorRef<Optional<QuorumEvent.Advanced>> replyTo) implements Private {}

    /** Asks all Safekeepers how they are. The owner gets {@link QuorumEvent.Surveyed}, if that generation is followed. */
    record Survey(int generation) implements Private {}

    /** Says whether read replicas follow the timeline. The Safekeepers then report more often. No answer. */
    record HasReplicas(boolean any) implements Private {}

    /** Removes the timeline from all three Safekeepers. Answer: {@link QuorumReply.Deleted} or Unavailable (retry). */
    record Delete(ActorRef<QuorumReply> replyTo) implements QuorumCommand {}

    /** What the quorum's actor handles beside the protocol: its timers, adapted replies and three commands above. */
    non-sealed interface Private extends QuorumCommand {}
}
