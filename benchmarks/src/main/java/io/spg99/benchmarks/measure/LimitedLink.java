package io.spg99.benchmarks.measure;

import io.spg99.harness.Socks;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;

/**
 * A SOCKS proxy that limits the rate at which one Safekeeper receives WAL, over all its connections together. It stands
 * for a disk of that speed, which a machine with one disk cannot give to each of six Safekeepers.
 */
public final class LimitedLink implements AutoCloseable {

    private static final int CHUNK = 32 * 1024;

    /** A thread that wakes late may make up for this much time, so that scheduling does not lower the rate. */
    private static final Duration CREDIT = Duration.ofMillis(20);

    private final ServerSocketChannel server;
    private final long bytesPerSecond;

    /** The {@link System#nanoTime} until which the bytes that have passed occupy the link. */
    private long busyUntil = System.nanoTime();

    public LimitedLink(long bytesPerSecond) throws IOException {
        this.bytesPerSecond = bytesPerSecond;
        this.server = ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        Thread.ofVirtual().start(this::accept);
    }

    public InetSocketAddress address() throws IOException {
        return (InetSocketAddress) server.getLocalAddress();
    }

    private void accept() {
        try {
            while (server.isOpen()) {
                SocketChannel safekeeper = server.accept();
                Thread.ofVirtual().start(() -> serve(safekeeper));
            }
        } catch (IOException e) {
            // The link was closed.
        }
    }

    private void serve(SocketChannel safekeeper) {
        try (safekeeper;
                SocketChannel writer = SocketChannel.open(Socks.accept(safekeeper))) {
            safekeeper.setOption(StandardSocketOptions.TCP_NODELAY, true);
            writer.setOption(StandardSocketOptions.TCP_NODELAY, true);
            Socks.confirm(safekeeper);
            Thread.ofVirtual().start(() -> pump(safekeeper, writer, bytes -> {}));
            pump(writer, safekeeper, this::awaitTurn);
        } catch (IOException e) {
            // The Safekeeper sees that its connection has ended, and opens another one.
        }
    }

    private static void pump(SocketChannel from, SocketChannel to, IntConsumer beforeWrite) {
        ByteBuffer bytes = ByteBuffer.allocate(CHUNK);
        try (to) {
            while (from.read(bytes.clear()) >= 0) {
                beforeWrite.accept(bytes.flip().remaining());
                while (bytes.hasRemaining()) {
                    to.write(bytes);
                }
            }
        } catch (IOException e) {
            // One side has ended the connection, and the other one now learns of it.
        }
    }

    private void awaitTurn(int bytes) {
        long due = reserve(bytes);
        for (long left = due - System.nanoTime(); left > 0; left = due - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    private synchronized long reserve(int bytes) {
        busyUntil = Math.max(busyUntil, System.nanoTime() - CREDIT.toNanos())
                + TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
        return busyUntil;
    }

    /** Its connections end with the Safekeeper's process. */
    @Override
    public void close() throws IOException {
        server.close();
    }
}
