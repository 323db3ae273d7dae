package io.spg99.server.certificate;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.time.ClusterClock;
import io.spg99.operations.pki.IssuedIdentities;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.RoleCertificates;
import java.util.Optional;
import java.util.function.Consumer;

/** Starts the actors and tasks that keep a node's certificates valid. */
public final class CertificateUpkeep {

    private CertificateUpkeep() {}

    /** @param operator is told if the other nodes refuse this node's certificate */
    public static void start(NodeContext context, Optional<Revocations> revocations, Consumer<String> operator) {
        if (context.settings().member().tls().isPresent()) {
            startRenewal(context, revocations);
            RefusalProbe.start(context, operator);
        }
        context.pki().authority().ifPresent(ca -> OwnRenewal.schedule(context, ca));
    }

    /** A node that has the CA's key issues certificates; the others ask such a node to renew theirs. */
    private static void startRenewal(NodeContext context, Optional<Revocations> revocations) {
        NodeSettings settings = context.settings();
        if (context.pki() instanceof IssuedIdentities issued) {
            context.spawn(
                    CertificateRenewal.create(
                            issued,
                            RoleCertificates.names(settings.member().roles()),
                            settings.externalHosts(),
                            context.resources().blocking(),
                            ClusterClock.CLOCK),
                    "certificate-renewal",
                    OnFailure.RESTART);
            NodeRotation.start(context, issued);
        }
        context.pki()
                .authority()
                .ifPresent(ca -> context.spawn(
                        CertificateIssuer.create(ca, revocations.orElseThrow()),
                        "certificate-issuer",
                        OnFailure.RESTART));
    }
}
