package io.spg99.cluster.node;

import io.spg99.cluster.pki.PlatformPki;
import io.spg99.cluster.pki.SigningRequest;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.apache.pekko.cluster.typed.Cluster;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** On each control node: gives nodes that have not the authority's key new certificates, for what their roles need. */
final class CertificateIssuer {

    static final ServiceKey<Request> KEY = ServiceKey.create(Request.class, "spg99-certificates");

    private static final Logger LOG = LoggerFactory.getLogger(CertificateIssuer.class);

    /**
     * The reply is {@link Issued}. A refusal is logged and gets no reply.
     *
     * @param requests PKCS#10 in PEM, by the name of the identity
     * @param hosts the names by which clients reach the node
     */
    record Request(Map<String, String> requests, List<String> hosts, ActorRef<Issued> replyTo) implements NodeMessage {}

    /** @param certificates in PEM, by name as in the request */
    record Issued(Map<String, String> certificates) implements NodeMessage {}

    private CertificateIssuer() {}

    static Behavior<Request> create(PlatformPki authority) {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
            return Behaviors.receiveMessage(request -> {
                Address node = request.replyTo().path().address();
                if (names(context.getSystem(), node)
                        .containsAll(request.requests().keySet())) {
                    issue(authority, node, request);
                } else {
                    LOG.warn(
                            "certificates refused because the node's roles do not need them: node={} names={}",
                            node,
                            request.requests().keySet());
                }
                return Behaviors.same();
            });
        });
    }

    /** Returns the names of the certificates that a member's roles need; none if the node is not a member. */
    private static Set<String> names(ActorSystem<?> system, Address node) {
        return StreamSupport.stream(Cluster.get(system).state().getMembers().spliterator(), false)
                .filter(member -> member.address().equals(node))
                .findFirst()
                .<Set<String>>map(member -> RoleIdentities.names(Role.named(member.getRoles())))
                .orElse(Set.of());
    }

    private static void issue(PlatformPki authority, Address node, Request request) {
        Map<String, String> certificates = new TreeMap<>();
        try {
            for (Map.Entry<String, String> wanted : request.requests().entrySet()) {
                certificates.put(
                        wanted.getKey(),
                        authority.issue(wanted.getKey(), request.hosts(), SigningRequest.key(wanted.getValue())));
            }
        } catch (IOException e) {
            LOG.warn("certificates refused: node={}", node, e);
            return;
        }
        LOG.info("certificates renewed: node={} names={}", node, certificates.keySet());
        request.replyTo().tell(new Issued(certificates));
    }
}
