package io.spg99.cluster.node;

import io.spg99.cluster.pki.PlatformPki;
import io.spg99.storage.tls.TlsIdentity;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;

/** Says which certificates a node needs for its roles. */
public final class RoleIdentities {

    private RoleIdentities() {}

    /** Returns the file names of the certificates that these roles need. */
    public static SortedSet<String> names(Collection<Role> roles) {
        SortedSet<String> names = new TreeSet<>();
        names.add(TlsIdentity.MEMBER);
        for (Role role : roles) {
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
