package io.spg99.storage.safekeeper;

import io.spg99.base.message.MessageBounds;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.StorageMessage;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The control protocol of one Safekeeper. The WAL itself travels only in PostgreSQL's replication protocol.
 *
 * <pre>
 * creation      Create                      -> Created
 * every start   Promise(g, owner)           -> Promised(position) | Refused | UnknownTimeline     (two of three)
 *               Establish(g, history, end)  -> Established when its WAL is exactly that history   (W3)
 *               Attach(g, writer)           -> Position, Position, … for as long as it follows; Stranded if it cannot
 *               QuorumPosition(g, lsn)         (no answer: lets it serve WAL up to there, W4, and the writer remove it)
 *               Trim(g, horizon)               (no answer: lets it remove WAL, W6)
 * a lost disk   Restore(base, g), then Establish: its answers count only after that
 * the end       Detach(g) -> Detached | Delete -> Deleted
 * </pre>
 *
 * Every command that names a generation lower than the promised one is answered with {@link SafekeeperReply.Refused}
 * (W2).
 *
 * <p>A promise is given to an <em>owner</em>, which is a random token that each instance of a WAL quorum draws for
 * itself. A request for a generation that was promised to another owner is refused. So two owners never both have the
 * promises of two Safekeepers, whatever numbers a catalog or a journal gave them. The commands after Establish need no
 * token, because only the owner with two promises for a generation ever establishes a Safekeeper for it.
 */
public sealed interface SafekeeperCommand extends StorageMessage {

    TimelineId timeline();

    /** Begins a timeline; repeating it is harmless. */
    record Create(TimelineBase base, ActorRef<SafekeeperReply> replyTo) implements SafekeeperCommand {
        @Override
        public TimelineId timeline() {
            return base.timeline();
        }
    }

    /**
     * Asks the Safekeeper never again to take WAL from a generation below {@code generation}, and to promise that
     * number only to {@code ownerToken} (W1, W2). The same owner may repeat it.
     *
     * @param won two Safekeepers were established for this owner, so no other owner can get two promises. A Safekeeper
     *     that has promised the number to another owner transfers the promise to this one
     */
    record Promise(TimelineId timeline, int generation, long ownerToken, boolean won, ActorRef<SafekeeperReply> replyTo)
            implements SafekeeperCommand {}

    /**
     * Makes this Safekeeper's WAL exactly {@code history} up to {@code end}. It truncates WAL that diverges, and
     * fetches missing WAL from {@code donors}. Missing WAL before {@code horizon} is in object storage and is not
     * fetched, even if {@code generation} itself wrote it.
     *
     * <p>The Safekeeper must still hold the promise of {@code generation} to {@code ownerToken}, which proves that its
     * vote was not lost with a disk. Otherwise the answer is {@link SafekeeperReply.Refused}, with the lower number or
     * as taken. A generation never has more than one choice.
     *
     * @param horizon the start of a segment, not after the quorum position
     * @param unused no Safekeeper follows a writer of {@code generation} yet, so nothing after {@code end} was
     *     acknowledged. A log that was restored after a loss can then vote as soon as it is established
     */
    record Establish(
            TimelineId timeline,
            int generation,
            long ownerToken,
            WalHistory history,
            Lsn end,
            Lsn horizon,
            List<WalSource> donors,
            boolean unused,
            ActorRef<SafekeeperReply> replyTo)
            implements SafekeeperCommand {}

    /**
     * Follows the writer of {@code generation}, whose WAL continues the established history, until a Detach or a higher
     * promise. The Safekeeper reconnects by itself, and fetches from {@code donors} the WAL that the writer no longer
     * has. A repeated Attach replaces the donors.
     *
     * @param store the store that is addressed. Any other store, such as an earlier holder of the seat, does nothing
     * @param former the stores that had the same seat and may still follow this writer. They are disconnected first and
     *     barred, because PostgreSQL would count two connections of one name as two Safekeepers
     */
    record Attach(
            TimelineId timeline,
            int generation,
            WriterAddress writer,
            List<WalSource> donors,
            SafekeeperId store,
            List<SafekeeperId> former,
            ActorRef<SafekeeperReply> replyTo)
            implements SafekeeperCommand {

        /** A writer has far fewer replication slots than this. */
        private static final int MOST_FORMER = 1000;

        public Attach {
            former = MessageBounds.last(former, MOST_FORMER);
        }

        public boolean isFor(SafekeeperId one) {
            return store.equals(one);
        }
    }

    /**
     * Two of three Safekeepers have the WAL of {@code generation} up to {@code lsn}, so it may be served (W4).
     *
     * @param replicas whether read replicas wait for the next position, so that it should be reported sooner
     */
    record QuorumPosition(TimelineId timeline, int generation, Lsn lsn, boolean replicas)
            implements SafekeeperCommand {}

    /** The WAL before {@code horizon} is archived and covered by a published snapshot, so it may be removed (W6). */
    record Trim(TimelineId timeline, int generation, Lsn horizon) implements SafekeeperCommand {}

    /** Stops following the writer of {@code generation}. */
    record Detach(TimelineId timeline, int generation, ActorRef<SafekeeperReply> replyTo)
            implements SafekeeperCommand {}

    /**
     * Creates a timeline again on a Safekeeper that has lost it, with a promise of {@code generation} to
     * {@code ownerToken}.
     *
     * @param had the Safekeeper was established for {@code generation} before. If it now has a log that was never
     *     established, that is a different log, and it counts as restored
     */
    record Restore(TimelineBase base, int generation, long ownerToken, boolean had, ActorRef<SafekeeperReply> replyTo)
            implements SafekeeperCommand {
        @Override
        public TimelineId timeline() {
            return base.timeline();
        }
    }

    record GetPosition(TimelineId timeline, ActorRef<SafekeeperReply> replyTo) implements SafekeeperCommand {}

    /** Forgets a timeline and removes its WAL; repeating it is harmless. */
    record Delete(TimelineId timeline, ActorRef<SafekeeperReply> replyTo) implements SafekeeperCommand {}

    /** What a Safekeeper's own children tell it. It never travels between nodes. */
    non-sealed interface Private extends SafekeeperCommand {}
}
