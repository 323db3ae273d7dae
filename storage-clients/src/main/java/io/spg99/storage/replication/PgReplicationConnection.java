package io.spg99.storage.replication;

import io.spg99.base.machine.OwnAddresses;
import io.spg99.base.socket.SocketSecret;
import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.postgresql.Driver;
import org.postgresql.PGProperty;
import org.postgresql.copy.CopyDual;
import org.postgresql.jdbc.PgConnection;

/**
 * A replication connection of PgJDBC: TLS with client certificate, or a Unix socket. Holds the only strong reference to the
 * {@code PgConnection}, which PgJDBC would otherwise close while its stream is being read.
 */
public final class PgReplicationConnection implements ReplicationConnection {

    private static final Driver DRIVER = new Driver();
    private static final long POSTGRES_EPOCH_MICROS =
            Instant.parse("2000-01-01T00:00:00Z").toEpochMilli() * 1000;
    private static final int STATUS_LENGTH = 34;

    /** SQLSTATE of "replication slot already exists". */
    private static final String DUPLICATE_OBJECT = "42710";

    /** How soon a status that waits at the fence notices that its connection was cut. */
    private static final Duration LOOK_FOR_CUT = Duration.ofMillis(100);

    private final PgConnection connection;
    private final Socket socket;
    private final @Nullable CommitFence fence;
    private volatile boolean isCut;
    private @Nullable CopyDual copy;

    private PgReplicationConnection(PgConnection connection, Socket socket, @Nullable CommitFence fence) {
        this.fence = fence;
        this.connection = connection;
        this.socket = socket;
    }

    public static ReplicationConnection open(ReplicationTarget target) throws ReplicationException {
        return open(target, null);
    }

    /** Returns a connector whose connections report a position only while the fence is open. */
    public static Connector behind(CommitFence fence) {
        return target -> open(target, fence);
    }

    private static ReplicationConnection open(ReplicationTarget target, @Nullable CommitFence fence)
            throws ReplicationException {
        Properties properties = new Properties();
        PGProperty.USER.set(properties, target.user());
        PGProperty.APPLICATION_NAME.set(properties, target.applicationName());
        PGProperty.REPLICATION.set(properties, "true");
        if (!target.group().isFirst()) {
            PGProperty.OPTIONS.set(properties, ReplicationTarget.optionsOf(target.group()));
        }
        // Avoids the queries with which PgJDBC would detect the server version.
        PGProperty.ASSUME_MIN_SERVER_VERSION.set(properties, "17");
        PGProperty.PREFER_QUERY_MODE.set(properties, "simple");
        PGProperty.GSS_ENC_MODE.set(properties, "disable");
        Optional<Path> unixSocket = OwnAddresses.socket(target.host(), target.socket());
        if (unixSocket.isPresent()) {
            PGProperty.SSL_MODE.set(properties, "disable");
            PGProperty.PASSWORD.set(properties, SocketSecret.of(unixSocket.get()));
            PGProperty.SOCKET_FACTORY_ARG.set(properties, unixSocket.get().toString());
        } else {
            IdentitySocketFactory.set(properties, target.identity());
            TappedSocketFactory.redirectTo(new InetSocketAddress(target.host(), target.port()));
        }
        PGProperty.CONNECT_TIMEOUT.set(properties, seconds(target.connectTimeout()));
        PGProperty.SOCKET_TIMEOUT.set(properties, seconds(target.silence()));
        PGProperty.SOCKET_FACTORY.set(properties, TappedSocketFactory.class.getName());
        String where = "host=" + target.host() + " port=" + target.port();
        try {
            // PgJDBC never forgets an address, and each generation has a new port. So only the socket knows the real
            // one.
            Connection opened = DRIVER.connect("jdbc:postgresql://localhost/wal", properties);
            Socket socket = TappedSocketFactory.take();
            if (opened == null || socket == null) {
                throw new ReplicationException("PgJDBC made no connection: " + where);
            }
            return new PgReplicationConnection(opened.unwrap(PgConnection.class), socket, fence);
        } catch (SQLException e) {
            closeQuietly(TappedSocketFactory.take());
            // PgJDBC's message for a refused connection has the address of the URL.
            SQLException cause = e.getCause() instanceof ConnectException refused
                    ? new SQLException(refused.getMessage(), e.getSQLState(), refused)
                    : e;
            throw new ReplicationException("cannot connect: " + where, cause);
        }
    }

