package io.spg99.cluster.node;

import com.typesafe.config.Config;
import io.spg99.storage.tls.TlsIdentity;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What makes a process a member of the cluster, whatever it does there.
 *
 * @param host     at which others reach this member's ports
 * @param bind     address that they are bound to
 * @param port     of Pekko's remoting; 0 for any
 * @param seeds    {@code host:port} of members to join; empty: this one begins a cluster of its own
 * @param tls      what it shows to other members, all of which have one, too; empty: nothing is encrypted, and all are on one machine
 * @param settings of the user, see {@link SettingsFile}; may be empty
 * @param recovery how often the platform was recovered from its bucket; only members with the same number form a cluster
 */
public record MemberSettings(
        Set<Role> roles,
        String host,
        String bind,
        int port,
        List<String> seeds,
        Optional<TlsIdentity> tls,
        Config settings,
        int recovery) {

    public MemberSettings {
        roles = Set.copyOf(roles);
        seeds = List.copyOf(seeds);
    }

    public MemberSettings withRecovery(int number) {
        return new MemberSettings(roles, host, bind, port, seeds, tls, settings, number);
    }
}
