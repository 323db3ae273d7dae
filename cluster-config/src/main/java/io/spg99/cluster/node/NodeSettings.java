package io.spg99.cluster.node;

import com.typesafe.config.Config;
import io.spg99.cluster.input.NodeAddresses;
import io.spg99.gateway.login.ApiMark;
import io.spg99.storage.wal.TimelineId;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A node with any roles; a Safekeeper alone needs less: {@link SafekeeperNodeSettings}.
 *
 * @param name        shown as {@code worker_id}
 * @param data        this node's directory; holds {@code objects} and {@code safekeepers}
 * @param postgres    directory for what PostgreSQL touches, which its user can reach
 * @param safekeepers the Safekeepers that run here, if it has that role
 */
public record NodeSettings(
        String name,
        MemberSettings member,
        Path data,
        Path postgres,
        List<String> safekeepers,
        Doors doors,
        String idleTimeout,
        Secrets secrets) {

    /**
     * The ports that this node listens on; 0 means any free port.
     *
     * @param gatewayAddress the {@code host:port} of the Gateways as it appears in connection strings; if empty, the
     *     address of a Gateway in the cluster is used
     */
    public record Doors(int http, int gateway, String gatewayAddress, int wal) {

        /** Of {@code host:port}; empty if that is. */
        public static Optional<String> host(String address) {
            return NodeAddresses.host(address);
        }

        /** Of {@code host:port}, if it has one. */
        public static Optional<Integer> port(String address) {
            return NodeAddresses.port(address);
        }
    }

    /**
     * @param masterKey      as at the node's start; encrypts the stored passwords. Empty but on control nodes
     * @param apiKey         the bootstrap API key; empty but on control nodes
     * @param systemTimeline of the system database
     */
    @SuppressWarnings("ArrayRecordComponent") // a key, never compared
    public record Secrets(byte[] masterKey, String apiKey, TimelineId systemTimeline) {

        /** Every node has the random id of the system database's timeline, and no tenant is shown it. */
        ApiMark apiMark() {
            return new ApiMark(systemTimeline.toString());
        }

        @Override
        public String toString() {
            return "Secrets[]";
        }
    }

    public boolean has(Role role) {
        return member.roles().contains(role);
    }

    /** Whether it has to do with databases as users see them; others serve those who have. */
    boolean knowsDatabases() {
        return has(Role.CONTROL) || has(Role.COMPUTE) || has(Role.GATEWAY);
    }

    /** The address of the Gateway and the API. {@code spg99 dev} keeps all its other ports on the loopback address. */
    String clientBind() {
        Config own = member.settings();
        return member.tls().isEmpty() && own.hasPath(SettingsFile.BIND)
                ? own.getString(SettingsFile.BIND)
                : member.bind();
    }

    /** The host names under which external clients may reach this node; its server certificate names them all. */
    List<String> externalHosts() {
        Config own = member.settings();
        List<String> extra =
                own.hasPath(SettingsFile.EXTRA_NAMES) ? own.getStringList(SettingsFile.EXTRA_NAMES) : List.of();
        return Stream.of(Stream.of(member.host()), Doors.host(doors.gatewayAddress()).stream(), extra.stream())
                .flatMap(names -> names)
                .distinct()
                .toList();
    }

    @Override
    public String toString() {
        return "NodeSettings[name=%s member=%s data=%s]".formatted(name, member, data);
    }
}
