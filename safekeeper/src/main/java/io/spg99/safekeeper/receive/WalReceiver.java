package io.spg99.safekeeper.receive;

import io.spg99.base.thread.Threads;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.record.MalformedWalException;
import io.spg99.safekeeper.log.LogFailedException;
import io.spg99.safekeeper.log.SupersededException;
import io.spg99.safekeeper.log.TimelineLog;
import io.spg99.storage.replication.ReplicationConnection;
import io.spg99.storage.replication.ReplicationException;
import io.spg99.storage.replication.ReplicationMessage;
import io.spg99.storage.replication.ReplicationTarget;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.WalFetch;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.storage.safekeeper.WriterNames;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Follows the writer of one generation on its own thread, until it is stopped or a higher generation is promised. It
 * takes the WAL that has arrived, makes it durable with one sync, and acknowledges it at once. It reconnects by itself.
 *
 * <p>Stopping only closes the connection. The log, not this thread, ensures that no byte is taken afterwards (W2).
 */
public final class WalReceiver {

    /** Receives the receiver's events on its thread, and must not block. */
    public interface Listener {

        /** Reports that a stream has begun or ended. */
        void following(WalReceiver receiver, boolean up);

        /** The durable position has moved, or the log has become full, or has room again. */
        void progress(WalReceiver receiver);

        /** The writer has removed the next WAL that is needed, and no peer has it. The receiver retries. */
        void stranded(WalReceiver receiver, Lsn at);

        /** The log can take no more; the receiver has ended. */
        void failed(WalReceiver receiver, LogFailedException reason);
    }

    /**
     * @param id       of the store
     * @param former   stores that had the same seat and may follow the same writer still
     * @param identity this Safekeeper's certificate, common name {@link TlsIdentity#SAFEKEEPER}
     */
    public record Self(SafekeeperId id, List<SafekeeperId> former, TlsIdentity identity, SafekeeperGroup group) {}

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

    /** PostgreSQL sends a keepalive at half of wal_sender_timeout (10 s). */
    private static final Duration SILENCE = Duration.ofSeconds(15);

    /** A write to a working disk ends within this time. */
    private static final Duration STALL = Duration.ofSeconds(1);

    /** A stream that lasts this long is healthy, even if its writer writes nothing. */
    private static final Duration HEALTHY = Duration.ofSeconds(5);

    /** The most bytes between two syncs, so that a busy writer does not wait forever for an acknowledgement. */
    private static final int MOST_PER_SYNC = 4 << 20;

    /** While the log is full, the interval of keepalives to the writer and of checks for free space. */
    private static final Duration ROOM_INTERVAL = Duration.ofMillis(500);

    private static final Logger LOG = LoggerFactory.getLogger(WalReceiver.class);

    private final Self self;
    private final TimelineLog log;
    private final TimelineId timeline;
    private final int generation;
    private final WriterAddress writer;
    private final ReplicationTarget target;
    private final QuorumSlot slot;
    private final Listener listener;
    private final WalFetch fetch;
    private final ReplicationConnection.Connector connector;
    private final Threads threads;
    private final long maxWal;
    private final Threads.Gate stopped;

    private final ReceiverBackoff backoff = new ReceiverBackoff();

    private volatile List<WalSource> donors;
    private volatile @Nullable ReplicationConnection current;
    /** Since when the thread has been at work on its log; empty while it waits for the writer. */
    private volatile OptionalLong workingSince = OptionalLong.empty();

    /** It never goes back, so a stream that breaks at the same place again and again makes no progress. */
    private volatile Lsn received = Lsn.ZERO;

    private String lastTrouble = "";

    /** @param maxWal bytes of WAL at which no more is taken, see {@link TimelineLog#isFull} */
    public WalReceiver(
            Self self,
            TimelineLog log,
            int generation,
            WriterAddress writer,
            List<WalSource> donors,
            Listener listener,
            ReplicationConnection.Connector connector,
            Threads threads,
            long maxWal) {
        this.self = self;
        this.log = log;
        this.timeline = log.base().timeline();
        this.generation = generation;
        this.writer = writer;
        this.target = new ReplicationTarget(
                writer.host(),
                writer.port(),
                WriterNames.SAFEKEEPER_ROLE,
                self.id().seat().value(),
                self.identity(),
                CONNECT_TIMEOUT,
                SILENCE,
                writer.socket(),
                self.group());
        this.donors = List.copyOf(donors);
        this.listener = listener;
        this.fetch = new WalFetch(timeline, self.identity(), self.id().seat().value(), connector, threads);
        this.connector = connector;
        this.threads = threads;
        this.maxWal = maxWal;
        this.stopped = threads.gate();
        this.slot = new QuorumSlot(self, target, generation, connector, threads, stopped);
    }

