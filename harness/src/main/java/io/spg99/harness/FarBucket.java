package io.spg99.harness;

import io.spg99.harness.process.Program;
import io.spg99.harness.process.ReservedPorts;
import io.spg99.storage.object.S3ObjectStore;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/** MinIO on loopback, behind a proxy that gives it the latency and the bandwidth of a cloud's object storage. */
public final class FarBucket implements AutoCloseable {

    public static final long BYTES_PER_SECOND = 60_000_000;

    /**
     * The delay for counting round trips. It is longer than all other work of a wake, so that background requests do
     * not lengthen the chain of requests that end before the first row.
     */
    public static final Duration COUNTING_DELAY = Duration.ofMillis(400);

    private static final Duration QUIET_LIMIT = Duration.ofMinutes(10);
    private static final Duration LOOK_AGAIN = Duration.ofMillis(20);

    private final S3Server server;
    private final BucketProxy proxy;

    private FarBucket(S3Server server, BucketProxy proxy) {
        this.server = server;
        this.proxy = proxy;
    }

    public static boolean isInstalled() {
        return Program.find(S3Server.PROGRAM).isPresent();
    }

    /** Starts without a delay. MinIO stores the objects in {@code directory}. */
    public static FarBucket start(Path directory) throws IOException {
        Path program = Program.find(S3Server.PROGRAM)
                .orElseThrow(() -> new IOException("the program minio is not on the PATH. Install it (conda-forge:"
                        + " minio-server), or run .ci/install and add ~/.cache/spg99-tests/bin to the PATH"));
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), ReservedPorts.next());
        S3Server server =
                S3Server.start(program, List.of(), address.getAddress().getHostAddress(), address.getPort(), directory);
        try {
            return new FarBucket(server, new BucketProxy(address, BYTES_PER_SECOND));
        } catch (IOException e) {
            server.close();
            throw e;
        }
    }

    /** The environment of a platform that keeps its objects in this bucket, below {@code prefix}. */
    public Map<String, String> environment(String prefix) {
        return server.environment("http://127.0.0.1:" + proxy.port(), prefix);
    }

    /** Returns the same settings as lines for a node's file. */
    public String settings(String prefix) {
        return server.settings("http://127.0.0.1:" + proxy.port(), prefix);
    }

    /** Opens the objects of such a platform past the proxy, so the requests are neither delayed nor logged. */
    public S3ObjectStore openDirectly(String prefix) {
        return server.open(prefix);
    }

    /** Each request that arrives from now on waits this long. */
    public void delay(Duration perRequest) {
        proxy.delay(perRequest);
    }

    /**
     * The logged requests that began between two values of {@link System#nanoTime}, in the order of their arrival.
     *
     * @param part a part of their target, such as the ID of a timeline
     */
    public List<BucketRequest> requests(String part, long from, long to) {
        return proxy.requests(part).stream()
                .filter(request -> request.began() >= from && request.began() <= to)
                .toList();
    }

    public void clearLog() {
        proxy.clearLog();
    }

    /** Waits until no request for the timeline has been in progress for {@code quiet}, counted from now. */
    public void awaitQuiet(String timeline, Duration quiet) {
        long began = System.nanoTime();
        while (true) {
            long last = proxy.requests(timeline).stream()
                    .mapToLong(BucketRequest::ended)
                    .reduce(began, Math::max);
            long now = System.nanoTime();
            if (last <= now - quiet.toNanos()) {
                return;
            }
            if (now - began > QUIET_LIMIT.toNanos()) {
                throw new IllegalStateException(
                        "requests to the bucket do not end: timeline=" + timeline + " limit=" + QUIET_LIMIT);
            }
            LockSupport.parkNanos(LOOK_AGAIN.toNanos());
        }
    }

    @Override
    public void close() throws IOException {
        try (server) {
            proxy.close();
        }
    }
}
