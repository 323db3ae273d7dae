package io.spg99.snapshot.pages;

import io.spg99.base.thread.Blocking;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.object.ObjectRange;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The page service of a Pageserver on another node. Any thread may call it.
 *
 * <p>A call never waits long: it fails as soon as its answer is late, and the caller reads the bucket. The late answer is
 * still awaited in the background, and other calls fail at once meanwhile. A Pageserver that was only slow is thus used
 * again immediately, and a frozen one delays only the calls that had been sent to it.
 */
public final class PageClient implements PageService, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(PageClient.class);

    private static final int MOST_IDLE = 64;

    /** The server closes a connection that was idle for a minute. */
    private static final Duration IDLE_LIMIT = Duration.ofSeconds(50);

    /**
     * The time limits of a client.
     *
     * @param answer  for the first byte of an answer, and for a new connection
     * @param working for the answer, once the Pageserver has said that it reads the bucket, and within an answer
     * @param late    for a late answer, after which the Pageserver counts as down
     * @param retry   before a Pageserver that is down is tried again
     */
    public record Limits(Duration answer, Duration working, Duration late, Duration retry) {

        public static final Limits DEFAULT =
                new Limits(Duration.ofMillis(50), Duration.ofMillis(500), Duration.ofSeconds(5), Duration.ofSeconds(1));
    }

    private record Idle(PageConnection connection, long sinceNanos) {}

    private final String host;
    private final int port;
    private final TlsIdentity member;
    private final Limits limits;
    private final Executor background;

    // This object's lock guards the fields below.

    /** The connection that was used last comes first. */
    private final Deque<Idle> idle = new ArrayDeque<>();

    /** The number of answers and connections that are late and still awaited. */
    private int late;

    private boolean down;
    private long retryAtNanos;
    private boolean closed;

    /** @param background runs blocking tasks without a queue */
    public PageClient(String host, int port, TlsIdentity member, Limits limits, Executor background) {
        this.host = host;
        this.port = port;
        this.member = member;
        this.limits = limits;
        this.background = background;
    }

    /** Opens a connection in the background, so that the first call need not wait for a handshake. */
    public void connectEarly() {
        awaitInBackground(connect());
    }

    @Override
    public Basebackup basebackup(TimelineId timeline, int previous) throws IOException {
        return Basebackup.decode(
                call(new PageRequest.Start(timeline, previous), 1).getFirst());
    }

    @Override
    public List<byte[]> blocks(TimelineId reader, List<ObjectRange> ranges) throws IOException {
        List<byte[]> parts = call(new PageRequest.Blocks(reader, ranges), ranges.size());
        for (int i = 0; i < parts.size(); i++) {
            if (parts.get(i).length != ranges.get(i).length()) {
                throw new ProtocolException("the Pageserver sent a part of the wrong length: " + this);
            }
        }
        return parts;
    }

    @Override
    public byte[] object(TimelineId reader, String key) throws IOException {
        return call(new PageRequest.WholeObject(reader, key), 1).getFirst();
    }

    private List<byte[]> call(PageRequest request, int expectedParts) throws IOException {
        return switch (exchange(take(), request)) {
            case PageProtocol.Answer.Data data -> {
                if (data.parts().size() != expectedParts) {
                    throw new ProtocolException("the Pageserver sent the wrong number of parts: " + this);
                }
                yield data.parts();
            }
            case PageProtocol.Answer.Failed failed ->
                throw failed.failure() == PageProtocol.Failure.NOT_FOUND
                        ? new FileNotFoundException(failed.reason())
                        : new IOException("the Pageserver answered " + failed.failure() + ": " + failed.reason());
        };
    }

    private PageProtocol.Answer exchange(PageConnection connection, PageRequest request) throws IOException {
        try {
            PageProtocol.write(connection.out(), request);
            connection.out().flush();
            int letter = awaitLetter(connection, limits.answer());
            if (letter == PageProtocol.WORKING) {
                letter = awaitLetter(connection, limits.working());
            }
            if (letter >= 0) {
                connection.waitAtMost(limits.working());
                PageProtocol.Answer answer = PageProtocol.readAnswer(letter, connection.in());
                giveBack(connection);
                return answer;
            }
        } catch (IOException e) {
            connection.close();
            onFailure(e);
            throw e;
        }
        awaitInBackground(Blocking.run(background, () -> skipAnswer(connection)));
        throw new SocketTimeoutException("the Pageserver's answer is late: " + this);
    }

    /** Returns -1 if nothing arrives in time. */
    private static int awaitLetter(PageConnection connection, Duration limit) throws IOException {
        connection.waitAtMost(limit);
        try {
            return connection.in().readUnsignedByte();
        } catch (SocketTimeoutException e) {
            return -1;
        }
    }

    private PageConnection skipAnswer(PageConnection connection) throws IOException {
        try {
            connection.waitAtMost(limits.late());
            int first = connection.in().readUnsignedByte();
            int letter = first == PageProtocol.WORKING ? connection.in().readUnsignedByte() : first;
            PageProtocol.readAnswer(letter, connection.in());
            return connection;
        } catch (IOException e) {
            connection.close();
            throw e;
        }
    }

    private PageConnection take() throws IOException {
        Optional<PageConnection> ready = takeIdle();
        if (ready.isPresent()) {
            return ready.get();
        }
        CompletableFuture<PageConnection> connecting = connect();
        try {
            return connecting.get(limits.answer().toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException | ExecutionException | TimeoutException e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            awaitInBackground(connecting);
            throw new IOException("the Pageserver did not accept a connection in time: " + this, e);
        }
    }

    /** @throws IOException if the Pageserver is not to be asked now */
    private synchronized Optional<PageConnection> takeIdle() throws IOException {
        long now = System.nanoTime();
        if (down && late == 0 && !closed && now - retryAtNanos >= 0) {
            connectEarly();
        }
        if (down || late > 0 || closed) {
            throw new IOException("the Pageserver does not answer: " + this);
        }
        while (!idle.isEmpty() && now - idle.getLast().sinceNanos() > IDLE_LIMIT.toNanos()) {
            idle.removeLast().connection().close();
        }
        return Optional.ofNullable(idle.pollFirst()).map(Idle::connection);
    }

    private CompletableFuture<PageConnection> connect() {
        return Blocking.run(background, () -> PageConnection.connect(host, port, member, limits.late()));
    }

    private synchronized void awaitInBackground(CompletableFuture<PageConnection> pending) {
        late++;
        pending.whenComplete(this::onLateEnd);
    }

    private synchronized void onLateEnd(@Nullable PageConnection connection, @Nullable Throwable failure) {
        late--;
        if (connection == null) {
            onFailure(failure != null && failure.getCause() != null ? failure.getCause() : failure);
            return;
        }
        if (down) {
            LOG.info("a Pageserver answers again, so pages come from it: {}", this);
        }
        down = false;
        giveBack(connection);
    }

    private synchronized void onFailure(@Nullable Throwable cause) {
        if (!down && !closed) {
            LOG.warn(
                    "a Pageserver does not answer, so pages come from the bucket: {} reason={}",
                    this,
                    String.valueOf(cause));
        }
        down = true;
        retryAtNanos = System.nanoTime() + limits.retry().toNanos();
        closeIdle();
    }

    private synchronized void giveBack(PageConnection connection) {
        idle.addFirst(new Idle(connection, System.nanoTime()));
        if (closed || idle.size() > MOST_IDLE) {
            idle.removeLast().connection().close();
        }
    }

    private void closeIdle() {
        idle.forEach(each -> each.connection().close());
        idle.clear();
    }

    @Override
    public synchronized void close() {
        closed = true;
        closeIdle();
    }

    @Override
    public String toString() {
        return "address=" + host + ":" + port;
    }
}