    public int generation() {
        return generation;
    }

    public WriterAddress writer() {
        return writer;
    }

    public void start() {
        threads.start("spg99-" + self.id() + "-" + timeline, this::run);
    }

    /** Sets the peers to ask for WAL that the writer no longer has. */
    public void donors(List<WalSource> now) {
        donors = List.copyOf(now);
    }

    /** Two Safekeepers have everything before {@code lsn}: the writer need not keep it. Does not block. */
    public void quorum(Lsn lsn) {
        slot.quorum(lsn);
    }

    /** Cuts the connection and ends the thread soon; does not wait. */
    public void stop() {
        stopped.open();
        fetch.cancel();
        ReplicationConnection connection = current;
        if (connection != null) {
            connection.cut();
        }
    }

    /** Returns true if the writer's WAL would have to wait for this Safekeeper's disk, or for a peer. */
    public boolean isStalled() {
        OptionalLong since = workingSince;
        return since.isPresent() && threads.nanoTime() - since.getAsLong() > STALL.toNanos();
    }

    /** Returns the end of the bytes that the writer has sent, whether or not they are durable or end with a record. */
    public Lsn received() {
        return received;
    }

    /** Returns true if the log takes no WAL from this writer at present. */
    public boolean isFull() {
        return writer.system() ? log.isFullForSystem(maxWal) : log.isFull(maxWal);
    }

    private void beginWork() {
        workingSince = OptionalLong.of(threads.nanoTime());
    }

    private void endWork() {
        workingSince = OptionalLong.empty();
    }

    private boolean isStopped() {
        return stopped.isOpen();
    }

