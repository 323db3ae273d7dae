package io.spg99.gateway.server;

import io.netty.channel.embedded.EmbeddedChannel;
import io.spg99.gateway.login.MockVerifiers;
import io.spg99.gateway.login.ScramExchange;
import io.spg99.gateway.settings.GatewaySettings;
import io.spg99.gateway.tls.TlsContexts;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a TLS handshake and a password check once in memory. Otherwise the first client of a JVM would wait for classes
 * and native code to load, which takes longer than the wake of its database.
 */
final class WarmUp {

    private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);

    /** The most flights between the two sides. A handshake of TLS 1.3 has three. */
    private static final int FLIGHTS = 6;

    private WarmUp() {}

    /**
     * Never throws. The trial login is certain to fail at some step, which does not matter. It takes about 100 ms in a
     * new JVM.
     */
    static void run(TlsContexts tls, GatewaySettings settings, MockVerifiers mocks) {
        try {
            handshake(tls, settings.tls().backendName());
            checkPassword(tls, mocks);
        } catch (RuntimeException e) {
            LOG.warn("the first login will be slow: the Gateway could not be warmed up", e);
        }
    }

    /**
     * Runs the two contexts against each other. The client's side usually ends the handshake, because it does not trust
     * this server.
     */
    private static void handshake(TlsContexts tls, String name) {
        EmbeddedChannel server = new EmbeddedChannel();
        EmbeddedChannel client = new EmbeddedChannel();
        try {
            server.pipeline().addLast(tls.generated.context.newHandler(server.alloc()));
            client.pipeline().addLast(tls.backend.newHandler(client.alloc(), name, 0));
            for (int flight = 0; flight < FLIGHTS; flight += 2) {
                pass(client, server);
                pass(server, client);
            }
        } finally {
            end(client);
            end(server);
        }
    }

    /** A failure of the handshake stays in its channel, and is ignored. */
    private static void pass(EmbeddedChannel from, EmbeddedChannel to) {
        for (Object bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
            to.pipeline().fireChannelRead(bytes);
        }
        to.pipeline().fireChannelReadComplete();
        to.runPendingTasks();
    }

    private static void end(EmbeddedChannel channel) {
        channel.close();
        channel.releaseInbound();
        channel.releaseOutbound();
    }

    private static void checkPassword(TlsContexts tls, MockVerifiers mocks) {
        try {
            ScramExchange exchange =
                    new ScramExchange(mocks.of(""), Optional.empty(), tls.generated.endPoint(), "server");
            exchange.first(true, ScramExchange.SCRAM, "n,,n=,r=client".getBytes(StandardCharsets.US_ASCII));
            String proof = Base64.getEncoder().encodeToString(new byte[32]);
            exchange.last(("c=biws,r=clientserver,p=" + proof).getBytes(StandardCharsets.US_ASCII));
        } catch (ScramExchange.ScramException e) {
            LOG.debug("warm: {}", e.getMessage());
        }
    }
}
