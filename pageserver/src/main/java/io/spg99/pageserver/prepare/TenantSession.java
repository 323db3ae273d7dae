package io.spg99.pageserver.prepare;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.spg99.base.socket.ChannelLimit;
import io.spg99.base.socket.SocketSecret;
import io.spg99.pgwire.ClientMessages;
import io.spg99.pgwire.Protocol;
import io.spg99.storage.history.SealRefusedException;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A session that runs the tenant's code. It discards rows and notices as they arrive, whereas PgJDBC would collect any
 * amount of them in memory. All methods block, and an interrupt ends them.
 */
final class TenantSession implements AutoCloseable {

    /** A longer error loses its last fields. */
    private static final int ERROR_BYTES = 128 * 1024;

    /** These override what is stored for the parent's applications. The preparation has a time limit of its own. */
    private static final String OPTIONS = "-c statement_timeout=0 -c transaction_timeout=0 -c idle_session_timeout=0"
            + " -c idle_in_transaction_session_timeout=0 -c default_transaction_read_only=off -c exit_on_error=off"
            + " -c role=none -c local_preload_libraries= -c standard_conforming_strings=on -c client_encoding=UTF8 ";

    private final SocketChannel channel;
    private final DataInputStream in;
    private final String secret;
    private final Duration limit;
    private boolean inTransaction;

    private TenantSession(String secret, Duration limit) throws IOException {
        this.secret = secret;
        this.limit = limit;
        this.channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        this.in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(channel)));
    }

    /**
     * @param options more settings, each with {@code -c}
     * @param limit of the login and of each statement
     */
    static TenantSession open(Path socket, String database, String role, String options, Duration limit)
            throws IOException {
        TenantSession session = new TenantSession(SocketSecret.of(socket), limit);
        try {
            Map<String, String> login = Map.of(
                    "user",
                    role,
                    "database",
                    database,
                    "options",
                    OPTIONS + options,
                    "application_name",
                    "spg99-prepare");
            ChannelLimit.connect(session.channel, socket, limit);
            Optional<StatementError> error = session.exchange(out -> ClientMessages.startup(out, login));
            if (error.isPresent()) {
                throw error.get().refusal("the login for the preparation has failed", "");
            }
            return session;
        } catch (IOException e) {
            session.close();
            throw e;
        }
    }

    /** Returns the statement's error, if it has failed. */
    Optional<StatementError> attempt(String sql) throws IOException {
        return exchange(out -> ClientMessages.query(out, sql));
    }

    /** @param failure begins the message for the user if the statement fails */
    void execute(String sql, String failure) throws IOException {
        Optional<StatementError> error = attempt(sql);
        if (error.isPresent()) {
            throw error.get().refusal(failure, sql);
        }
    }

    boolean isInTransaction() {
        return inTransaction;
    }

    private Optional<StatementError> exchange(Consumer<ByteBuf> message) throws IOException {
        return ChannelLimit.call(channel, limit, () -> {
            send(message);
            return awaitReady();
        });
    }

    private void send(Consumer<ByteBuf> message) throws IOException {
        ByteBuf out = Unpooled.buffer();
        message.accept(out);
        while (out.isReadable()) {
            out.readBytes(channel, out.readableBytes());
        }
    }

    private Optional<StatementError> awaitReady() throws IOException {
        Optional<StatementError> error = Optional.empty();
        for (int type = in.read(); type >= 0; type = in.read()) {
            int length = in.readInt() - Integer.BYTES;
            if (type == Protocol.READY_FOR_QUERY) {
                inTransaction = in.readByte() != 'I';
                return error;
            }
            if (type == Protocol.ERROR_RESPONSE) {
                byte[] fields = in.readNBytes(Math.min(length, ERROR_BYTES));
                error = Optional.of(StatementError.parse(fields));
                length -= fields.length;
            } else if (type == Protocol.AUTHENTICATION) {
                length -= Integer.BYTES;
                if (in.readInt() == Protocol.AUTH_CLEARTEXT) {
                    send(out -> ClientMessages.password(out, secret));
                }
            } else if (type == Protocol.COPY_IN_RESPONSE) {
                throw new SealRefusedException("a prepare script cannot use COPY FROM STDIN: use INSERT");
            }
            in.skipNBytes(length);
        }
        // The server closes the connection after a fatal error.
        return Optional.of(error.orElseThrow(() -> new IOException("the server has closed the connection")));
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
