package io.spg99.server.compute;

import java.util.List;
import java.util.Set;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.typed.Cluster;

/**
 * The PostgreSQL builds that a node with the role {@code generation} had when it joined. It names them in its cluster
 * roles, because it has no Database actors and so exchanges no state with the compute nodes.
 */
public final class DeclaredBuilds {

    private static final String ROLE = "build:";

    private DeclaredBuilds() {}

    public static List<String> roles(Set<String> builds) {
        return builds.stream().map(build -> ROLE + build).toList();
    }

    static boolean has(Cluster cluster, Address node, String build) {
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .anyMatch(member -> member.address().equals(node) && member.hasRole(ROLE + build));
    }
}
