package io.spg99.gateway.backend;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.unix.IntegerUnixChannelOption;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A connection ends when its packets are lost, and not when its server only reads nothing. */
class LinkWatchTest {

    /** With the value 255, a socket silently drops every packet from the loopback interface. */
    private static final ChannelOption<Integer> IP_MINTTL = new IntegerUnixChannelOption("IP_MINTTL", 0, 21);

    private final List<Channel> accepted = new CopyOnWriteArrayList<>();

    @Test
    void givenLostPackets_thenIdleAndSendingConnectionsEnd_butNotThoseOfAServerThatReadsNothing() throws Exception {
        assumeTrue(Epoll.isAvailable(), "needs Netty's native transport");
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        try {
            Channel server = listen(loop);
            Channel waiting = connect(server);
            Channel blocked = connect(server);
            blocked.writeAndFlush(Unpooled.wrappedBuffer(new byte[16 << 20]));

            // The second round ends after twice the limit, so the first two connections have outlived it.
            for (boolean sends : new boolean[] {false, true}) {
                Channel cut = connect(server);
                accepted.getLast().config().setOption(IP_MINTTL, 255);
                if (sends) {
                    cut.writeAndFlush(Unpooled.wrappedBuffer(new byte[100]));
                }
                await("the end of a connection whose packets are lost").until(() -> !cut.isOpen());
            }

            assertTrue(waiting.isActive());
            assertTrue(blocked.isActive() && !blocked.isWritable());
        } finally {
            loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }

    private Channel listen(EventLoopGroup loop) throws InterruptedException {
        return new ServerBootstrap()
                .group(loop)
                .channel(EpollServerSocketChannel.class)
                .childOption(ChannelOption.AUTO_READ, false)
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        accepted.add(channel);
                    }
                })
                .bind(InetAddress.getLoopbackAddress(), 0)
                .sync()
                .channel();
    }

    private Channel connect(Channel server) throws InterruptedException {
        Channel channel = new Bootstrap()
                .group(server.eventLoop())
                .channel(EpollSocketChannel.class)
                .handler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        channel.pipeline().addLast(new ChannelInboundHandlerAdapter());
                        LinkWatch.start(channel, Duration.ofSeconds(5));
                    }
                })
                .connect(server.localAddress())
                .sync()
                .channel();
        await().until(() ->
                accepted.stream().anyMatch(peer -> channel.localAddress().equals(peer.remoteAddress())));
        return channel;
    }
}
