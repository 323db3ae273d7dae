package io.spg99.operations.rotation;

import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import java.io.IOException;
import java.util.List;

/** Gives a rotation access to the nodes that take part in it. */
interface RotationPeers {

    /** Includes this node, and the nodes that are away. */
    List<ClusterNode> all();

    /**
     * Blocks until the node has applied the step, and returns its state afterwards.
     *
     * @throws IOException with a sentence for the user that begins with the node's name
     */
    KeyState ask(ClusterNode node, RotationStep step) throws IOException;

    default ClusterNode named(String name) throws IOException {
        return all().stream()
                .filter(node -> node.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IOException(name + " is not a node of this platform"));
    }

    static boolean isControl(ClusterNode node) {
        return node.roles().contains("control");
    }
}
