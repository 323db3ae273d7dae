package io.spg99.control.sql.runner;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.spg99.pgwire.BackendMessage;
import io.spg99.pgwire.ClientMessages;
import io.spg99.pgwire.Protocol;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.InitialTimeoutException;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.SystemMaterializer;
import org.apache.pekko.stream.TLSClosing;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.javadsl.Tcp;
import org.apache.pekko.util.ByteString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens TLS connections to the platform's own Gateway, and to no other server. It checks the Gateway's certificate. */
final class GatewayConnector {

    private static final Logger LOG = LoggerFactory.getLogger(GatewayConnector.class);

    private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);

    /** The Gateway gets this long to close a connection that this side has ended. */
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

    private static final Duration CANCEL_LIMIT = Duration.ofSeconds(10);

    private final Materializer materializer;
    private final Tcp tcp;
    private final Supplier<String> address;
    private final Supplier<SSLContext> tls;

    /**
     * @param address {@code host:port}
     * @param ca returns the CA of the Gateway's certificate, in PEM
     */
    GatewayConnector(ActorSystem<?> system, Supplier<String> address, Supplier<String> ca) {
        this.materializer = SystemMaterializer.get(system).materializer();
        this.tcp = Tcp.get(system);
        this.address = address;
        this.tls = new Supplier<>() {
            private Optional<SSLContext> made = Optional.empty();
            private String madeFor = "";

            // All connections share one context, so that TLS sessions are resumed.
            @Override
            public synchronized SSLContext get() {
                String now = ca.get();
                SSLContext context = made.filter(known -> now.equals(madeFor)).orElseGet(() -> trusting(now));
                madeFor = now;
                made = Optional.of(context);
                return context;
            }
        };
    }

    private static SSLContext trusting(String ca) {
        try {
            KeyStore trusted = KeyStore.getInstance("PKCS12");
            trusted.load(null, null);
            for (Certificate authority : CertificateFactory.getInstance("X.509")
                    .generateCertificates(new ByteArrayInputStream(ca.getBytes(StandardCharsets.US_ASCII)))) {
                trusted.setCertificateEntry("ca" + trusted.size(), authority);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(trusted);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("the Gateway's CA cannot be read", e);
        }
    }

    /** Returns a flow that connects when it is run. It carries PostgreSQL's protocol inside TLS. */
    Flow<ByteString, ByteString, ?> connection() {
        String target = address.get();
        int colon = target.lastIndexOf(':');
        String host = target.substring(0, colon);
        int port = Integer.parseInt(target.substring(colon + 1));
        // TLS waits for the other side to close, however long an unread answer goes on. Only a failure closes the
        // connection at once.
        Source<ByteString, ?> end =
                Source.lazySource(() -> Source.<ByteString>never().initialTimeout(CLOSE_LIMIT));
        return Flow.of(ByteString.class)
                .concatLazy(end)
                .via(tcp.outgoingConnectionWithTls(
                        InetSocketAddress.createUnresolved(host, port),
                        () -> engine(host, port),
                        Optional.empty(),
                        List.of(),
                        Optional.of(CONNECT_LIMIT),
                        Optional.empty(),
                        session -> Optional.empty(),
                        TLSClosing.eagerClose()))
                .onErrorComplete(InitialTimeoutException.class);
    }

    private SSLEngine engine(String host, int port) {
        SSLEngine engine = tls.get().createSSLEngine(host, port);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        // TLS begins with the first byte, without an SSLRequest.
        parameters.setApplicationProtocols(new String[] {Protocol.ALPN});
        // The certificate lacks this name, so the JDK checks it against the host.
        parameters.setServerNames(List.of(new SNIHostName(Protocol.PLATFORM_SERVER_NAME)));
        engine.setSSLParameters(parameters);
        engine.setUseClientMode(true);
        return engine;
    }

    /**
     * Sends a cancel request for a session's statement. Nobody waits for it, because the session reports the outcome.
     */
    void cancel(BackendMessage.Key key) {
        ByteString request = bytes(out -> ClientMessages.cancelRequest(out, key.processId(), key.secret()));
        // The Gateway closes the connection when it has delivered the request. This side must stay open until then.
        Source.single(request)
                .concat(Source.maybe())
                .via(connection())
                .completionTimeout(CANCEL_LIMIT)
                .runWith(Sink.ignore(), materializer)
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        LOG.warn("a cancel request was not delivered: {}", failure.toString());
                    }
                });
    }

    static ByteString bytes(Consumer<ByteBuf> writer) {
        ByteBuf out = Unpooled.buffer();
        writer.accept(out);
        return ByteString.fromArray(ByteBufUtil.getBytes(out));
    }
}
