package io.spg99.server.system;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.machine.OwnAddresses;
import io.spg99.base.socket.UnixSocket;
import io.spg99.base.thread.Delay;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.gateway.lease.GatewayRegistry;
import io.spg99.gateway.lease.Lease;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.lease.LeaseHolder;
import io.spg99.gateway.lease.LeaseMetrics;
import io.spg99.gateway.lease.LeaseSettings;
import io.spg99.gateway.lease.WriterLocation;
import io.spg99.lifecycle.database.Database;
import io.spg99.storage.replication.IdentitySocketFactory;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects one node to the system database, wherever its writer runs. The database sees it as one more Gateway with a
 * lease, and PgJDBC as a socket factory. Opening a connection waits until there is a writer.
 */
public final class SystemWriter implements LeaseHolder, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SystemWriter.class);

    /**
     * PgJDBC creates its socket factories by class name, and passes them one string. That string is the key of this
     * map.
     */
    private static final Map<String, SystemWriter> BY_ID = new ConcurrentHashMap<>();

    /** After this time a caller must try again. */
    private static final Duration CONNECT_LIMIT = Duration.ofSeconds(2);

    private static final Duration ACQUIRE_RETRY = Duration.ofSeconds(1);
    private static final Duration RECONNECT_DELAY = Duration.ofMillis(20);

    /** The node waits this long after a refusal. */
    private static final Duration ASK_AGAIN = Duration.ofMillis(500);

    private final String id = UUID.randomUUID().toString();
    private final TlsIdentity identity;
    /** Completes with the lease, and is replaced when the lease is revoked. Guarded by this object. */
    private CompletableFuture<Lease> lease = new CompletableFuture<>();

    private Optional<ActorRef<GatewayRegistry.Command>> registry = Optional.empty();

    /** The open sockets, with their writer's generation. Closed ones are removed when the next is added. */
    private final Map<Socket, Integer> open = new ConcurrentHashMap<>();

    /** @param identity a Gateway's certificate, with which any role may log in */
    public SystemWriter(TlsIdentity identity) {
        this.identity = identity;
        BY_ID.put(id, this);
    }

    /** @throws IllegalStateException if it is closed; unlike an I/O error, this must not be retried */
    static SystemWriter of(String id) {
        SystemWriter writer = BY_ID.get(id);
        if (writer == null) {
            throw new IllegalStateException("this node has been stopped");
        }
        return writer;
    }

    /** The host in the URL is ignored, and the socket handles encryption itself. */
    public JournalAddress address() {
        return new JournalAddress(
                "jdbc:postgresql://localhost/" + SystemDatabase.NAME
                        // A backend that waits for a lock ends with its connection, so repeated writes do not pile up.
                        + "?options=-c%20client_connection_check_interval%3D1000"
                        + "&sslmode=disable&gssEncMode=disable&assumeMinServerVersion=17&ApplicationName=spg99-node&socketFactory="
                        + SystemSockets.class.getName() + "&socketFactoryArg=" + id + "&authenticationPluginClassName="
                        + SystemPassword.class.getName(),
                SystemDatabase.NAME,
                "");
    }

    /** Begins to ask for the writer, and never stops. */
    public void follow(ActorSystem<?> system, ActorRef<Database.Command> database) {
        ActorRef<GatewayRegistry.Command> asking = Supervisor.of(system)
                .spawn(
                        GatewayRegistry.create(
                                new LeaseSettings("system-writer-" + id, ACQUIRE_RETRY, RECONNECT_DELAY),
                                (ignored, command) -> database.tell(new Database.FromGateway(command)),
                                new LeaseMetrics(new SimpleMeterRegistry()),
                                () -> {}),
                        "system-writer",
                        OnFailure.END_NODE);
        synchronized (this) {
            registry = Optional.of(asking);
        }
        ask();
    }

    private void ask() {
        tell(new GatewayRegistry.Checkout(SystemDatabase.ID, this, 1, false, ClusterClock.now()));
    }

    /** Asks for a new lease, because a lost machine may have had the writer. */
    public void renewLease() {
        tell(GatewayRegistry.RenewAll.INSTANCE);
    }

    private synchronized void tell(GatewayRegistry.Command command) {
        registry.ifPresent(asking -> asking.tell(command));
    }

    @Override
    public synchronized void granted(Lease next) {
        if (!lease.complete(next)) {
            lease = CompletableFuture.completedFuture(next);
        }
    }

    @Override
    public void revoked(int generation, LeaseEvent.Reason reason) {
        forget(generation);
        cut(generation);
        ask();
    }

    /** Closes the sockets of a lost writer. A vanished machine closes none, so their users would wait a long time. */
    private void cut(int generation) {
        open.forEach((socket, of) -> {
            if (of <= generation) {
                try {
                    socket.close();
                } catch (IOException e) {
                    LOG.debug("the connection was closed already", e);
                }
            }
        });
    }

    private synchronized void forget(int generation) {
        if (lease.isDone() && lease.join().generation() <= generation) {
            lease = new CompletableFuture<>();
        }
    }

    @Override
    public void refused(LeaseEvent.Refused refusal) {
        tell(new GatewayRegistry.Return(SystemDatabase.ID, this));
        Delay.of(ASK_AGAIN).run(this::ask);
    }

    /** Does nothing, because the journal must not be read from a server that is not the writer yet. */
    @Override
    public void coming(LeaseEvent.Coming coming) {}

    /** Does nothing, because the system database's profile never changes. */
    @Override
    public void frozen(LeaseEvent.Frozen frozen) {}

    @Override
    public void resumed(LeaseEvent.Resumed resumed) {}

    /** Completes when there is a writer. */
    public synchronized CompletionStage<?> there() {
        return lease.minimalCompletionStage();
    }

    /** Blocks until there is a writer, for a bounded time. */
    Socket connect() throws IOException {
        Lease current = await();
        try {
            return connect(current);
        } catch (IOException e) {
            forget(current.generation());
            tell(new GatewayRegistry.ConnectFailed(SystemDatabase.ID, this, current.generation(), false));
            throw e;
        }
    }

    private Lease await() throws IOException {
        CompletableFuture<Lease> wanted;
        synchronized (this) {
            wanted = lease;
        }
        try {
            return wanted.get(CONNECT_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            // The request may have been lost. A repeated one is answered at once if there is a lease.
            ask();
            throw new ConnectException("the system database has no writer now");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ConnectException("interrupted while waiting for the system database");
        }
    }

    private Socket connect(Lease current) throws IOException {
        WriterLocation writer = current.writer();
        Optional<Path> socket =
                OwnAddresses.socket(writer.host(), writer.socket().map(Path::of));
        if (socket.isPresent()) {
            SystemPassword.onConnecting(socket.get());
            return remembered(connected(new UnixSocket(socket.get()), writer), current);
        }
        Socket plain = remembered(connected(new Socket(), writer), current);
        try {
            plain.setTcpNoDelay(true);
            return IdentitySocketFactory.secure(plain, identity);
        } catch (IOException e) {
            plain.close();
            throw e;
        }
    }

    private Socket remembered(Socket socket, Lease current) {
        open.keySet().removeIf(Socket::isClosed);
        open.put(socket, current.generation());
        return socket;
    }

    private static Socket connected(Socket socket, WriterLocation writer) throws IOException {
        try {
            socket.connect(new InetSocketAddress(writer.host(), writer.port()), (int) CONNECT_LIMIT.toMillis());
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** Callers that still wait for a connection fail. */
    @Override
    public void close() {
        BY_ID.remove(id);
    }
}
