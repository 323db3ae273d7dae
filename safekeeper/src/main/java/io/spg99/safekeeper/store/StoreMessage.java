package io.spg99.safekeeper.store;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.StorageMessage;
import io.spg99.storage.safekeeper.TimelineBase;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The membership and refill messages between Safekeepers. A "store" is the data directory of a Safekeeper, and a "seat"
 * is its ID.
 *
 * <pre>
 * Hello    -> Hello      who has the seats; now and then, and whenever that changes
 * Ask      -> Listed     which timelines a store has a vote in, a page at a time
 * Describe -> Described  what somebody who lacks one needs to be given it
 * </pre>
 */
public sealed interface StoreMessage extends StorageMessage {

    /**
     * A store's report of the seats.
     *
     * @param store the sender
     * @param seats the seats as the sender has them on its disk
     * @param lacks the sender lacks a timeline that both others have
     * @param asks the sender wants a Hello in return
     * @param writers how many writers the sender follows; empty from builds that do not report it
     */
    record Hello(
            String store,
            Seats seats,
            boolean lacks,
            boolean asks,
            Optional<Integer> writers,
            ActorRef<StoreMessage> from)
            implements StoreMessage {}

    /** @param after the last name of the page before; empty for the first page */
    record Ask(String after, ActorRef<Listed> replyTo) implements StoreMessage {}

    /** @param more there may be others after the last of these */
    record Listed(List<TimelineId> timelines, boolean more) implements StorageMessage {}

    record Describe(TimelineId timeline, ActorRef<Described> replyTo) implements StoreMessage {}

    /**
     * @param base  empty if it has no vote in that timeline
     * @param quiet nobody writes to it, or prepares to
     */
    record Described(Optional<TimelineBase> base, int promised, boolean quiet) implements StorageMessage {}

    /** The actor's own timers and adapted messages. */
    non-sealed interface Private extends StoreMessage {}
}
