package io.spg99.catalog.postgres;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The only way to a PostgreSQL of a test. Shut, it is as if the server had died: connections end, and nobody listens. */
public final class Door implements AutoCloseable {

    private final int behind;
    /** Bound, never listening: while the door is shut, no connection that goes out is given its port. */
    private final Socket reserved = new Socket();

    private final List<Socket> open = new CopyOnWriteArrayList<>();
    private ServerSocket server;
    private Thread accepting;

    /** @param behind port of the server */
    public Door(int behind) throws IOException {
        this.behind = behind;
        reserved.setReuseAddress(true);
        reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        server = listen(port());
        accept(server);
    }

    private static ServerSocket listen(int port) throws IOException {
        ServerSocket server = new ServerSocket();
        server.setReuseAddress(true);
        server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        return server;
    }

    public int port() {
        return reserved.getLocalPort();
    }

    /** The port is free when this returns: a socket on which a virtual thread waits closes only when that thread has ended. */
    public synchronized void shut() throws IOException {
        server.close();
        try {
            accepting.join();
        } catch (InterruptedException e) {
            throw new InterruptedIOException("Interrupted while the door was shut");
        }
        for (Socket socket : open) {
            socket.close();
        }
        open.clear();
    }

    public synchronized void open() throws IOException {
        server = listen(port());
        accept(server);
    }

    private void accept(ServerSocket at) {
        accepting = Thread.ofVirtual().start(() -> {
            try {
                while (true) {
                    Socket near = at.accept();
                    Socket far = new Socket(InetAddress.getLoopbackAddress(), behind);
                    open.addAll(List.of(near, far));
                    pass(near, far);
                    pass(far, near);
                }
            } catch (IOException e) {
                // Shut.
            }
        });
    }

    private static void pass(Socket from, Socket to) {
        Thread.ofVirtual().start(() -> {
            try (from;
                    to) {
                from.getInputStream().transferTo(to.getOutputStream());
            } catch (IOException e) {
                // Either side is gone: so is the connection.
            }
        });
    }

    @Override
    public void close() throws IOException {
        shut();
        reserved.close();
    }
}
