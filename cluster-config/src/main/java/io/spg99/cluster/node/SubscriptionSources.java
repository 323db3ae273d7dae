package io.spg99.cluster.node;

import com.typesafe.config.Config;
import io.spg99.compute.source.SourcePolicy;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.storage.machine.ListeningPorts;
import io.spg99.storage.machine.OwnAddresses;
import io.spg99.storage.socket.PortRange;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;

/** Makes a node's {@link SourcePolicy} from the operator's setting and from what is known of the platform's ports. */
final class SubscriptionSources {

    private static final String MAIN_CLASS = "io.spg99.cluster.cli.Main";

    private static final List<String> PORT_SETTINGS = List.of(
            "spg99.cluster.port",
            "spg99.control.port",
            "spg99.status.port",
            "spg99.gateway.port",
            "spg99.safekeeper.port",
            "spg99.pageserver.port");

    private final Cluster cluster;
    private final List<Integer> configuredPorts;
    private final PortRange computePorts;

    private SubscriptionSources(ActorSystem<?> system, Config config) {
        this.cluster = Cluster.get(system);
        this.configuredPorts = PORT_SETTINGS.stream().map(config::getInt).toList();
        this.computePorts = SettingsFile.computePorts(config);
    }

    static SourcePolicy policy(ActorSystem<?> system) {
        Config config = system.settings().config();
        AddressRanges allowed = AddressRanges.parse(config.getStringList(SourcePolicy.SETTING));
        return new SourcePolicy(allowed::contains, new SubscriptionSources(system, config)::isPlatform);
    }

    private boolean isPlatform(InetSocketAddress target) {
        if (OwnAddresses.isOwn(target.getAddress())
                && localNodes().anyMatch(node -> ListeningPorts.has(node.pid(), target.getPort()))) {
            return true;
        }
        for (Member other : cluster.state().getMembers()) {
            if (!other.address().equals(cluster.selfMember().address())
                    && mayListen(other, target.getPort())
                    && isAt(other, target.getAddress())) {
                return true;
            }
        }
        return false;
    }

    /** Their ports may have been chosen at random, so only the operating system knows them. */
    private static Stream<ProcessHandle> localNodes() {
        return Stream.concat(
                Stream.of(ProcessHandle.current()),
                ProcessHandle.allProcesses()
                        .filter(process ->
                                process.info().commandLine().orElse("").contains(MAIN_CLASS)));
    }

    /** Other nodes are taken to have the same ports as this one. */
    private boolean mayListen(Member node, int port) {
        boolean runsServers = node.hasRole(Role.COMPUTE.word()) || node.hasRole(Role.GENERATION.word());
        return configuredPorts.contains(port)
                || node.address().getPort().orElse(0) == port
                || (runsServers && computePorts.first() <= port && port <= computePorts.last());
    }

    private static boolean isAt(Member node, InetAddress address) {
        try {
            return Stream.of(InetAddress.getAllByName(node.address().getHost().orElse("localhost")))
                    .anyMatch(own -> own.equals(address) || (OwnAddresses.isOwn(own) && OwnAddresses.isOwn(address)));
        } catch (UnknownHostException e) {
            // The node could be at any address.
            return true;
        }
    }
}
