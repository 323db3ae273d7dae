package io.spg99.gateway.backend;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import io.spg99.gateway.lease.Lease;
import io.spg99.pgwire.BackendLogin;
import io.spg99.pgwire.ClientMessages;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;

/** Sends one cancel request to a backend. PostgreSQL answers by closing, after it has signalled. */
final class BackendCancel extends ChannelInboundHandlerAdapter {

    private final BackendLogin.LoggedIn key;

    private BackendCancel(BackendLogin.LoggedIn key) {
        this.key = key;
    }

    /** The result completes when the request was delivered or has failed. As in PostgreSQL, it does not say which. */
    static CompletionStage<Done> send(BackendContext gateway, Lease lease, BackendLogin.LoggedIn key, EventLoop loop) {
        CompletableFuture<Done> done = new CompletableFuture<>();
        long limitMillis =
                gateway.settings().times().backendConnect().multipliedBy(2).toMillis();
        BackendConnection.open(gateway, lease, loop, new BackendCancel(key), connecting -> {
            Channel channel = connecting.channel();
            channel.closeFuture().addListener(closed -> done.complete(Done.getInstance()));
            loop.schedule(() -> channel.close(), limitMillis, TimeUnit.MILLISECONDS);
        });
        return done;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) throws Exception {
        if (BackendConnection.isReady(ctx)) {
            request(ctx);
        }
        super.channelActive(ctx);
    }

    private void request(ChannelHandlerContext ctx) {
        ByteBuf out = ctx.alloc().buffer(16);
        ClientMessages.cancelRequest(out, key.processId(), key.secretKey());
        ctx.writeAndFlush(out);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
        if (event instanceof SslHandshakeCompletionEvent handshake) {
            if (handshake.isSuccess()) {
                request(ctx);
            } else {
                ctx.close();
            }
        }
        super.userEventTriggered(ctx, event);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ReferenceCountUtil.release(message);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        ctx.close();
    }
}
