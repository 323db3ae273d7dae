package io.spg99.storage.agent;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.spg99.base.socket.ChannelLimit;
import io.spg99.base.socket.SocketSecret;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A session over a server's Unix socket that discards most of what the server sends. A tenant's code can return rows and
 * raise notices of any size and number, which PgJDBC would keep in memory.
 *
 * <p>Every method blocks. The session's limit or an interrupt closes the connection.
 */
public final class QuietSession implements AutoCloseable {

    private static final int PROTOCOL_3_0 = 3 << 16;
    private static final int CLEARTEXT_PASSWORD = 3;

    /** A longer error loses its last fields. */
    private static final int MESSAGE_BYTES = 16 * 1024;

    /** @param text as psql prints it */
    public record ServerError(String sqlState, String text) {}

    /**
     * @param tag the command tag of the last statement that has completed
     * @param rowCount the rows of that statement; empty if it has no result set
     * @param rows the first rows of all statements. NULL is the empty string
     */
    public record Result(
            Optional<ServerError> error,
            String tag,
            Optional<Long> rowCount,
            List<List<String>> rows,
            boolean inTransaction) {

        /** Returns the rows, or throws the error. */
        public List<List<String>> orThrow() throws Refusal {
            if (error.isPresent()) {
                throw new Refusal(error.get());
            }
            return rows;
        }
    }

    /** The server has refused a login or a statement. The message omits its text, which can quote a tenant's data. */
    public static final class Refusal extends IOException {
        private final ServerError error;

        Refusal(ServerError error) {
            super("the server has answered with SQLSTATE " + error.sqlState());
            this.error = error;
        }

        public ServerError error() {
            return error;
        }
    }

    private final SocketChannel channel;
    private final DataInputStream in;
    private final String secret;
    private final Duration limit;
    private int pid;

    private QuietSession(String secret, Duration limit) throws IOException {
        this.channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        this.secret = secret;
        this.limit = limit;
        this.in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(channel)));
    }

    /**
     * Opens an {@link AgentSession}.
     *
     * @param options more settings, each with {@code -c}
     */
    public static QuietSession open(Path socket, String database, String options, Duration limit) throws IOException {
        return open(
                socket,
                database,
                AgentSession.SUPERUSER,
                AgentSession.APPLICATION,
                AgentSession.settings(options),
                limit);
    }

    /** @param limit of the login and of each command */
    public static QuietSession open(
            Path socket, String database, String role, String application, String options, Duration limit)
            throws IOException {
        if (role.indexOf(0) >= 0) {
            throw new IOException("the name of a role cannot have a zero byte");
        }
        QuietSession session = new QuietSession(SocketSecret.of(socket), limit);
        try {
            byte[] parameters = terminated(String.join(
                    "\0",
                    "user\0" + role,
                    "database\0" + database,
                    "application_name\0" + application,
                    "client_encoding\0UTF8",
                    "options\0" + options + "\0"));
            int length = 2 * Integer.BYTES + parameters.length;
            ChannelLimit.connect(session.channel, socket, limit);
            ChannelLimit.call(session.channel, limit, () -> {
                session.send(ByteBuffer.allocate(length)
                        .putInt(length)
                        .putInt(PROTOCOL_3_0)
                        .put(parameters));
                return session.awaitReady(0).orThrow();
            });
            return session;
        } catch (IOException e) {
            session.close();
            throw e;
        }
    }

    /** The process ID of the session's backend. */
    public int pid() {
        return pid;
    }

    /** Returns false if the command has failed. The session can then run the next one. */
    public boolean execute(String command) throws IOException {
        return run(command, 0).error().isEmpty();
    }

    /** @param keptBytes rows beyond this size are discarded */
    public Result run(String command, int keptBytes) throws IOException {
        return ChannelLimit.call(channel, limit, () -> runUntilInterrupted(command, keptBytes));
    }

    /** Runs a tenant's own command, which may take any time, as that of a client may. */
    public Result runUntilInterrupted(String command, int keptBytes) throws IOException {
        send('Q', command);
        return awaitReady(keptBytes);
    }

    private Result awaitReady(int keptBytes) throws IOException {
        Optional<ServerError> error = Optional.empty();
        String tag = "";
        Optional<Long> rowCount = Optional.empty();
        long current = -1;
        List<List<String>> rows = new ArrayList<>();
        long room = keptBytes;
        for (int type = in.read(); type >= 0; type = in.read()) {
            int length = in.readInt() - Integer.BYTES;
            room -= type == 'D' ? length : 0;
            int wanted = type == 'D' ? (room >= 0 ? length : 0) : Math.min(length, MESSAGE_BYTES);
            ByteBuffer body = ByteBuffer.wrap(in.readNBytes(wanted));
            in.skipNBytes(length - body.remaining());
            switch (type) {
                case 'Z' -> {
                    return new Result(error, tag, rowCount, rows, body.get() != 'I');
                }
                case 'R' -> {
                    if (body.getInt() == CLEARTEXT_PASSWORD) {
                        send('p', secret);
                    }
                }
                case 'K' -> pid = body.getInt();
                case 'T' -> current = 0;
                case 'D' -> {
                    current++;
                    if (body.hasRemaining()) {
                        rows.add(columns(body));
                    }
                }
                case 'C' -> {
                    tag = new String(body.array(), 0, body.remaining() - 1, UTF_8);
                    rowCount = Optional.of(current).filter(count -> count >= 0);
                    current = -1;
                }
                case 'E' -> error = Optional.of(error(body.array()));
                case 'G' -> send('f', "this session has no standard input");
                default -> {}
            }
        }
        // The server closes the connection after a fatal error.
        if (error.isEmpty()) {
            throw new IOException("the server has closed the connection");
        }
        return new Result(error, tag, rowCount, rows, false);
    }

    private static List<String> columns(ByteBuffer row) {
        List<String> values = new ArrayList<>();
        for (int left = row.getShort(); left > 0; left--) {
            byte[] value = new byte[Math.max(0, row.getInt())];
            row.get(value);
            values.add(new String(value, UTF_8));
        }
        return values;
    }

    private static ServerError error(byte[] body) {
        Map<Character, String> fields = new HashMap<>();
        for (String field : new String(body, UTF_8).split("\0", -1)) {
            if (!field.isEmpty()) {
                fields.put(field.charAt(0), field.substring(1));
            }
        }
        StringBuilder text =
                new StringBuilder(fields.getOrDefault('V', "ERROR") + ":  " + fields.getOrDefault('M', ""));
        for (Map.Entry<Character, String> part :
                List.of(Map.entry('D', "DETAIL"), Map.entry('H', "HINT"), Map.entry('W', "CONTEXT"))) {
            if (fields.containsKey(part.getKey())) {
                text.append('\n').append(part.getValue()).append(":  ").append(fields.get(part.getKey()));
            }
        }
        return new ServerError(fields.getOrDefault('C', "XX000"), text.toString());
    }

    private void send(char type, String content) throws IOException {
        byte[] text = terminated(content);
        int length = Integer.BYTES + text.length;
        send(ByteBuffer.allocate(1 + length).put((byte) type).putInt(length).put(text));
    }

    private void send(ByteBuffer message) throws IOException {
        message.flip();
        while (message.hasRemaining()) {
            channel.write(message);
        }
    }

    private static byte[] terminated(String text) {
        return (text + "\0").getBytes(UTF_8);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
