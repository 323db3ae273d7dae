package io.spg99.gateway.backend;

import io.netty.channel.ChannelFactory;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.unix.DomainSocketChannel;
import io.spg99.gateway.cancel.CancelRouter;
import io.spg99.gateway.lease.GatewayRegistry;
import io.spg99.gateway.metrics.GatewayMetrics;
import io.spg99.gateway.settings.GatewaySettings;
import io.spg99.gateway.tls.CurrentTls;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * What all pools and server connections of one Gateway share.
 *
 * @param sockets     makes the channels of server connections
 * @param unixSockets makes those to writers on this machine; it is empty where Netty has no native transport
 * @param backends    the open connections to PostgreSQL, for the orderly stop
 * @param registry    returns the actor that holds the leases, which changes when the node joins a cluster again
 * @param cancels     delivers the signals that SQL sends to clients
 */
public record BackendContext(
        GatewaySettings settings,
        CurrentTls tls,
        GatewayMetrics metrics,
        ChannelFactory<SocketChannel> sockets,
        Optional<ChannelFactory<DomainSocketChannel>> unixSockets,
        ChannelGroup backends,
        Supplier<ActorRef<GatewayRegistry.Command>> registry,
        CancelRouter cancels) {

    /** When a peer has not taken this many bytes, reading from the other side stops. It resumes at the lower mark. */
    public static final WriteBufferWaterMark WATER_MARK = new WriteBufferWaterMark(64 * 1024, 256 * 1024);
}
