package io.spg99.cluster.node;

import io.spg99.cluster.pki.PlatformPki;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.concurrent.ExecutionContext;

/** Renews the certificates of a running node that has the CA's key. Other nodes use {@link CertificateRenewal}. */
final class OwnRenewal {

    private static final Logger LOG = LoggerFactory.getLogger(CertificateRenewal.class);

    private OwnRenewal() {}

    static void schedule(NodeContext node, PlatformPki authority) {
        node.system()
                .scheduler()
                .scheduleWithFixedDelay(
                        CertificateRenewal.LOOK_EVERY,
                        CertificateRenewal.LOOK_EVERY,
                        () -> renew(node.settings(), authority),
                        ExecutionContext.fromExecutor(node.resources().blocking()));
    }

    private static void renew(NodeSettings settings, PlatformPki authority) {
        try {
            // All roles, because the API also shows a Gateway's certificate.
            authority.renewDue(RoleIdentities.names(Role.OF_NODES), settings.externalHosts());
        } catch (IOException e) {
            LOG.warn("certificates were not renewed, trying again in {}", CertificateRenewal.LOOK_EVERY, e);
        }
    }
}
