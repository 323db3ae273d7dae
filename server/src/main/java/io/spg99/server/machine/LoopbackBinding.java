package io.spg99.server.machine;

import io.spg99.operations.doctor.CheckedNode;
import io.spg99.operations.doctor.Reachability;
import io.spg99.server.settings.NodeSettings;
import java.net.InetAddress;
import java.util.Optional;

/**
 * Detects a node that would listen on the loopback interface although its cluster is on other machines. Debian and
 * cloud-init cause this, because they map a machine's own name to 127.0.1.1. The node does not listen on all addresses
 * instead, because that could open its ports to a public network.
 */
public final class LoopbackBinding {

    public static final String FIX = CheckedNode.LOOPBACK_FIX;

    private LoopbackBinding() {}

    /** Returns the cause, if the node has this mistake. A seed whose name does not resolve proves nothing. */
    public static Optional<String> find(NodeFile file, Reachability network) {
        if (!file.bind().equals(file.advertise())) {
            return Optional.empty();
        }
        return network.resolve(file.bind())
                .filter(InetAddress::isLoopbackAddress)
                .flatMap(own -> file.otherSeeds().stream()
                        .filter(seed -> isRemote(seed, network))
                        .findFirst()
                        .map(seed ->
                                "%s resolves to the loopback address %s here, so the seed %s cannot reach this node"
                                        .formatted(file.bind(), own.getHostAddress(), seed)));
    }

    private static boolean isRemote(String seed, Reachability network) {
        return NodeSettings.Doors.host(seed)
                .flatMap(network::resolve)
                .filter(address -> !address.isLoopbackAddress())
                .isPresent();
    }
}
