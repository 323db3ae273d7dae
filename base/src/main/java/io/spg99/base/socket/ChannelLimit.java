package io.spg99.base.socket;

import io.spg99.base.thread.IoSupplier;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Limits calls on a blocking channel. Such a channel has no timeouts, so a timer closes it. */
public final class ChannelLimit {

    private ChannelLimit() {}

    /** A connect to a Unix socket blocks once the queue of a server that accepts nothing is full. */
    public static void connect(SocketChannel channel, Path socket, Duration limit) throws IOException {
        call(channel, limit, () -> channel.connect(UnixDomainSocketAddress.of(socket)));
    }

    /** @throws SocketTimeoutException if the limit has passed; the channel is then closed */
    public static <T> T call(Channel channel, Duration limit, IoSupplier<T> work) throws IOException {
        CompletableFuture<Boolean> late =
                new CompletableFuture<Boolean>().completeOnTimeout(true, limit.toMillis(), TimeUnit.MILLISECONDS);
        late.thenAccept(isLate -> {
            if (isLate) {
                close(channel);
            }
        });
        try {
            return work.get();
        } catch (IOException e) {
            if (late.getNow(false)) {
                throw new SocketTimeoutException("the server did not answer in time: limit=" + limit);
            }
            throw e;
        } finally {
            late.complete(false);
        }
    }

    private static void close(Channel channel) {
        try {
            channel.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
