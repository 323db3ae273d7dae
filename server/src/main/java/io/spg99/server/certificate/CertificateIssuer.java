package io.spg99.server.certificate;

import io.spg99.base.actor.WireNames;
import io.spg99.base.message.MessageBounds;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.pki.SigningRequest;
import io.spg99.server.member.NodeMessage;
import io.spg99.server.member.SeenMember;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.RoleCertificates;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs on each control node, and issues the certificates that the roles of a node without the CA's key need. */
final class CertificateIssuer {

    static final ServiceKey<Request> KEY = WireNames.serviceKey(Request.class, "spg99-certificates");

    private static final Logger LOG = LoggerFactory.getLogger(CertificateIssuer.class);

    /**
     * The reply is {@link Issued}. A refusal is logged and gets no reply.
     *
     * @param requests PKCS#10 in PEM, by the name of the identity
     * @param hosts the names by which clients reach the node
     * @param validSince see {@link PlatformPki#renew}
     */
    record Request(
            Map<String, String> requests, List<String> hosts, ActorRef<Issued> replyTo, Optional<Instant> validSince)
            implements NodeMessage {

        /** A renewal keeps the hosts of earlier settings, and adds the missing ones at the end. */
        private static final int MOST_HOSTS = 500;

        Request {
            hosts = MessageBounds.last(hosts, MOST_HOSTS);
        }
    }

    /** @param certificates in PEM, by name as in the request */
    record Issued(Map<String, String> certificates) implements NodeMessage {}

    private CertificateIssuer() {}

    static Behavior<Request> create(PlatformPki authority, Revocations revocations) {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
            return Behaviors.receiveMessage(request -> {
                Address node = request.replyTo().path().address();
                member(context.getSystem(), node)
                        .filter(member -> RoleCertificates.names(NodeRole.named(member.getRoles()))
                                .containsAll(request.requests().keySet()))
                        .ifPresentOrElse(
                                member -> issue(authority, revocations, SeenMember.nameOf(member), request),
                                () -> LOG.warn(
                                        "certificates refused because the node's roles do not need them:"
                                                + " node={} names={}",
                                        node,
                                        request.requests().keySet()));
                return Behaviors.same();
            });
        });
    }

    private static Optional<Member> member(ActorSystem<?> system, Address node) {
        return StreamSupport.stream(Cluster.get(system).state().getMembers().spliterator(), false)
                .filter(member -> member.address().equals(node))
                .findFirst();
    }

    private static void issue(PlatformPki authority, Revocations revocations, String node, Request request) {
        Map<String, String> certificates = new TreeMap<>();
        try {
            for (Map.Entry<String, String> wanted : request.requests().entrySet()) {
                certificates.put(
                        wanted.getKey(),
                        authority.renew(
                                wanted.getKey(),
                                request.hosts(),
                                SigningRequest.key(wanted.getValue()),
                                request.validSince().orElse(Instant.MAX)));
            }
        } catch (IOException e) {
            LOG.warn("certificates refused: node={}", node, e);
            return;
        }
        revocations.renewed(node, certificates).whenComplete((valid, failure) -> {
            if (failure != null) {
                LOG.warn("certificates refused because they cannot be recorded: node={}", node, failure);
            } else if (valid) {
                LOG.info("certificates renewed: node={} names={}", node, certificates.keySet());
                request.replyTo().tell(new Issued(certificates));
            } else {
                LOG.warn("certificates refused because the node was removed: node={}", node);
            }
        });
    }
}
