package io.spg99.server.settings;

import com.typesafe.config.Config;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.typed.Cluster;

/** A node's zone: its setting, and the cluster role by which the other members learn it. */
public final class Zones {

    public static final String SETTING = "spg99.node.zone";

    /** Allows every value of a Kubernetes label. */
    private static final Pattern NAME = Pattern.compile("[\\p{L}\\p{N}._-]{1,63}");

    private static final String ROLE = "zone=";

    private Zones() {}

    /** Returns the zone in lower case, so that two spellings of one zone do not count as two zones. */
    public static Optional<String> configured(Config settings) {
        return Optional.of(settings.getString(SETTING).strip().toLowerCase(Locale.ROOT))
                .filter(zone -> !zone.isEmpty());
    }

    /** Returns what is wrong with the setting, if anything. */
    public static Optional<String> mistake(Config settings) {
        return configured(settings)
                .filter(zone -> !NAME.matcher(zone).matches())
                .map(zone -> "must have at most 63 letters, digits, '.', '_' or '-', as in eu-central-1a: " + zone);
    }

    public static String role(String zone) {
        return ROLE + zone;
    }

    public static Optional<String> ofRoles(Set<String> roles) {
        return roles.stream()
                .filter(role -> role.startsWith(ROLE))
                .map(role -> role.substring(ROLE.length()))
                .findFirst();
    }

    /** Returns empty if the node has no zone or is no member. */
    public static Optional<String> ofMember(Cluster cluster, Address node) {
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .filter(member -> member.address().equals(node))
                .findFirst()
                .flatMap(member -> ofRoles(member.getRoles()));
    }
}
