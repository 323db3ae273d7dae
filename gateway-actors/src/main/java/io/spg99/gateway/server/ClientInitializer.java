package io.spg99.gateway.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.spg99.gateway.wire.Decoded;
import io.spg99.gateway.wire.StartupDecoder;
import io.spg99.storage.share.Shares;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/** Gives a new connection its place under the limit and its handlers; the first byte tells whether it is TLS. */
final class ClientInitializer extends ChannelInitializer<Channel> {

    private final GatewayContext gateway;

    ClientInitializer(GatewayContext gateway) {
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
        if (gateway.settings().addresses().proxies().contains(channel.remoteAddress())) {
            channel.pipeline().addLast(new Proxied(connection));
        }
        channel.pipeline().addLast(new FirstByte(connection));
    }

    /** Takes the client's address from a load balancer's PROXY header, if the connection begins with one. */
    private static final class Proxied extends ByteToMessageDecoder {
        private final ClientConnection connection;

        Proxied(ClientConnection connection) {
            this.connection = connection;
        }

        @Override
        protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
            if (connection.closing()) {
                in.skipBytes(in.readableBytes());
                return;
            }
            if (!ProxyHeader.begins(in.getByte(in.readerIndex()))) {
                ctx.pipeline().remove(this);
                return;
            }
            switch (ProxyHeader.decode(in)) {
                case Decoded.NeedMore<Optional<InetSocketAddress>> more -> {}
                case Decoded.Malformed<Optional<InetSocketAddress>> malformed -> connection.fatal(malformed.error());
                case Decoded.Message<Optional<InetSocketAddress>> header -> {
                    header.value().ifPresent(client -> {
                        connection.remote = client;
                        connection.countFor(ClientPlaces.holderAt(client));
                    });
                    ctx.pipeline().remove(this);
                }
            }
        }
    }

    private static final class FirstByte extends ChannelInboundHandlerAdapter {

        private final ClientConnection connection;

        FirstByte(ClientConnection connection) {
            this.connection = connection;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            boolean direct = connection.hasPlace() && StartupDecoder.isTls((ByteBuf) message);
            if (direct) {
                ctx.pipeline().addLast(connection.newEncryption());
            }
            ctx.pipeline().addLast(new StartupHandler(connection, direct));
            ctx.fireChannelRead(message);
            ctx.pipeline().remove(this);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            ctx.close();
        }
    }
}
