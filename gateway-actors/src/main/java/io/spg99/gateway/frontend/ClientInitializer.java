package io.spg99.gateway.frontend;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.handler.codec.haproxy.HAProxyProxiedProtocol;
import io.netty.util.NetUtil;
import io.spg99.base.share.Shares;
import io.spg99.pgwire.SqlError;
import io.spg99.pgwire.StartupDecoder;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.Set;

/** Gives a new connection its place under the limit, and its handlers. Its first byte tells whether it uses TLS. */
final class ClientInitializer extends ChannelInitializer<Channel> {

    private final FrontendContext gateway;

    ClientInitializer(FrontendContext gateway) {
        this.gateway = gateway;
    }

    @Override
    protected void initChannel(Channel channel) {
        int open = gateway.connections().size();
        Optional<Shares.Place> place = gateway.places().accept(channel.remoteAddress(), open);
        if (place.isEmpty() && !gateway.places().canRefuse(open)) {
            channel.close();
            return;
        }
        ClientConnection connection = new ClientConnection(gateway, channel, place);
        boolean isOfProxy = gateway.settings().addresses().proxies().contains(channel.remoteAddress());
        channel.pipeline().addLast(new FirstByte(connection, isOfProxy));
    }

    /** Takes the client's address from a load balancer's PROXY header. */
    private static final class Proxied extends SimpleChannelInboundHandler<HAProxyMessage> {

        /** Load balancers send a few hundred bytes of extensions at most. With the addresses, this makes 4 KiB. */
        private static final int MAX_EXTENSION_BYTES = 3880;

        /** A health check names no client. */
        private static final Set<HAProxyProxiedProtocol> WITH_CLIENT =
                Set.of(HAProxyProxiedProtocol.TCP4, HAProxyProxiedProtocol.TCP6);

        private final ClientConnection connection;

        Proxied(ClientConnection connection) {
            this.connection = connection;
        }

        /**
         * The header is optional, and no startup packet or TLS record begins with either byte. Netty's own test waits
         * for 12 bytes, but a request for TLS has only 8.
         */
        static boolean beginsHeader(ByteBuf in) {
            byte first = in.getByte(in.readerIndex());
            return first == 'P' || first == '\r';
        }

        static ChannelHandler decoder(ByteBuf in) {
            return in.getByte(in.readerIndex()) == 'P'
                    ? new ProxyLineDecoder()
                    : new HAProxyMessageDecoder(MAX_EXTENSION_BYTES);
        }

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, HAProxyMessage header) {
            if (WITH_CLIENT.contains(header.proxiedProtocol())) {
                InetSocketAddress client = new InetSocketAddress(
                        NetUtil.createInetAddressFromIpAddressString(header.sourceAddress()), header.sourcePort());
                connection.remote = client;
                connection.countFor(ClientPlaces.holderAt(client));
            }
            ctx.pipeline().remove(this);
        }

        /** The decoder has already closed the connection, so only the log gets the reason. */
        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            if (cause instanceof DecoderException) {
                connection.fatal(SqlError.protocolViolation("invalid PROXY protocol header"));
            }
            ctx.close();
        }
    }

    private static final class FirstByte extends ChannelInboundHandlerAdapter {

        private final ClientConnection connection;
        private final boolean mayHaveHeader;

        FirstByte(ClientConnection connection, boolean mayHaveHeader) {
            this.connection = connection;
            this.mayHaveHeader = mayHaveHeader;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ByteBuf in = (ByteBuf) message;
            if (mayHaveHeader && Proxied.beginsHeader(in)) {
                ctx.pipeline().addLast(Proxied.decoder(in), new Proxied(connection), new FirstByte(connection, false));
            } else {
                boolean direct = connection.hasPlace() && StartupDecoder.isTls(in);
                if (direct) {
                    ctx.pipeline().addLast(connection.newEncryption());
                }
                ctx.pipeline().addLast(new StartupHandler(connection, direct));
            }
            ctx.fireChannelRead(message);
            ctx.pipeline().remove(this);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            ctx.close();
        }
    }
}
