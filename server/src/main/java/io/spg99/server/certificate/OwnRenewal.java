package io.spg99.server.certificate;

import io.spg99.base.time.ClockJumps;
import io.spg99.base.time.ClusterClock;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.RoleCertificates;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Renews the certificates of a running node that has the CA's key. Other nodes use {@link CertificateRenewal}. */
final class OwnRenewal {

    private static final Logger LOG = LoggerFactory.getLogger(CertificateRenewal.class);

    private OwnRenewal() {}

    static void schedule(NodeContext node, PlatformPki authority) {
        Runnable renew = () -> renew(authority, node.settings()::externalHosts);
        node.repeat(CertificateRenewal.LOOK_EVERY, renew);
        ClockJumps jumps = new ClockJumps(ClusterClock.CLOCK);
        node.repeat(CertificateRenewal.WATCH_CLOCK_EVERY, () -> {
            if (jumps.hasJumped()) {
                renew.run();
            }
        });
    }

    /** Throws nothing, because an exception would end the schedule. */
    static void renew(PlatformPki authority, Supplier<List<String>> hosts) {
        try {
            // The certificates of all roles are renewed, because the API also shows a Gateway's certificate.
            authority.renewDue(RoleCertificates.names(NodeRole.OF_NODES), hosts.get());
        } catch (IOException | RuntimeException e) {
            LOG.warn("certificates were not renewed, trying again in {}", CertificateRenewal.LOOK_EVERY, e);
        }
    }
}
