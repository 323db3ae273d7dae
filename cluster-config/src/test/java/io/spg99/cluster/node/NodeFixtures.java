package io.spg99.cluster.node;

import com.typesafe.config.Config;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class NodeFixtures {

    private NodeFixtures() {}

    public static MemberSettings memberSettings(
            Set<Role> roles, String host, int port, List<String> seeds, Config settings) {
        return new MemberSettings(roles, host, host, port, seeds, Optional.empty(), settings, 0);
    }
}
