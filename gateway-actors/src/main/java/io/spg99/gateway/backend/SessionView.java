package io.spg99.gateway.backend;

import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.client.RecentRequests;
import io.spg99.gateway.console.PoolLook;
import io.spg99.gateway.login.TemporaryLogin;
import io.spg99.gateway.session.PinReason;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What a pool can read of a client session. All calls are made on the pool's event loop. */
public interface SessionView {

    /** How well a free server connection suits a session, from worst to best. */
    enum Fit {
        /**
         * It belongs to another role, a reservation excludes it, or the session would notice what other sessions have left
         * there.
         */
        UNUSABLE,
        /** Settings, statements or the temporary login must be restored, which takes round trips. */
        NEEDS_RESTORE,
        NEEDS_SEQUENCE_VALUES,
        EXACT
    }

    // ---- fixed at the login

    ClientRole role();

    /** Returns the startup packet, as a dedicated backend gets it. */
    Map<String, String> parameters();

    String id();

    /** Whether this is a replication connection. Such a session is always dedicated. */
    boolean replicates();

    /** Whether the session counts as activity of the database. */
    boolean counted();

    /** The name is the one that the session has now, which a SET may have changed. */
    ClientOrigin origin();

    /** Returns the temporary login that the client has used, if any. */
    Optional<TemporaryLogin> temporaryLogin();

    // ---- server connections

    boolean dedicated();

    Reservation.Holder reservation();

    /** Whether the session uses only the connection whose process ID it has asked for. */
    boolean hasReservation();

    Fit fit(ServerConnection server);

    /** Whether the session keeps its server connection between transactions. */
    boolean pinned();

    long waitingSinceNanos();

    long waitedNanos();

    // ---- what it is doing

    /** Whether a transaction, or a request of the Gateway, is in progress on the session's server connection. */
    boolean running();

    /**
     * Whether this replication connection loses nothing if it ends now, because its consumer can continue from the slot.
     * A consumer that copies its tables cannot get the snapshot of its slot again.
     */
    boolean isResumableConsumer();

    boolean hasExportedSnapshot();

    /** Returns the host that the client connects from, or null if it is unknown. */
    @Nullable
    String host();

    boolean waits();

    /** Whether the session's next request would begin a transaction on the server connection that it is pinned to. */
    boolean pinnedBetweenTransactions();

    boolean hasUnforwardedInput();

    boolean idleInTransaction();

    /** Whether the session cannot move to another writer now. */
    boolean blocksSwitchover();

    // ---- sleep of the database

    /**
     * Notes that the client has logged in or has sent something. This is the only method that changes the session.
     *
     * @return false if a request was already noted within {@link RecentRequests#RESOLUTION_MILLIS}
     */
    boolean noteRequest(long nowMillis);

    /** Whether the session asks for nothing, and would lose nothing if the database went to sleep. */
    boolean allowsSleep();

    /** Whether a sleeping database must wake for this session. It need not for a listener, as nothing notifies. */
    boolean wakesDatabase();

    // ---- LISTEN

    boolean listens();

    /** Whether the session has LISTEN channels but no server connection, and so would miss a notification. */
    boolean listenPending();

    /** Whether notifications that were committed before this freeze may still be undelivered. */
    boolean needsNotificationFlush(int freeze);

    // ---- lists of clients

    /** Whether the client has gone. Its session stays in the pool until its query has ended. */
    boolean isAbandoned();

    /** Returns the ID by which the API lists and ends the client. IDs sort by the time of the connection. */
    String clientId();

    Instant lastRequest();

    /** Returns the server connection that the session uses or has reserved. */
    Optional<ServerConnection> server();

    /** Returns what keeps the session on its server connection. */
    Set<PinReason> pins();

    PoolLook.Client look();
}
