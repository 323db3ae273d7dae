package io.spg99.base.socket;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;

/**
 * Adapts a Unix socket to the way PgJDBC uses sockets: blocking streams for one thread, with timeouts and
 * {@code available()}. Any thread may call {@link #close}, which ends a blocked call, as an interrupt does. Options
 * that only TCP has are accepted and ignored.
 */
public final class UnixSocket extends Socket {

    /**
     * The read timeout, in milliseconds, with which PgJDBC probes for pending data
     * ({@code PGStream.hasMessagePending}). A socket must answer such a probe without waiting. A WAL stream is probed
     * between two commits, so the wait would add a millisecond to each commit.
     */
    public static final int PROBE_MILLIS = 1;

    /** The answer to a probe that finds no data. It has no stack trace, which would cost more than the probe. */
    public static final class NothingReceivedException extends SocketTimeoutException {

        private static final long serialVersionUID = 1L;

        @SuppressWarnings("StaticAssignmentOfThrowable") // It has no stack trace.
        public static final NothingReceivedException INSTANCE = new NothingReceivedException();

        private NothingReceivedException() {
            super("nothing has been received");
        }

        @Override
        @SuppressWarnings("NonSynchronizedOverridesSynchronized") // The method changes no state.
        public Throwable fillInStackTrace() {
            return this;
        }
    }

    private static final int BUFFER = 8192;

    /**
     * The longest path of a socket, in bytes. Linux and PostgreSQL allow 107, but the JDK refuses a path of that
     * length.
     */
    private static final int PATH_LIMIT = 106;

    /** The time limit of a connect whose caller gives none. */
    private static final Duration CONNECT_LIMIT = Duration.ofSeconds(30);

    private final Path path;
    private final SocketChannel channel;

    /**
     * Both directions share one selector. A selector takes two file descriptors, and each process that this JVM starts
     * has to close them all.
     */
    private final Selector selector;

    private final ByteBuffer ahead = ByteBuffer.allocate(BUFFER).flip();
    private volatile int timeoutMillis;

    /**
     * The last read timeout other than {@link #PROBE_MILLIS}. It also limits writes, because a server that reads
     * nothing is as unresponsive as one that sends nothing.
     */
    private volatile int writeLimitMillis;

    /**
     * @param path the server's socket. {@link #connect} uses it, whatever address it is given
     */
    public UnixSocket(Path path) throws IOException {
        this.path = path;
        this.channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        this.selector = Selector.open();
    }

    /** Returns whether the path is short enough for a socket. */
    public static boolean fits(Path path) {
        return path.toString().getBytes(StandardCharsets.UTF_8).length <= PATH_LIMIT;
    }

    @Override
    public void connect(SocketAddress ignored, int connectTimeoutMillis) throws IOException {
        ChannelLimit.connect(
                channel, path, connectTimeoutMillis > 0 ? Duration.ofMillis(connectTimeoutMillis) : CONNECT_LIMIT);
        channel.configureBlocking(false);
    }

    @Override
    public InputStream getInputStream() {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                Objects.checkFromIndexSize(offset, length, bytes.length);
                if (ahead.hasRemaining()) {
                    int buffered = Math.min(length, ahead.remaining());
                    ahead.get(bytes, offset, buffered);
                    return buffered;
                }
                ByteBuffer into = ByteBuffer.wrap(bytes, offset, length);
                while (true) {
                    int count = channel.read(into);
                    if (count != 0 || length == 0) {
                        return count;
                    }
                    if (timeoutMillis == PROBE_MILLIS) {
                        throw NothingReceivedException.INSTANCE;
                    }
                    await(SelectionKey.OP_READ, timeoutMillis);
                }
            }

            @Override
            public int available() throws IOException {
                if (!ahead.hasRemaining()) {
                    ahead.clear();
                    try {
                        channel.read(ahead);
                    } finally {
                        ahead.flip();
                    }
                }
                return ahead.remaining();
            }
        };
    }

    @Override
    public OutputStream getOutputStream() {
        return new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                ByteBuffer from = ByteBuffer.wrap(bytes, offset, length);
                while (from.hasRemaining()) {
                    if (channel.write(from) == 0) {
                        await(SelectionKey.OP_WRITE, writeLimitMillis);
                    }
                }
            }
        };
    }

    /** @param limitMillis 0 for none */
    private void await(int operation, int limitMillis) throws IOException {
        int selected;
        try {
            channel.register(selector, operation);
            selected = selector.select(limitMillis);
            selector.selectedKeys().clear();
        } catch (ClosedSelectorException | ClosedChannelException | CancelledKeyException e) {
            throw closed();
        }
        if (Thread.currentThread().isInterrupted()) {
            close();
            throw new InterruptedIOException("interrupted");
        }
        if (!channel.isOpen()) {
            throw closed();
        }
        if (selected == 0 && limitMillis > 0) {
            throw new SocketTimeoutException("nothing was received in time: limit=" + limitMillis + "ms");
        }
    }

    private static SocketException closed() {
        return new SocketException("Socket closed");
    }

    @Override
    public boolean isConnected() {
        return channel.isConnected();
    }

    @Override
    public boolean isClosed() {
        return !channel.isOpen();
    }

    @Override
    public void close() throws IOException {
        channel.close();
        selector.close();
    }

    @Override
    public void setSoTimeout(int millis) {
        timeoutMillis = millis;
        if (millis != PROBE_MILLIS) {
            writeLimitMillis = millis;
        }
    }

    @Override
    public int getSoTimeout() {
        return timeoutMillis;
    }

    @Override
    public void setTcpNoDelay(boolean on) {}

    @Override
    public void setKeepAlive(boolean on) {}

    @Override
    public void setReceiveBufferSize(int size) {}

    @Override
    public void setSendBufferSize(int size) {}

    @Override
    public int getSendBufferSize() {
        return BUFFER;
    }
}
