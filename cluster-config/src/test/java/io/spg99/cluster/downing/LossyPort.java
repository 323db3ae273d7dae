package io.spg99.cluster.downing;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.function.Predicate;

/** Forwards a port to a member. As in TCP, nothing more arrives on a connection after it has lost a large packet. */
final class LossyPort implements AutoCloseable {

    /** Only jumbo frames are lost, which is the hardest loss to notice. */
    private static final int LARGEST_PACKET = 8900;

    private final ServerSocket server;

    LossyPort(InetAddress host) throws IOException {
        server = new ServerSocket(0, 0, host);
    }

    int port() {
        return server.getLocalPort();
    }

    /** @param losesFrom whether large packets from this sender are lost now */
    void forwardTo(int port, Predicate<InetAddress> losesFrom) {
        Thread.startVirtualThread(() -> {
            try {
                while (!server.isClosed()) {
                    Socket sender = server.accept();
                    Thread.startVirtualThread(() -> forward(sender, port, losesFrom));
                }
            } catch (IOException e) {
                // The test has closed the port.
            }
        });
    }

    /** Pekko uses each connection in one direction. */
    private void forward(Socket sender, int port, Predicate<InetAddress> losesFrom) {
        try (sender;
                Socket member = new Socket(server.getInetAddress(), port)) {
            member.setTcpNoDelay(true);
            InputStream in = sender.getInputStream();
            byte[] buffer = new byte[1 << 16];
            for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
                if (length > LARGEST_PACKET && losesFrom.test(sender.getInetAddress())) {
                    in.transferTo(OutputStream.nullOutputStream());
                    return;
                }
                member.getOutputStream().write(buffer, 0, length);
            }
        } catch (IOException e) {
            // One of the members has ended.
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
