package io.spg99.snapshot.readthrough;

import io.spg99.postgres.OsUser;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Unix socket on which PostgreSQL's processes ask for blocks. Each process has its own connection, and waits for at
 * most one reply. Connections are served on the thread of the {@link EventLoop}, which also closes them.
 *
 * <p>The protocol is little endian, and spg99_readthrough/agent.c is its other side:
 *
 * <pre>
 * process -> agent   u32 kind, u32 index of the file in the map, u32 first block, u32 number of blocks
 *                    kind 1: the blocks are needed now; kind 2: they will be needed, and there is no reply
 *                    kind 3: the process has stopped waiting; the reply is due when no fetch is running for it
 *                    kind 4: as kind 1, for one block that the reply may bring
 *                    256 is added to kinds 1 and 4 by the process that replays WAL
 * agent -> process   u32: 0 read the map again, 1 the blocks are unavailable, 2 the block follows
 * </pre>
 */
record AgentSocket(Path pgdata, PresenceMap map, BlockFetcher fetcher, PassingReads passing, EventLoop loop) {

    /** All parts of the agent log under one name. */
    private static final Logger LOG = LoggerFactory.getLogger(ReadThrough.class);

    private static final int REQUEST_BYTES = 16;

    /** This many requests are read at once, because recovery hints at hundreds of blocks, one by one. */
    private static final int REQUESTS_PER_READ = 256;

    private static final int KIND_NEED = 1;
    private static final int KIND_HINT = 2;
    private static final int KIND_ABANDON = 3;
    private static final int KIND_READ = 4;
    private static final int OF_RECOVERY = 256;
    private static final int STATUS_LOOK_AGAIN = 0;
    private static final int STATUS_UNAVAILABLE = 1;
    private static final int STATUS_BLOCK_FOLLOWS = 2;

    private static final class Connection {
        final SocketChannel channel;
        final ByteBuffer requests =
                ByteBuffer.allocate(REQUESTS_PER_READ * REQUEST_BYTES).order(ByteOrder.LITTLE_ENDIAN);

        /** True from a need until its reply. The source's thread sends a reply that has a block. */
        volatile boolean waiting;

        /** Whether the process has given up its last need. */
        boolean abandoned;

        /** Whether the process replays WAL. */
        boolean isRecovery;

        Connection(SocketChannel channel) {
            this.channel = channel;
        }
    }

    /** Creates the socket for PostgreSQL's {@code user}. Must be called before the loop starts. */
    void listen(Path socket, OsUser user) throws IOException {
        ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        try {
            server.bind(UnixDomainSocketAddress.of(socket));
            user.own(socket);
            loop.register(server, SelectionKey.OP_ACCEPT, key -> accept(server, key));
        } catch (IOException e) {
            server.close();
            throw e;
        }
    }

    private void accept(ServerSocketChannel server, SelectionKey key) {
        try {
            SocketChannel channel = server.accept();
            if (channel != null) {
                Connection connection = new Connection(channel);
                loop.register(channel, SelectionKey.OP_READ, ready -> serve(connection));
            }
        } catch (IOException e) {
            // There may be no file descriptors left. The process waits in the backlog until the next attempt.
            LOG.warn("a process of PostgreSQL is not accepted, trying again: pgdata={}", pgdata, e);
            key.interestOps(0);
            loop.retryLater(() -> key.interestOps(SelectionKey.OP_ACCEPT));
        }
    }

    private void serve(Connection connection) throws IOException {
        try {
            receive(connection);
        } catch (IOException e) {
            LOG.debug("a process of PostgreSQL is gone: pgdata={}", pgdata, e);
            connection.channel.close();
        }
    }

    private void receive(Connection connection) throws IOException {
        ByteBuffer requests = connection.requests;
        if (connection.channel.read(requests) < 0) {
            connection.channel.close();
            return;
        }
        requests.flip();
        while (requests.remaining() >= REQUEST_BYTES) {
            int kindAndFlag = requests.getInt();
            int kind = kindAndFlag & ~OF_RECOVERY;
            connection.isRecovery |= kind != kindAndFlag;
            int file = requests.getInt();
            int first = requests.getInt();
            int count = requests.getInt();
            boolean valid = file >= 0
                    && file < map.files()
                    && first >= 0
                    && count > 0
                    && count <= PresenceMap.SEGMENT_BLOCKS
                    && first <= PresenceMap.SEGMENT_BLOCKS - count;
            if (valid && kind == KIND_HINT) {
                fetcher.hint(new FilePiece(file, first, count));
            } else if (valid && kind == KIND_NEED && !connection.waiting) {
                beginWait(connection);
                need(connection, new FilePiece(file, first, count));
            } else if (valid && kind == KIND_READ && count == 1 && !connection.waiting) {
                beginWait(connection);
                read(connection, new FilePiece(file, first, count));
            } else if (valid && kind == KIND_ABANDON) {
                connection.abandoned = true;
            } else {
                throw new IOException("not a request: kind=" + kind + " file=" + file + " first=" + first + " count="
                        + count + " waiting=" + connection.waiting);
            }
        }
        requests.compact();
    }

    private static void beginWait(Connection connection) {
        connection.waiting = true;
        connection.abandoned = false;
    }

    private void read(Connection connection, FilePiece block) {
        passing.read(block)
                .ifPresentOrElse(
                        fetch -> fetch.whenComplete((content, failure) -> {
                            if (failure == null) {
                                reply(connection, STATUS_BLOCK_FOLLOWS, content);
                            } else {
                                // The fetcher tries again, and reports a failure that lasts.
                                loop.submit(() -> need(connection, block));
                            }
                        }),
                        () -> need(connection, block));
    }

    private void need(Connection connection, FilePiece piece) {
        fetcher.need(
                piece,
                connection.isRecovery,
                () -> !connection.abandoned && connection.channel.isOpen(),
                available ->
                        reply(connection, available ? STATUS_LOOK_AGAIN : STATUS_UNAVAILABLE, ByteBuffer.allocate(0)));
    }

    private void reply(Connection connection, int status, ByteBuffer content) {
        connection.waiting = false;
        ByteBuffer reply =
                ByteBuffer.allocate(Integer.BYTES + content.remaining()).order(ByteOrder.LITTLE_ENDIAN);
        reply.putInt(status).put(content).flip();
        try {
            connection.channel.write(reply);
            if (reply.hasRemaining()) {
                connection.channel.close(); // the process does not read its replies
            }
        } catch (IOException e) {
            LOG.debug("a process of PostgreSQL did not wait: pgdata={}", pgdata, e);
        }
    }
}
