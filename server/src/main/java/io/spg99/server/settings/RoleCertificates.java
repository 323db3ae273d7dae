package io.spg99.server.settings;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.operations.pki.PlatformPki;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;

/** Says which certificates a node needs for its roles. */
public final class RoleCertificates {

    private RoleCertificates() {}

    /** Returns the file names of the certificates that these roles need. */
    public static SortedSet<String> names(Collection<NodeRole> roles) {
        SortedSet<String> names = new TreeSet<>();
        names.add(TlsIdentity.MEMBER);
        for (NodeRole role : roles) {
            switch (role) {
                // A control node logs in to the system database as a Gateway logs in to a tenant's.
                case CONTROL -> names.add(TlsIdentity.GATEWAY);
                case COMPUTE, GENERATION -> {
                    names.add(TlsIdentity.GATEWAY);
                    names.add(TlsIdentity.COMPUTE);
                }
                case GATEWAY -> {
                    names.add(TlsIdentity.GATEWAY);
                    names.add(PlatformPki.GATEWAY_SERVER);
                }
                case SAFEKEEPER -> names.add(TlsIdentity.SAFEKEEPER);
                case PAGESERVER -> names.add(TlsIdentity.PAGESERVER);
            }
        }
        return names;
    }
}
