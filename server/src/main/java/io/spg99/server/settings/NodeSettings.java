package io.spg99.server.settings;

import com.typesafe.config.Config;
import io.spg99.base.input.NodeAddresses;
import io.spg99.gateway.login.ApiMark;
import io.spg99.postgres.wal.TimelineId;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Says what a node does, and where.
 *
 * @param name        is shown as {@code worker_id}; a {@link Guest} has none
 * @param data        this node's directory
 * @param postgres    the directory for PostgreSQL's files, which its user can reach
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
        PlatformAccess access) {

    /**
     * The ports that this node listens on; 0 means any free port.
     *
     * @param gatewayAddress the {@code host:port} of the Gateways as it appears in connection strings; if empty, the
     *     address of a Gateway in the cluster is used
     */
    public record Doors(int http, int gateway, String gatewayAddress, int wal) {

        /** Returns the host of {@code host:port}, unless the address is empty. */
        public static Optional<String> host(String address) {
            return NodeAddresses.host(address);
        }

        /** Returns the port of {@code host:port}, if the address has one. */
        public static Optional<Integer> port(String address) {
            return NodeAddresses.port(address);
        }
    }

    /** A node either has secrets of its platform, or is a guest of {@code spg99 dev}. */
    public sealed interface PlatformAccess {}

    /**
     * A node of {@code spg99 node --roles} has one role, and uses the certificates and the objects of {@code dev}. The
     * platform keeps no record of it, and gets no reports from it.
     *
     * @param objects the object storage of {@code dev}, if that is a directory
     * @param tcpOnly whether its Safekeeper connects by TCP even where it finds a Unix socket
     */
    public record Guest(Path objects, boolean tcpOnly) implements PlatformAccess {}

    /**
     * @param masterKey      encrypts the stored passwords; only a control node has it, as it was at the node's start
     * @param apiKey         the bootstrap API key; only a control node has it
     * @param systemTimeline the timeline of the system database
     */
    @SuppressWarnings("ArrayRecordComponent") // a key, never compared
    public record Secrets(byte[] masterKey, String apiKey, TimelineId systemTimeline) implements PlatformAccess {

        /** Every node has the random id of the system database's timeline, and no tenant is shown it. */
        public ApiMark apiMark() {
            return new ApiMark(systemTimeline.toString());
        }

        @Override
        public String toString() {
            return "Secrets[]";
        }
    }

    public boolean isGuest() {
        return access instanceof Guest;
    }

    /** @throws IllegalStateException on a guest, whose roles need no secrets */
    public Secrets secrets() {
        return switch (access) {
            case Secrets secrets -> secrets;
            case Guest _ -> throw new IllegalStateException("a guest of dev has no secrets");
        };
    }

    /** Returns the directory of the object storage, which is used unless the settings name a bucket. */
    public Path objects() {
        return access instanceof Guest guest ? guest.objects() : data.resolve("objects");
    }

    public Path safekeeperDirectory(String id) {
        return isGuest() ? data : data.resolve("safekeepers").resolve(id);
    }

    public boolean has(NodeRole role) {
        return member.roles().contains(role);
    }

    /** Whether this node needs the catalog. The other roles know only timelines. */
    public boolean knowsDatabases() {
        return has(NodeRole.CONTROL) || has(NodeRole.COMPUTE) || has(NodeRole.GATEWAY);
    }

    /** The address of the Gateway and the API. {@code spg99 dev} keeps all its other ports on the loopback address. */
    public String clientBind() {
        Config own = member.settings();
        return member.tls().isEmpty() && own.hasPath(SettingsFile.BIND)
                ? own.getString(SettingsFile.BIND)
                : member.bind();
    }

    /** The host names under which external clients may reach this node; its server certificate names them all. */
    public List<String> externalHosts() {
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
