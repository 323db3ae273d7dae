package io.spg99.pageserver.serve;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.pages.PageConnection;
import io.spg99.snapshot.pages.PageProtocol;
import io.spg99.snapshot.pages.PageRequest;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves one connection, on a thread of its own. {@link PageServer} closes it when its deadline has passed. */
final class PageSession {

    private static final Logger LOG = LoggerFactory.getLogger(PageSession.class);

    /** The time limit for the handshake, and for a request from its first byte to the last byte of the answer. */
    private static final Duration STEP_LIMIT = Duration.ofSeconds(10);

    private static final Duration IDLE_LIMIT = Duration.ofMinutes(1);

    private final Socket socket;
    private final CachedPageService service;
    private final AnswerMemory memory;
    private volatile long deadlineNanos;
    private volatile boolean authenticated;

    PageSession(Socket socket, CachedPageService service, AnswerMemory memory) {
        this.socket = socket;
        this.service = service;
        this.memory = memory;
        allow(STEP_LIMIT);
    }

    private void allow(Duration time) {
        deadlineNanos = System.nanoTime() + time.toNanos();
    }

    boolean isOverdue() {
        return System.nanoTime() - deadlineNanos > 0;
    }

    boolean isAuthenticated() {
        return authenticated;
    }

    /** Returns when the connection has ended. */
    void run(TlsIdentity member) {
        try (PageConnection connection = PageConnection.accept(socket, member)) {
            authenticated = true;
            serve(connection);
        } catch (IOException e) {
            if (!authenticated) {
                service.counters().count(RequestCounters.Kind.INVALID, RequestCounters.Outcome.REFUSED);
            }
            LOG.debug("a connection has ended: peer={} reason={}", socket.getRemoteSocketAddress(), e.toString());
        } finally {
            close();
        }
    }

    private void serve(PageConnection connection) throws IOException {
        while (true) {
            allow(IDLE_LIMIT);
            int version = connection.in().read();
            if (version < 0) {
                return;
            }
            allow(STEP_LIMIT);
            PageRequest request;
            try {
                request = PageProtocol.readRequest(version, connection.in());
            } catch (ProtocolException e) {
                service.counters().count(RequestCounters.Kind.INVALID, RequestCounters.Outcome.REFUSED);
                send(connection, failed(PageProtocol.Failure.REFUSED, e));
                throw e;
            }
            answer(connection, request);
        }
    }

    private void answer(PageConnection connection, PageRequest request) throws IOException {
        if (!memory.tryReserve(request)) {
            service.counters().count(RequestCounters.Kind.of(request), RequestCounters.Outcome.REFUSED);
            send(
                    connection,
                    new PageProtocol.Answer.Failed(PageProtocol.Failure.BUSY, "too many requests are running"));
            return;
        }
        try {
            if (!service.isCached(request)) {
                connection.out().writeByte(PageProtocol.WORKING);
                connection.out().flush();
            }
            send(connection, execute(request));
        } finally {
            memory.release(request);
        }
    }

    private PageProtocol.Answer execute(PageRequest request) {
        TimelineId timeline = request.timeline();
        try {
            return new PageProtocol.Answer.Data(
                    switch (request) {
                        case PageRequest.Start start ->
                            List.of(service.basebackup(timeline, start.previous())
                                    .encode());
                        case PageRequest.Blocks blocks -> service.blocks(timeline, blocks.ranges());
                        case PageRequest.WholeObject object -> List.of(service.object(timeline, object.key()));
                    });
        } catch (FileNotFoundException e) {
            return failed(PageProtocol.Failure.NOT_FOUND, e);
        } catch (IOException e) {
            return failed(PageProtocol.Failure.FAILED, e);
        }
    }

    private static PageProtocol.Answer failed(PageProtocol.Failure failure, IOException cause) {
        return new PageProtocol.Answer.Failed(failure, String.valueOf(cause.getMessage()));
    }

    private static void send(PageConnection connection, PageProtocol.Answer answer) throws IOException {
        PageProtocol.write(connection.out(), answer);
        connection.out().flush();
    }

    /** Any thread may call it. The session's thread then fails in its next read or write. */
    void close() {
        try {
            socket.close();
        } catch (IOException e) {
            LOG.debug("a connection could not be closed", e);
        }
    }
}
