package io.spg99.server.certificate;

import io.spg99.base.tls.LoadedIdentity;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.cluster.Cluster;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the operator why a node cannot join, if a certificate is the cause. A removed node gets no message from the
 * cluster, and Pekko does not report why a connection has failed. So a node that stays outside tries a TLS handshake
 * with each seed itself.
 */
final class RefusalProbe {

    private static final Logger LOG = LoggerFactory.getLogger(RefusalProbe.class);

    /** A node normally joins well within this time. */
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final int LONGEST_PAUSE_TICKS = 32;

    private static final int REPLY_LIMIT_MILLIS = 3000;

    private static final String HOW_TO_JOIN = "To add it again, stop it, create a token on a control node with"
            + " 'spg99 token create', and give it to 'spg99 join' here.";

    private RefusalProbe() {}

    static void start(NodeContext node, Consumer<String> operator) {
        MemberSettings member = node.settings().member();
        List<String> seeds = member.seeds().stream()
                .filter(seed -> !seed.equals(member.host() + ":" + member.port()))
                .toList();
        TlsIdentity identity = member.tls().orElseThrow();
        Cluster cluster = Cluster.get(node.system());
        AtomicBoolean explained = new AtomicBoolean();
        AtomicLong ticks = new AtomicLong();
        Runnable probe = () -> {
            if (isDue(ticks.incrementAndGet())
                    && !explained.get()
                    && !cluster.state().getMembers().iterator().hasNext()) {
                seeds.stream()
                        .flatMap(seed -> refusal(seed, identity).stream())
                        .findFirst()
                        .ifPresent(message -> {
                            explained.set(true);
                            LOG.error(message);
                            operator.accept(message);
                        });
            }
        };
        Cancellable probes = node.repeat(INTERVAL, probe);
        cluster.registerOnMemberUp((Runnable) probes::cancel);
    }

    /** The pauses double, because the handshakes of many waiting nodes would keep a slow seed from admitting them. */
    private static boolean isDue(long tick) {
        return Long.bitCount(tick) == 1 || tick % LONGEST_PAUSE_TICKS == 0;
    }

    /** Returns a message if the seed refuses this node's certificate. Blocks. */
    static Optional<String> refusal(String seed, TlsIdentity member) {
        String host = NodeSettings.Doors.host(seed).orElseThrow();
        int port = NodeSettings.Doors.port(seed).orElseThrow();
        try (Socket plain = new Socket()) {
            plain.connect(new InetSocketAddress(host, port), REPLY_LIMIT_MILLIS);
            plain.setSoTimeout(REPLY_LIMIT_MILLIS);
            try (SSLSocket tls = (SSLSocket)
                    LoadedIdentity.current(member).context().getSocketFactory().createSocket(plain, host, port, true)) {
                // With TLS 1.3, the client's handshake ends before the server has checked the client's certificate.
                tls.setEnabledProtocols(new String[] {"TLSv1.2"});
                tls.startHandshake();
            }
            return Optional.empty();
        } catch (SSLHandshakeException e) {
            return explain(seed, e);
        } catch (IOException e) {
            LOG.debug("cannot try a handshake: seed={}", seed, e);
            return Optional.empty();
        }
    }

    private static Optional<String> explain(String seed, SSLHandshakeException failure) {
        if (String.valueOf(failure.getMessage()).contains("Received fatal alert: certificate_")) {
            return Optional.of(
                    "%s refuses this node's certificate: the node was removed, or the certificate has expired. %s"
                            .formatted(seed, HOW_TO_JOIN));
        }
        LOG.debug("a handshake has failed: seed={}", seed, failure);
        return Optional.empty();
    }
}
