package io.spg99.operations.health;

import io.spg99.control.cluster.ClusterNodes;
import java.time.Instant;
import java.util.List;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class HealthFixtures {

    private HealthFixtures() {}

    public static ClusterNodes.ClusterNode clusterNode(
            String name, String address, List<String> roles, String version, String state) {
        return new ClusterNodes.ClusterNode(
                name, address, roles, version, state, Instant.EPOCH, false, null, null, null, null, null);
    }
}
