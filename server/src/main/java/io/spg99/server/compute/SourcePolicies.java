package io.spg99.server.compute;

import com.typesafe.config.Config;
import io.spg99.base.machine.ListeningPorts;
import io.spg99.base.machine.OwnAddresses;
import io.spg99.base.socket.PortRange;
import io.spg99.compute.source.SourcePolicy;
import io.spg99.compute.source.SourcePolicy.Purpose;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.server.member.SeenMember;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.SettingsFile;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;

/** Makes each {@link SourcePolicy} of a node from the operator's settings and from what is known of the ports. */
final class SourcePolicies {

    /** Matches the command line of a node of this release, or of 0.6.0. */
    private static final Pattern MAIN_CLASS =
            Pattern.compile("io\\.spg99\\.(server\\.cli\\.ServerMain|cluster\\.cli\\.Main)");

    private static final List<String> INTERNAL_PORTS = List.of(
            "spg99.cluster.port",
            "spg99.control.port",
            "spg99.status.port",
            "spg99.safekeeper.port",
            "spg99.pageserver.port");

    private final Cluster cluster;
    private final List<Integer> internalPorts;
    private final int gatewayPort;
    private final PortRange computePorts;

    private SourcePolicies(ActorSystem<?> system, Config config) {
        this.cluster = Cluster.get(system);
        this.internalPorts = INTERNAL_PORTS.stream().map(config::getInt).toList();
        this.gatewayPort = config.getInt("spg99.gateway.port");
        this.computePorts = SettingsFile.computePorts(config);
    }

    static List<SourcePolicy> of(ActorSystem<?> system) {
        Config config = system.settings().config();
        SourcePolicies ports = new SourcePolicies(system, config);
        return Stream.of(Purpose.values())
                .map(purpose -> policy(config, purpose, ports::isInternal))
                .toList();
    }

    private static SourcePolicy policy(Config config, Purpose purpose, Predicate<InetSocketAddress> platform) {
        return new SourcePolicy(
                purpose, AddressRanges.parse(config.getStringList(purpose.setting()))::contains, platform);
    }

    /**
     * Whether a node of this platform listens there, or may. A Gateway is not internal, because it checks the password
     * and the address of each client.
     */
    private boolean isInternal(InetSocketAddress target) {
        return members().noneMatch(member -> isGateway(member, target))
                && (localListeners(target).anyMatch(this::isMember)
                        || otherMembers()
                                .anyMatch(other ->
                                        mayListen(other, target.getPort()) && mayBeAt(other, target.getAddress())));
    }

    private Stream<Member> members() {
        return Stream.concat(Stream.of(cluster.selfMember()), otherMembers());
    }

    private Stream<Member> otherMembers() {
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .filter(member -> !member.address().equals(cluster.selfMember().address()));
    }

    private boolean isGateway(Member node, InetSocketAddress target) {
        int announced = SeenMember.of(node, true, 0).facts().gatewayPort();
        return node.hasRole(NodeRole.GATEWAY.word())
                && target.getPort() == (announced == 0 ? gatewayPort : announced)
                && includes(addressesOf(node), target.getAddress());
    }

    private boolean isMember(ProcessHandle node) {
        return node.equals(ProcessHandle.current())
                || otherMembers()
                        .anyMatch(other -> ListeningPorts.has(
                                node.pid(), other.address().getPort().orElse(0)));
    }

    private static Stream<ProcessHandle> localListeners(InetSocketAddress target) {
        return OwnAddresses.isOwn(target.getAddress())
                ? localNodes().filter(node -> ListeningPorts.has(node.pid(), target.getPort()))
                : Stream.empty();
    }

    /** Finds this machine's nodes. Their ports may be random, so only the operating system knows them. */
    private static Stream<ProcessHandle> localNodes() {
        return Stream.concat(
                Stream.of(ProcessHandle.current()),
                ProcessHandle.allProcesses()
                        .filter(process -> MAIN_CLASS
                                .matcher(process.info().commandLine().orElse(""))
                                .find()));
    }

    /** Other nodes are assumed to have the same ports as this one. */
    private boolean mayListen(Member node, int port) {
        boolean runsServers = node.hasRole(NodeRole.COMPUTE.word()) || node.hasRole(NodeRole.GENERATION.word());
        return internalPorts.contains(port)
                || node.address().getPort().orElse(0) == port
                || (runsServers && computePorts.first() <= port && port <= computePorts.last());
    }

    /** A node whose name does not resolve could be at any address. */
    private static boolean mayBeAt(Member node, InetAddress address) {
        List<InetAddress> known = addressesOf(node);
        return known.isEmpty() || includes(known, address);
    }

    /** All addresses of this machine count as one. */
    private static boolean includes(List<InetAddress> known, InetAddress address) {
        return known.stream()
                .anyMatch(own -> own.equals(address) || (OwnAddresses.isOwn(own) && OwnAddresses.isOwn(address)));
    }

    private static List<InetAddress> addressesOf(Member node) {
        try {
            return List.of(InetAddress.getAllByName(node.address().getHost().orElse("localhost")));
        } catch (UnknownHostException e) {
            return List.of();
        }
    }
}
