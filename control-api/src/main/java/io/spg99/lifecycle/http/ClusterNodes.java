package io.spg99.lifecycle.http;

import java.util.List;

/** Port: the nodes of this platform, as the one that is asked sees them. Asked at each request; must not block. */
@FunctionalInterface
public interface ClusterNodes {

    List<ClusterNode> all();

    /**
     * @param name    as in {@code worker_id} of databases; its host if it is not known
     * @param address {@code host:port} at which other nodes reach it
     * @param version of its program
     * @param state   {@code joining}, {@code up}, {@code leaving}, {@code unreachable} or {@code down}
     */
    record ClusterNode(String name, String address, List<String> roles, String version, String state) {
        public ClusterNode {
            roles = List.copyOf(roles);
        }
    }
}
