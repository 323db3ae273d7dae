package io.spg99.server.certificate;

import io.spg99.base.thread.Blocking;
import io.spg99.catalog.secret.PlatformKeyRows;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.cluster.KeyRotation;
import io.spg99.operations.pki.CaFiles;
import io.spg99.operations.pki.IssuedIdentities;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.pki.SigningRequest;
import io.spg99.operations.rotation.NodeCertificates;
import io.spg99.operations.rotation.Rotations;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.RoleCertificates;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.japi.function.Function;

/** Lets a node take part in rotations of the CA and of the master key. */
public final class NodeRotation {

    private static final Duration ISSUER_LIMIT = Duration.ofSeconds(4);

    private NodeRotation() {}

    /** Lets a node without the role control take part. */
    static void start(NodeContext node, IssuedIdentities identities) {
        Collection<String> names =
                RoleCertificates.names(node.settings().member().roles());
        rotations(node, new Requested(names, identities, node.system())).start();
    }

    /** Blocks. */
    public static KeyRotation startControl(NodeContext node, PlatformKeyRows keys, ClusterNodes nodes)
            throws IOException {
        NodeSettings settings = node.settings();
        // Without TLS between members this is dev, whose other processes read its own pki directory.
        ClusterNodes involved = settings.member().tls().isPresent()
                ? nodes
                : () -> nodes.all().stream()
                        .filter(other -> other.name().equals(settings.name()))
                        .toList();
        return rotations(node, new SelfIssued(node.pki().authority().orElseThrow(), settings.externalHosts()))
                .startControl(settings.data(), keys, involved);
    }

    private static Rotations rotations(NodeContext node, NodeCertificates certificates) {
        CaFiles ca =
                new CaFiles(Objects.requireNonNull(node.pki().caCertificate().getParent()));
        return new Rotations(node.system(), ca, certificates);
    }

    private record SelfIssued(PlatformPki authority, List<String> hosts) implements NodeCertificates {

        /** A control node has the certificates of all roles, because the API also shows a Gateway's certificate. */
        @Override
        public Collection<String> names() {
            return RoleCertificates.names(NodeRole.OF_NODES);
        }

        @Override
        public void reissue() throws IOException {
            authority.renewDue(names(), hosts);
        }
    }

    private record Requested(Collection<String> names, IssuedIdentities identities, ActorSystem<?> system)
            implements NodeCertificates {

        @Override
        public void reissue() throws IOException {
            Map<String, SigningRequest> requests = new TreeMap<>();
            for (String name : names) {
                requests.put(name, SigningRequest.make());
            }
            List<String> hosts = identities.hosts();
            Receptionist.Listing listing =
                    ask(system.receptionist(), replyTo -> Receptionist.find(CertificateIssuer.KEY, replyTo));
            ActorRef<CertificateIssuer.Request> issuer = listing.getServiceInstances(CertificateIssuer.KEY).stream()
                    .findAny()
                    .orElseThrow(() -> new IOException("it finds no control node to issue its certificates"));
            CertificateIssuer.Issued issued = ask(
                    issuer,
                    replyTo -> new CertificateIssuer.Request(
                            SigningRequest.texts(requests), hosts, replyTo, Optional.empty()));
            identities.renew(requests, issued.certificates());
        }

        private <Q, A> A ask(ActorRef<Q> actor, Function<ActorRef<A>, Q> question) throws IOException {
            return Blocking.await(AskPattern.ask(actor, question, ISSUER_LIMIT, system.scheduler())
                    .toCompletableFuture());
        }
    }
}