    private void run() {
        try {
            while (!isStopped()) {
                attempt();
                endWork();
                if (stopped.await(backoff.next().toMillis())) {
                    return;
                }
            }
        } catch (SupersededException e) {
            LOG.info("timeline={} safekeeper={} stops following: {}", timeline, self.id(), e.getMessage());
        } catch (LogFailedException e) {
            if (!isStopped()) {
                listener.failed(this, e);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Runs one connection from start to end. It returns normally if a retry makes sense. */
    private void attempt() throws SupersededException, LogFailedException, InterruptedException {
        try {
            follow();
            trouble("the writer ended the stream");
        } catch (SupersededException | LogFailedException e) {
            throw e;
        } catch (ReplicationException e) {
            trouble(String.valueOf(e.getMessage()));
            if (e.walRemoved()) {
                beginWork();
                fill();
            }
        } catch (MalformedWalException e) {
            LOG.warn(
                    "timeline={} safekeeper={} generation={} sent invalid WAL: {}",
                    timeline,
                    self.id(),
                    generation,
                    e.getMessage());
        } catch (IOException e) {
            trouble(String.valueOf(e.getMessage()));
        }
    }

    /** Logs a problem once, not at every attempt. */
    private void trouble(String what) {
        if (!isStopped() && !what.equals(lastTrouble)) {
            LOG.info(
                    "timeline={} safekeeper={} generation={} is not followed: {}",
                    timeline,
                    self.id(),
                    generation,
                    what);
            lastTrouble = what;
        }
    }

    private void follow() throws IOException, InterruptedException {
        try (ReplicationConnection connection = connector.open(target)) {
            current = connection;
            if (isStopped()) {
                return;
            }
            connection.claim(slotOf(self.id()));
            for (SafekeeperId former : self.former()) {
                connection.shutOut(slotOf(former));
            }
            ReplicationConnection.Identity identity = connection.identify();
            check(identity);
            beginWork();
            log.voteFrom(generation, identity.position());
            endWork();
            // This precedes streaming, so that a ready writer always has the slot.
            QuorumSlot.ensure(connection);
            beginWork();
            Lsn from = log.follow(generation);
            endWork();
            connection.start(from, generation);
            // The fence may hold this back.
            beginWork();
            connection.status(from);
            endWork();
            // Every wake passes here, so only the end of a logged problem is worth a line.
            LOG.atLevel(lastTrouble.isEmpty() ? Level.DEBUG : Level.INFO)
                    .log(
                            "timeline={} safekeeper={} follows generation={} from {}",
                            timeline,
                            self.id(),
                            generation,
                            from);
            listener.following(this, true);
            stream(connection);
        } finally {
            current = null;
            listener.following(this, false);
        }
    }

    /** Returns a slot name that is unique to the store, so that a replacement can hold the slot of its predecessor. */
    private static String slotOf(SafekeeperId store) {
        return store.value().replace('-', '_');
    }

    private void check(ReplicationConnection.Identity writerIdentity) throws ReplicationException {
        long expected = log.base().systemIdentifier();
        if (writerIdentity.systemIdentifier() != expected || writerIdentity.generation() != generation) {
            throw new ReplicationException(("not the writer of this generation:"
                            + " system identifier expected=%s actual=%s, generation expected=%d actual=%d")
                    .formatted(
                            Long.toUnsignedString(expected),
                            Long.toUnsignedString(writerIdentity.systemIdentifier()),
                            generation,
                            writerIdentity.generation()));
        }
    }

    // The yield is only a hint to a busy machine, and correctness does not depend on it.
    @SuppressWarnings("ThreadPriorityCheck")
    private void stream(ReplicationConnection connection) throws IOException, InterruptedException {
        long began = threads.nanoTime();
        awaitRoom(connection);
        ReplicationMessage message = connection.receive();
        while (message != null && !isStopped()) {
            beginWork();
            int taken = 0;
            boolean yielded = false;
            boolean reply = false;
            while (message != null) {
                switch (message) {
                    case ReplicationMessage.Wal wal -> {
                        int length = wal.bytes().remaining();
                        taken += length;
                        log.append(generation, wal.at(), wal.bytes());
                        received = Lsn.max(received, wal.at().plus(length));
                    }
                    case ReplicationMessage.Keepalive alive -> reply |= alive.replyRequested();
                }
                message = taken < MOST_PER_SYNC ? poll(connection) : null;
                if (message == null && taken > 0 && taken < MOST_PER_SYNC && !yielded) {
                    // When CPUs are scarce, backends that are about to commit run first, and one sync covers them too.
                    yielded = true;
                    Thread.yield();
                    message = poll(connection);
                }
            }
            if (taken > 0 || reply) {
                connection.status(log.flush());
            }
            if (taken > 0) {
                listener.progress(this);
            }
            // The start of the stream proves nothing, because the writer looks for the WAL only afterwards.
            if (taken > 0 || threads.nanoTime() - began > HEALTHY.toNanos()) {
                healthy();
            }
            awaitRoom(connection);
            endWork();
            message = connection.receive();
        }
    }

    /**
     * Waits for the rest of a message that has begun to arrive. That wait does not count as a stall of this Safekeeper.
     */
    private @Nullable ReplicationMessage poll(ReplicationConnection connection) throws ReplicationException {
        endWork();
        ReplicationMessage message = connection.poll();
        beginWork();
        return message;
    }

    /**
     * Reads nothing while the log is full. The writer's walsender then waits, and so do all commits if another
     * Safekeeper is also full. Positions are still sent, or the writer would take the silence for a lost connection.
     */
    private void awaitRoom(ReplicationConnection connection) throws IOException, InterruptedException {
        if (isStopped() || !isFull()) {
            return;
        }
        if (log.isDiskFull()) {
            LOG.warn("timeline={} safekeeper={} takes no more WAL, because its disk is full", timeline, self.id());
        } else {
            TimelineLog.View held = log.view();
            LOG.warn(
                    "timeline={} safekeeper={} takes no more WAL until the next"
                            + " snapshot: {}..{} is in no snapshot, limit={}",
                    timeline,
                    self.id(),
                    held.horizon(),
                    held.flushed(),
                    maxWal);
        }
        listener.progress(this);
        while (isFull()) {
            if (stopped.await(ROOM_INTERVAL.toMillis())) {
                return;
            }
            connection.status(log.view().flushed());
        }
        LOG.info("timeline={} safekeeper={} takes WAL again", timeline, self.id());
        listener.progress(this);
    }

    private void healthy() {
        backoff.reset();
        lastTrouble = "";
    }

    /** Takes from a peer what the writer has removed already. */
    private void fill() throws SupersededException, LogFailedException {
        for (WalSource donor : donors) {
            try {
                ReplicationConnection.Identity peer = fetch.identify(donor);
                Lsn from = log.follow(generation);
                if (peer.generation() == generation && peer.position().isAfter(from)) {
                    fetch.fetch(
                            List.of(donor),
                            log.lineage(),
                            from,
                            peer.position(),
                            (at, bytes) -> log.appendCopy(generation, at, bytes));
                    Lsn flushed = log.flush();
                    listener.progress(this);
                    LOG.info(
                            "timeline={} safekeeper={} copied missing WAL from {} up to {}",
                            timeline,
                            self.id(),
                            donor.safekeeper(),
                            flushed);
                    healthy();
                    return;
                }
            } catch (SupersededException | LogFailedException e) {
                throw e;
            } catch (IOException e) {
                trouble("cannot copy missing WAL from " + donor.safekeeper() + ": " + e.getMessage());
                if (log.isDiskFull()) {
                    // It is not stranded, because the peer may have the WAL.
                    return;
                }
            }
        }
        listener.stranded(this, log.view().flushed());
    }
}
