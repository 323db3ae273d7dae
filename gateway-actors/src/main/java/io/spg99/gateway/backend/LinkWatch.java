package io.spg99.gateway.backend;

import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import jdk.net.ExtendedSocketOptions;

/**
 * Closes a TCP connection to a server whose machine no longer acknowledges anything. Keepalives find that while no data
 * is on its way, and the connection's counters otherwise.
 *
 * <p>{@code TCP_USER_TIMEOUT} would not do. It also ends a connection whose server only reads nothing, as during a
 * large {@code COPY} that waits for a lock.
 */
final class LinkWatch {

    static final Duration SILENCE = Duration.ofSeconds(10);

    /** The silence has this many intervals. Keepalives begin after two of them. */
    private static final int INTERVALS = 5;

    private static final int IDLE_INTERVALS = 2;

    /** One packet may have been sent just now, after a long pause. */
    private static final int LEAST_UNANSWERED = 2;

    private LinkWatch() {}

    /** @param silence at least five seconds, because the kernel takes whole seconds */
    static void start(SocketChannel channel, Duration silence) {
        int interval = Math.toIntExact(silence.toSeconds() / INTERVALS);
        channel.config().setKeepAlive(true);
        if (channel instanceof EpollSocketChannel epoll) {
            epoll.config().setOption(EpollChannelOption.TCP_KEEPIDLE, IDLE_INTERVALS * interval);
            epoll.config().setOption(EpollChannelOption.TCP_KEEPINTVL, interval);
            epoll.config().setOption(EpollChannelOption.TCP_KEEPCNT, INTERVALS - IDLE_INTERVALS);
            Future<?> timer = epoll.eventLoop()
                    .scheduleWithFixedDelay(() -> closeIfSilent(epoll, silence), interval, interval, TimeUnit.SECONDS);
            epoll.closeFuture().addListener(closed -> timer.cancel(false));
        } else {
            channel.config()
                    .setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE), IDLE_INTERVALS * interval);
            channel.config().setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL), interval);
            channel.config()
                    .setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT), INTERVALS - IDLE_INTERVALS);
        }
    }

    private static void closeIfSilent(EpollSocketChannel channel, Duration silence) {
        if (!channel.isActive()) {
            return;
        }
        EpollTcpInfo info = channel.tcpInfo();
        if (info.lastAckRecv() >= silence.toMillis()
                && Math.max(info.retransmits(), info.probes()) >= LEAST_UNANSWERED) {
            // A reset discards the unsent data, so the server cannot run it after the client has been told of the loss.
            channel.config().setSoLinger(0);
            // This bypasses the TLS handler, which would first wait for its last message to be sent.
            channel.pipeline().firstContext().close();
        }
    }
}
