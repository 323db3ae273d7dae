package io.spg99.storage.safekeeper;

import io.spg99.base.message.MessageBounds;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.StorageMessage;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The control conversation with one Safekeeper. WAL itself travels in PostgreSQL's replication protocol, never here.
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
 * Every command that names a generation lower than the promised one is answered with {@link Refused} (W2).
 *
 * <p>A promise is given to an <em>owner</em>: a random number that each life of a WAL quorum draws for itself. Whoever asks for a number that
 * another owner was promised is refused, so that two of them never both have the promise of two Safekeepers, whatever numbers a
 * catalog or a journal gave them. What comes after Establish
 * needs no proof: only the owner that two have promised a number to ever has a Safekeeper established for it.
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
     * Asks never to take WAL from a generation below {@code generation} again, and to promise that number to nobody but
     * {@code ownerToken} (W1, W2). The same owner may repeat it.
     *
     * @param won two Safekeepers were established for this owner: no other can have the promise of two any more, so one that gave
     *            it to another gives it to this one now
     */
    record Promise(TimelineId timeline, int generation, long ownerToken, boolean won, ActorRef<SafekeeperReply> replyTo)
            implements SafekeeperCommand {}

    /**
     * Makes this Safekeeper's WAL exactly {@code history} up to {@code end}: what diverges is cut off, what is missing is
     * fetched from {@code donors}. Needs the promise of {@code generation} to {@code ownerToken}: that it is still there proves that the vote was
     * not lost with a disk; otherwise the answer is {@link SafekeeperReply.Refused}, with the lower number or as taken.
     * There is one choice for one generation, ever. What is missing from before {@code horizon}, the start of a segment not after
     * the quorum position, is in object storage and is not brought, be it of {@code generation} itself.
     *
     * @param unused nobody follows a writer of {@code generation} yet, so nothing after {@code end} was acknowledged: a log that was begun
     *               again after a loss has a vote as soon as it is established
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
     * Follows the writer of {@code generation}, whose WAL continues the established history, until detached or promised
     * away; reconnects by itself, and fills from {@code donors} what the writer no longer has. Repeated, it names new donors.
     *
     * @param store  who is meant: any other store, which may have had the seat before, does nothing
     * @param former stores that had the same seat and may be following this writer still: their connections end first, and they get no
     *               other one, as PostgreSQL would take two of one name for two Safekeepers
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
     * Two of three Safekeepers have the WAL of {@code generation} up to {@code lsn}: it may be served (W4).
     *
     * @param replicas whether read replicas wait for the next position, so that it should be reported sooner
     */
    record QuorumPosition(TimelineId timeline, int generation, Lsn lsn, boolean replicas)
            implements SafekeeperCommand {}

    /** WAL before {@code horizon} is archived, and below a published snapshot: it may be removed (W6). */
    record Trim(TimelineId timeline, int generation, Lsn horizon) implements SafekeeperCommand {}

    /** Stops following the writer of {@code generation}. */
    record Detach(TimelineId timeline, int generation, ActorRef<SafekeeperReply> replyTo)
            implements SafekeeperCommand {}

    /**
     * Begins a timeline again on a Safekeeper that lost it, already promised to {@code generation} and its {@code ownerToken}.
     *
     * @param had it was established there for {@code generation}: one that is there now and never was, is another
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
