package io.spg99.storage.quorum;

import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply.Position;
import io.spg99.storage.safekeeper.SafekeeperReply.Promised;
import io.spg99.storage.safekeeper.WalSource;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What the proposer knows about one member of the quorum, such as {@code sk1}. The member's ID is its seat. The data
 * directory that holds the seat is its store, and a new store replaces one whose disk was lost.
 */
final class Acceptor {

    private final SafekeeperId seat;

    // These fields outlast a ballot.

    /** The newest store of this seat that any reply has named. */
    private @Nullable SafekeeperId store;

    /** The address at which the acceptor serves WAL. */
    private @Nullable WalSource source;

    /** The last flush position that the acceptor has reported, in any ballot. */
    private @Nullable Lsn flushed;

    /** Where its WAL ends, if neither the writer nor a peer has the WAL that follows. */
    private @Nullable Lsn strandedAt;

    // These fields belong to the current ballot.

    /** Replaced stores that may still follow this ballot's writer. */
    private final Set<SafekeeperId> formerStores = new TreeSet<>();

    /** Its reply in phase 1. Only such a promise is a vote in the choice. */
    private @Nullable Promised promise;

    /** It has the promise on its disk, because it has promised or was restored with the promise. */
    private boolean holdsPromise;

    /** It has accepted the choice: its WAL equals the chosen history up to the recovery LSN. */
    private boolean established;

    private boolean onceEstablished;

    /** It does not know the timeline although it should, so its disk was lost. */
    private boolean lost;

    /** It has confirmed its promise and its WAL after the proposer found another acceptor lost. */
    private boolean confirmed;

    /** Its last report while it follows the writer. */
    private @Nullable Position position;

    private RequestOutcome outcome = new RequestOutcome();

    Acceptor(SafekeeperId seat) {
        this.seat = seat;
    }

    // ---- changes

    void beginRequest() {
        outcome = new RequestOutcome();
    }

    void beginBallot() {
        withdraw();
        formerStores.clear();
        onceEstablished = false;
        lost = false;
        confirmed = false;
    }

    void setStore(SafekeeperId newest) {
        store = newest;
    }

    /** Forgets the replies of a store that was replaced, apart from those that {@link #withdraw} forgets. */
    void forgetStore() {
        outcome.forgetAnswer();
        onceEstablished = false;
        lost = false;
        confirmed = false;
        source = null;
        flushed = null;
        strandedAt = null;
    }

    void addFormerStore(SafekeeperId former) {
        formerStores.add(former);
    }

    /** Takes back its vote, because it turns out not to hold the promise. */
    void withdraw() {
        promise = null;
        holdsPromise = false;
        established = false;
        position = null;
    }

    void onPromised(Promised reply) {
        promise = reply;
        onHoldsPromise();
        source = reply.source();
        flushed = reply.flushed();
    }

    void onHoldsPromise() {
        holdsPromise = true;
        lost = false;
    }

    void onEstablished(Lsn end) {
        established = true;
        onceEstablished = true;
        flushed = flushed == null ? end : Lsn.max(flushed, end);
    }

    /** The next poll establishes it again, if there is still a choice. */
    void clearEstablished() {
        established = false;
    }

    void onLost() {
        lost = true;
    }

    void setConfirmed(boolean value) {
        confirmed = value;
    }

    void setSource(WalSource address) {
        source = address;
    }

    void onPosition(Position reply) {
        flushed = reply.flushed();
        position = reply;
        source = reply.source();
        if (strandedAt != null && reply.flushed().isAfter(strandedAt)) {
            strandedAt = null;
        }
    }

    void forgetPosition() {
        position = null;
    }

    void setStrandedAt(@Nullable Lsn end) {
        strandedAt = end;
    }

    // ---- queries

    SafekeeperId seat() {
        return seat;
    }

    @Nullable
    SafekeeperId store() {
        return store;
    }

    List<SafekeeperId> formerStores() {
        return List.copyOf(formerStores);
    }

    @Nullable
    WalSource source() {
        return source;
    }

    @Nullable
    Lsn flushed() {
        return flushed;
    }

    Lsn flushedOr(Lsn unknown) {
        return flushed == null ? unknown : flushed;
    }

    @Nullable
    Lsn strandedAt() {
        return strandedAt;
    }

    @Nullable
    Promised promise() {
        return promise;
    }

    boolean hasPromised() {
        return promise != null;
    }

    boolean holdsPromise() {
        return holdsPromise;
    }

    boolean isEstablished() {
        return established;
    }

    boolean wasOnceEstablished() {
        return onceEstablished;
    }

    boolean isLost() {
        return lost;
    }

    boolean hasConfirmed() {
        return confirmed;
    }

    @Nullable
    Position position() {
        return position;
    }

    RequestOutcome outcome() {
        return outcome;
    }
}
