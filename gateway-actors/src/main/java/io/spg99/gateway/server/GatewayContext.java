package io.spg99.gateway.server;

import io.netty.channel.ChannelFactory;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.unix.DomainSocketChannel;
import io.spg99.gateway.cancel.SignalRelay;
import io.spg99.gateway.lease.GatewayRegistry;
import io.spg99.gateway.login.ApiMark;
import io.spg99.gateway.login.LoginBackoff;
import io.spg99.gateway.login.MockVerifiers;
import io.spg99.gateway.login.TenantDirectory;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * What all connections of one Gateway share.
 *
 * @param cluster     that its Gateways are in
 * @param sockets     makes the channels of backend connections
 * @param unixSockets the same for writers on this machine; empty where Netty has no native transport
 * @param connections open client connections, for the orderly stop
 * @param backends    open connections to PostgreSQL, likewise
 * @param places      keeps the client connections within their limits
 * @param ids         numbers the connections, for the log
 * @param pools       server connections, by database
 * @param loginWatch  ends the sessions of logins that have ended
 * @param apiMark     of the sessions whose egress the HTTP API counts; empty while none is known
 */
record GatewayContext(
        ClusterLinks cluster,
        GatewaySettings settings,
        CurrentTls currentTls,
        MockVerifiers mocks,
        LoginBackoff backoff,
        GatewayMetrics metrics,
        CancelKeys cancelKeys,
        SecureRandom random,
        ChannelFactory<SocketChannel> sockets,
        Optional<ChannelFactory<DomainSocketChannel>> unixSockets,
        Set<ClientConnection> connections,
        ChannelGroup backends,
        ClientPlaces places,
        AtomicLong ids,
        ServerPools pools,
        LoginWatch loginWatch,
        AtomicReference<Optional<ApiMark>> apiMark) {

    TenantDirectory tenants() {
        return cluster;
    }

    ActorRef<GatewayRegistry.Command> registry() {
        return cluster.registry();
    }

    /** For a connection that begins now. */
    TlsContexts tls() {
        return currentTls.get();
    }

    /** Cancels what a session of this Gateway does; false if none has this key. */
    CompletionStage<Boolean> cancelHere(int processId, int secret) {
        return cancelKeys
                .find(processId, secret)
                .<CompletionStage<Boolean>>map(session -> session.cancel().thenApply(done -> true))
                .orElseGet(() -> CompletableFuture.completedFuture(false));
    }

    /** The same on whatever Gateway has the session. */
    CompletionStage<Boolean> cancel(int processId, int secret) {
        boolean here = processId < 0 || cancelKeys.find(processId, secret).isPresent();
        return here ? cancelHere(processId, secret) : cluster.cancel(processId, secret);
    }

    CompletionStage<SignalRelay.Outcome> signalHere(SignalRelay.Signal signal) {
        return cancelKeys
                .withId(signal.processId())
                .map(session -> session.signal(signal))
                .orElseGet(() -> CompletableFuture.completedFuture(SignalRelay.Outcome.NOT_FOUND));
    }

    /** Delivers the signal at whichever Gateway has the session. */
    CompletionStage<SignalRelay.Outcome> signal(SignalRelay.Signal signal) {
        return signalHere(signal)
                .thenCompose(here -> here.found() ? CompletableFuture.completedFuture(here) : cluster.signal(signal));
    }
}
