package io.spg99.cluster.node;

import io.spg99.lifecycle.http.ClusterNodes;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;

/** Members of the cluster, as people know them. */
final class NodeList implements ClusterNodes {

    /** Members tell each other nothing of themselves but roles and a version: so a name travels as a role. */
    private static final String NAME = "name=";

    private final ActorSystem<?> system;
    private final Cluster cluster;

    NodeList(ActorSystem<?> system) {
        this.system = system;
        this.cluster = Cluster.get(system);
    }

    static String roleOfName(String name) {
        return NAME + name;
    }

    @Override
    public List<ClusterNode> all() {
        CurrentClusterState state = cluster.state();
        Set<Member> unreachable = state.getUnreachable();
        return StreamSupport.stream(state.getMembers().spliterator(), false)
                .map(member -> node(member, unreachable.contains(member)))
                .sorted(Comparator.comparing(ClusterNode::name).thenComparing(ClusterNode::address))
                .toList();
    }

    @Override
    public CompletionStage<List<NodeStorage>> storage() {
        return StorageReporter.askAll(system);
    }

    private static ClusterNode node(Member member, boolean isUnreachable) {
        Address address = member.address();
        String host = address.getHost().orElse("");
        Set<String> roles = new TreeSet<>(member.getRoles());
        String name = roles.stream()
                .filter(role -> role.startsWith(NAME))
                .map(role -> role.substring(NAME.length()))
                .findFirst()
                .orElse(host);
        roles.removeIf(role -> role.startsWith(NAME) || role.equals(ManifestFormats.READS_VERSION_2));
        if (roles.contains(Role.COMPUTE.word())) {
            // It says the same.
            roles.remove(Role.GENERATION.word());
        }
        return new ClusterNode(
                name,
                host + ":" + address.getPort().orElse(0),
                List.copyOf(roles),
                member.appVersion().version(),
                isUnreachable ? "unreachable" : word(member.status()));
    }

    private static String word(MemberStatus status) {
        if (status.equals(MemberStatus.up())) {
            return "up";
        }
        if (status.equals(MemberStatus.joining()) || status.equals(MemberStatus.weaklyUp())) {
            return "joining";
        }
        return status.equals(MemberStatus.down()) ? "down" : "leaving";
    }
}