    private static int seconds(Duration duration) {
        return (int) Math.max(1, duration.toSeconds());
    }

    @Override
    public Identity identify() throws ReplicationException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("IDENTIFY_SYSTEM")) {
            if (!row.next()) {
                throw new ReplicationException("IDENTIFY_SYSTEM gave no answer");
            }
            return new Identity(Long.parseUnsignedLong(string(row, 1)), row.getInt(2), Lsn.parse(string(row, 3)));
        } catch (SQLException e) {
            throw new ReplicationException("IDENTIFY_SYSTEM failed", e);
        } catch (IllegalArgumentException e) {
            throw new ReplicationException("IDENTIFY_SYSTEM gave a malformed answer: " + e.getMessage());
        }
    }

    /** Uses a temporary slot, which has a unique name, lasts as long as its connection, and retains no WAL. */
    @Override
    public void claim(String name) throws ReplicationException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("CREATE_REPLICATION_SLOT " + name + " TEMPORARY PHYSICAL");
        } catch (SQLException e) {
            throw new ReplicationException("the previous connection of " + name + " is still open", e);
        }
    }

    /**
     * Uses a permanent slot of that name, which retains no WAL. A second slot, created after it, distinguishes it from
     * the temporary slot of a connection. One without the other is left from a failed attempt, and is created again.
     */
    @Override
    public void shutOut(String name) throws ReplicationException {
        String proof = name + "_out";
        if (hasSlot(proof)) {
            return;
        }
        try (Statement statement = connection.createStatement()) {
            if (hasSlot(name)) {
                statement.execute("DROP_REPLICATION_SLOT " + name);
            }
            statement.execute("CREATE_REPLICATION_SLOT " + name + " PHYSICAL");
            statement.execute("CREATE_REPLICATION_SLOT " + proof + " PHYSICAL");
        } catch (SQLException e) {
            throw new ReplicationException("a connection of " + name + ", which was replaced, is still open", e);
        }
    }

    private boolean hasSlot(String name) throws ReplicationException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("READ_REPLICATION_SLOT " + name)) {
            return row.next() && row.getString(1) != null;
        } catch (SQLException e) {
            throw new ReplicationException("READ_REPLICATION_SLOT " + name + " failed", e);
        }
    }

    @Override
    public void ensureSlot(String name) throws ReplicationException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("CREATE_REPLICATION_SLOT " + name + " PHYSICAL (RESERVE_WAL)");
        } catch (SQLException e) {
            if (!DUPLICATE_OBJECT.equals(e.getSQLState())) {
                throw new ReplicationException("CREATE_REPLICATION_SLOT " + name + " failed", e);
            }
        }
    }

    @Override
    public @Nullable Lsn slotPosition(String name) throws ReplicationException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("READ_REPLICATION_SLOT " + name)) {
            String position = row.next() ? row.getString(2) : null;
            return position == null ? null : Lsn.parse(position);
        } catch (SQLException e) {
            throw new ReplicationException("READ_REPLICATION_SLOT " + name + " failed", e);
        }
    }

    private static String string(ResultSet row, int column) throws SQLException {
        String value = row.getString(column);
        return value == null ? "" : value;
    }

    @Override
    public void start(Lsn from, int generation) throws ReplicationException {
        start("", from, generation);
    }

    @Override
    public void startWithSlot(String name, Lsn from, int generation) throws ReplicationException {
        start("SLOT " + name + " ", from, generation);
    }

    private void start(String slot, Lsn from, int generation) throws ReplicationException {
        try {
            copy = connection
                    .getCopyAPI()
                    .copyDual("START_REPLICATION " + slot + "PHYSICAL " + from + " TIMELINE " + generation);
        } catch (SQLException e) {
            throw new ReplicationException(
                    "START_REPLICATION at " + from + " of generation=" + generation + " failed", e);
        }
    }

    @Override
    public @Nullable ReplicationMessage receive() throws ReplicationException {
        return read(true);
    }

    @Override
    public @Nullable ReplicationMessage poll() throws ReplicationException {
        return read(false);
    }

    private @Nullable ReplicationMessage read(boolean block) throws ReplicationException {
        if (copy == null || !copy.isActive()) {
            return null;
        }
        try {
            byte[] bytes = copy.readFromCopy(block);
            return bytes == null ? null : decode(ByteBuffer.wrap(bytes));
        } catch (SQLException e) {
            throw new ReplicationException("stream broken", e);
        }
    }

    private static ReplicationMessage decode(ByteBuffer message) throws ReplicationException {
        byte type = message.hasRemaining() ? message.get() : 0;
        if (type == 'w' && message.remaining() >= 24) {
            Lsn at = new Lsn(message.getLong());
            message.position(message.position() + 16); // server's end and clock
            return new ReplicationMessage.Wal(at, message.slice());
        }
        if (type == 'k' && message.remaining() >= 17) {
            Lsn end = new Lsn(message.getLong());
            message.position(message.position() + 8); // server's clock
            return new ReplicationMessage.Keepalive(end, message.get() != 0);
        }
        throw new ReplicationException("malformed replication message: type=" + type + " length=" + message.limit());
    }

    @Override
    public void status(Lsn flushed) throws ReplicationException {
        if (fence != null) {
            awaitOpen(fence);
        }
        send(flushed, false);
    }

    private void awaitOpen(CommitFence closing) throws ReplicationException {
        try {
            while (!closing.isOpen()) {
                if (isCut) {
                    throw new ReplicationException("the connection was cut while acknowledgements were held back");
                }
                closing.await(LOOK_FOR_CUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ReplicationException("interrupted while acknowledgements were held back");
        }
    }

    @Override
    public void confirm(Lsn flushed) throws ReplicationException {
        send(flushed, true);
        ReplicationMessage message = receive();
        while (message instanceof ReplicationMessage.Wal) {
            message = receive();
        }
        if (message == null) {
            throw new ReplicationException("the server ended the stream");
        }
    }

    private void send(Lsn flushed, boolean replyRequested) throws ReplicationException {
        if (copy == null || !copy.isActive()) {
            return;
        }
        ByteBuffer status = ByteBuffer.allocate(STATUS_LENGTH);
        status.put((byte) 'r')
                .putLong(flushed.value())
                .putLong(flushed.value())
                .putLong(flushed.value())
                .putLong(System.currentTimeMillis() * 1000 - POSTGRES_EPOCH_MICROS)
                .put((byte) (replyRequested ? 1 : 0));
        try {
            copy.writeToCopy(status.array(), 0, STATUS_LENGTH);
            copy.flushCopy();
        } catch (SQLException e) {
            throw new ReplicationException("cannot send status", e);
        }
    }

    @Override
    public void cut() {
        isCut = true;
        closeQuietly(socket);
    }

    private static void closeQuietly(@Nullable Socket socket) {
        if (socket != null) {
            try {
                socket.close();
            } catch (IOException e) {
                // Nothing is left to be done with a socket that cannot be closed.
            }
        }
    }

    @Override
    public void close() {
        cut();
        try {
            connection.close();
        } catch (SQLException e) {
            // The socket is closed already, and that is what counts.
        }
    }
}
