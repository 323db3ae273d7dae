package io.spg99.compute.generation;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Takes the place of a test server's Unix socket, passes each session on, and records its database. */
final class CountedSessions implements AutoCloseable {

    private final ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    private final List<String> databases = new CopyOnWriteArrayList<>();
    private final Path server;

    CountedSessions(Path socket) throws IOException {
        server = Files.move(socket, socket.resolveSibling("counted"));
        listener.bind(UnixDomainSocketAddress.of(socket));
        Thread.startVirtualThread(this::accept);
    }

    /** The database of each session, in the order of their logins. */
    List<String> databases() {
        return List.copyOf(databases);
    }

    private void accept() {
        try {
            while (true) {
                pass(listener.accept());
            }
        } catch (IOException e) {
            if (listener.isOpen()) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void pass(SocketChannel client) throws IOException {
        DataInputStream in = new DataInputStream(Channels.newInputStream(client));
        int length = in.readInt();
        byte[] startup = in.readNBytes(length - Integer.BYTES);
        List<String> fields = List.of(new String(startup, UTF_8).split("\0", -1));
        databases.add(fields.get(fields.indexOf("database") + 1));
        SocketChannel backend = SocketChannel.open(UnixDomainSocketAddress.of(server));
        backend.write(ByteBuffer.allocate(length).putInt(length).put(startup).flip());
        Thread.startVirtualThread(() -> copy(client, backend));
        Thread.startVirtualThread(() -> copy(backend, client));
    }

    private static void copy(SocketChannel from, SocketChannel to) {
        try (from;
                to) {
            ByteBuffer bytes = ByteBuffer.allocate(8192);
            while (from.read(bytes.clear()) >= 0) {
                to.write(bytes.flip());
            }
        } catch (IOException _) {
            // The other direction has closed the session.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
