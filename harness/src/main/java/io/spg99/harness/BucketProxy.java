package io.spg99.harness;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy on loopback that delays each HTTP request, limits the bandwidth of each connection, and logs the
 * requests. It shares the processors with what is measured, so it parses only request lines. It finds them because an
 * S3 client sends a request only on a new connection or after an answer.
 */
final class BucketProxy implements AutoCloseable {

    private static final int BUFFER_BYTES = 128 * 1024;
    private static final int BACKLOG = 1024;

    /** An S3 key has at most 1,024 bytes, and each of them takes at most three in a URL. */
    private static final int LONGEST_LINE = 4096;

    private static final Pattern REQUEST_LINE = Pattern.compile("(GET|HEAD|PUT|POST|DELETE) (/\\S*) HTTP/1\\.1\r\n");

    /**
     * A thread wakes later than it asked to. It may make up for this much delay, because otherwise the bandwidth would
     * be too low.
     */
    private static final long CATCH_UP_NANOS = Duration.ofMillis(1).toNanos();

    private final ServerSocketChannel listener;
    private final InetSocketAddress server;
    private final long bytesPerSecond;
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
    private final Queue<Exchange> log = new ConcurrentLinkedQueue<>();
    private volatile Duration delay = Duration.ZERO;

    BucketProxy(InetSocketAddress server, long bytesPerSecond) throws IOException {
        this.listener =
                ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), BACKLOG);
        this.server = server;
        this.bytesPerSecond = bytesPerSecond;
        Thread.ofPlatform().daemon().name("bucket-proxy").start(this::accept);
    }

    int port() {
        return listener.socket().getLocalPort();
    }

    void delay(Duration perRequest) {
        delay = perRequest;
    }

    /** The requests since {@link #clearLog} whose target contains {@code text}, in the order of their arrival. */
    List<BucketRequest> requests(String text) {
        return log.stream()
                .filter(exchange -> exchange.target.contains(text))
                .map(Exchange::request)
                .toList();
    }

    void clearLog() {
        log.clear();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        connections.forEach(Connection::close);
    }

    private void accept() {
        try {
            while (true) {
                new Connection(listener.accept(), SocketChannel.open()).start();
            }
        } catch (IOException e) {
            // The proxy was closed.
        }
    }

    private static void sleepUntil(long nanoTime) {
        for (long left = nanoTime - System.nanoTime(); left > 0; left = nanoTime - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    /** A request whose answer may still be arriving. */
    private static final class Exchange {
        final String operation;
        final String target;
        final long began = System.nanoTime();
        final AtomicLong bytes = new AtomicLong();
        volatile long ended = BucketRequest.UNANSWERED;

        Exchange(String method, String target) {
            this.operation = target.contains("list-type=") ? "LIST" : method;
            this.target = target;
        }

        BucketRequest request() {
            return new BucketRequest(operation, target, began, ended, bytes.get());
        }
    }

    private final class Connection {
        private final SocketChannel client;
        private final SocketChannel upstream;
        private volatile @Nullable Exchange current;

        Connection(SocketChannel client, SocketChannel upstream) {
            this.client = client;
            this.upstream = upstream;
        }

        void start() {
            connections.add(this);
            try {
                upstream.connect(server);
                upstream.setOption(StandardSocketOptions.TCP_NODELAY, true);
                client.setOption(StandardSocketOptions.TCP_NODELAY, true);
            } catch (IOException e) {
                close();
                return;
            }
            Thread.ofPlatform().daemon().name("bucket-requests").start(() -> relay(client, upstream));
            Thread.ofPlatform().daemon().name("bucket-answers").start(() -> relay(upstream, client));
        }

        private void relay(SocketChannel from, SocketChannel to) {
            ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
            boolean answers = to.equals(client);
            long due = System.nanoTime();
            try {
                while (from.read(buffer.clear()) >= 0) {
                    buffer.flip();
                    if (!answers) {
                        delayIfNewRequest(buffer);
                    }
                    due = Math.max(due, System.nanoTime() - CATCH_UP_NANOS)
                            + buffer.remaining() * 1_000_000_000L / bytesPerSecond;
                    sleepUntil(due);
                    // The bytes are counted before the write, so that the client's next request begins after this one
                    // has ended.
                    count(buffer.remaining(), answers);
                    while (buffer.hasRemaining()) {
                        to.write(buffer);
                    }
                }
            } catch (IOException e) {
                // One side has closed the connection.
            } finally {
                close();
            }
        }

        private void delayIfNewRequest(ByteBuffer buffer) {
            Exchange previous = current;
            if (previous != null && previous.ended == BucketRequest.UNANSWERED) {
                return;
            }
            Matcher line = REQUEST_LINE.matcher(
                    StandardCharsets.ISO_8859_1.decode(buffer.slice(0, Math.min(buffer.limit(), LONGEST_LINE))));
            if (line.lookingAt()) {
                Exchange exchange = new Exchange(line.group(1), line.group(2));
                current = exchange;
                log.add(exchange);
                sleepUntil(exchange.began + delay.toNanos());
            }
        }

        private void count(int bytes, boolean answer) {
            Exchange exchange = current;
            if (exchange != null) {
                exchange.bytes.addAndGet(bytes);
                if (answer) {
                    exchange.ended = System.nanoTime();
                }
            }
        }

        void close() {
            connections.remove(this);
            Exchange exchange = current;
            if (exchange != null && exchange.ended == BucketRequest.UNANSWERED) {
                exchange.ended = System.nanoTime();
            }
            try (upstream) {
                client.close();
            } catch (IOException e) {
                // Nothing more is sent on either channel.
            }
        }
    }
}
