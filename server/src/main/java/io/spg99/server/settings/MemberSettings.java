package io.spg99.server.settings;

import com.typesafe.config.Config;
import io.spg99.base.tls.TlsIdentity;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The settings with which a process joins the cluster, whatever its roles.
 *
 * @param host     the host at which others reach this member's ports
 * @param bind     the address that those ports are bound to
 * @param port     the port of Pekko's remoting, or 0 for any
 * @param seeds    the {@code host:port} of members to join; without any, this member forms a cluster
 * @param tls      its certificate; if it is empty, nothing is encrypted and all members are on one machine
 * @param settings the user's settings, as {@link SettingsFile} has read them
 * @param recovery how often the platform was recovered from its bucket; only members with the same number form a
 *     cluster
 */
public record MemberSettings(
        Set<NodeRole> roles,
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
