package io.spg99.compute.generation;

import io.spg99.compute.image.BaseImages;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.socket.SocketSecret;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * An {@link AgentSession} that discards everything the server sends. VACUUM and ANALYZE run the tenant's functions in
 * index expressions. These can raise notices and errors of any size and number, which PgJDBC would keep in memory.
 *
 * <p>Every method blocks without a limit. An interrupt closes the connection.
 */
final class QuietSession implements AutoCloseable {

    private static final int PROTOCOL_3_0 = 3 << 16;

    /** The length and the content of the message AuthenticationCleartextPassword. */
    private static final long PASSWORD_REQUEST = (8L << 32) | 3;

    private static final int REQUEST_BYTES = 1 + Long.BYTES;

    private final SocketChannel channel;
    private final DataInputStream in;

    private QuietSession(SocketChannel channel) {
        this.channel = channel;
        this.in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(channel)));
    }

    /** @param options more settings, each with {@code -c} */
    static QuietSession open(Path socket, String database, String options) throws IOException {
        QuietSession session = new QuietSession(SocketChannel.open(UnixDomainSocketAddress.of(socket)));
        try {
            session.logIn(database, options, SocketSecret.of(socket));
            return session;
        } catch (IOException e) {
            session.close();
            throw e;
        }
    }

    private void logIn(String database, String options, String secret) throws IOException {
        byte[] parameters = terminated(String.join(
                "\0",
                "user\0" + BaseImages.SUPERUSER,
                "database\0" + database,
                "application_name\0" + AgentSession.APPLICATION,
                "client_encoding\0UTF8",
                "options\0" + AgentSession.settings(options) + "\0"));
        int length = 2 * Integer.BYTES + parameters.length;
        send(ByteBuffer.allocate(length).putInt(length).putInt(PROTOCOL_3_0).put(parameters));
        in.mark(REQUEST_BYTES);
        if (in.readByte() == 'R' && in.readLong() == PASSWORD_REQUEST) {
            send('p', secret);
        } else {
            in.reset();
        }
        awaitReady();
    }

    /** Returns false if the command has failed. The session can then run the next one. */
    boolean execute(String command) throws IOException {
        send('Q', command);
        return awaitReady();
    }

    private void send(char type, String content) throws IOException {
        byte[] text = terminated(content);
        int length = Integer.BYTES + text.length;
        send(ByteBuffer.allocate(1 + length).put((byte) type).putInt(length).put(text));
    }

    /** Skips all messages up to ReadyForQuery, and returns whether none of them was an ErrorResponse. */
    private boolean awaitReady() throws IOException {
        boolean succeeded = true;
        byte type;
        do {
            type = in.readByte();
            in.skipNBytes(in.readInt() - Integer.BYTES);
            succeeded &= type != 'E';
        } while (type != 'Z');
        return succeeded;
    }

    private void send(ByteBuffer message) throws IOException {
        message.flip();
        while (message.hasRemaining()) {
            channel.write(message);
        }
    }

    private static byte[] terminated(String text) {
        return (text + "\0").getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
