package io.spg99.server.machine;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.spg99.base.input.NodeAddresses;
import io.spg99.base.input.Ports;
import io.spg99.base.input.UserError;
import io.spg99.base.socket.PortRange;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.safekeeper.SafekeeperSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.SettingsFile;
import io.spg99.server.settings.Zones;
import io.spg99.server.system.JournalAddress;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The identity of a node, from its settings file.
 *
 * @param advertise the host at which other nodes reach it
 * @param bind the address that its ports are bound to
 * @param safekeeper its Safekeeper ID, if it has that role
 * @param gateway the {@code host:port} in DSNs; empty for that of any Gateway
 * @param settings the whole file
 */
public record NodeFile(
        String name,
        Set<NodeRole> roles,
        Path data,
        String advertise,
        String bind,
        int clusterPort,
        List<String> seeds,
        Optional<SafekeeperId> safekeeper,
        int walPort,
        int gatewayPort,
        String gateway,
        int controlPort,
        int statusPort,
        String idleTimeout,
        Config settings)
        implements NodeAddresses {

    private static final Pattern SEED = Pattern.compile("[^:@/\\s]+:[0-9]{1,5}");

    /** A name, an IPv4 address, or an IPv6 address with or without brackets. */
    private static final Pattern HOST =
            Pattern.compile("[\\p{L}\\p{N}_.-]+|\\[?(?:[0-9A-Fa-f]*:){2}[0-9A-Fa-f:.]*(?:%[\\w.-]+)?]?");

    /** The limit of DNS. Messages between nodes carry many names and hosts. */
    private static final int MAX_NAME_LENGTH = 253;

    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "[::]");

    private static final String ROLES = "spg99.node.roles";

    private static final String SEEDS = "spg99.cluster.seeds";

    private static final String SAFEKEEPER_ID = "spg99.safekeeper.id";

    /** @throws UserError if a setting is wrong or missing */
    public static NodeFile read(Path file) {
        Config own = SettingsFile.readNode(file);
        Config all = SettingsFile.withDefaults(own);
        BiFunction<String, String, UserError> wrong = (path, why) -> SettingsFile.wrong(file, own, path, why);
        Set<NodeRole> roles = roles(all, wrong);
        checkAddresses(all, wrong);
        Zones.mistake(all).ifPresent(why -> {
            throw wrong.apply(Zones.SETTING, why);
        });
        checkPorts(all, roles, wrong);
        if (SafekeeperGroup.parse(all.getString(SafekeeperSettings.GROUP)).isEmpty()) {
            throw wrong.apply(SafekeeperSettings.GROUP, SafekeeperGroup.RULE);
        }
        if (roles.contains(NodeRole.CONTROL) || roles.contains(NodeRole.COMPUTE)) {
            JournalAddress.named(all);
        }
        for (String path : List.of("spg99.node.name", "spg99.address.advertise")) {
            if (all.getString(path).strip().length() > MAX_NAME_LENGTH) {
                throw wrong.apply(path, "must not be longer than " + MAX_NAME_LENGTH + " characters");
            }
        }
        String machine = machine();
        String advertise = orElse(all.getString("spg99.address.advertise"), machine);
        return new NodeFile(
                orElse(all.getString("spg99.node.name"), machine),
                roles,
                Path.of(all.getString("spg99.node.data")),
                advertise,
                orElse(all.getString("spg99.address.bind"), advertise),
                all.getInt("spg99.cluster.port"),
                seeds(all, wrong),
                roles.contains(NodeRole.SAFEKEEPER) ? Optional.of(safekeeper(all, wrong)) : Optional.empty(),
                all.getInt("spg99.safekeeper.port"),
                all.getInt("spg99.gateway.port"),
                orElse(
                        all.getString("spg99.gateway.public"),
                        roles.contains(NodeRole.GATEWAY) ? advertise + ":" + all.getInt("spg99.gateway.port") : ""),
                all.getInt("spg99.control.port"),
                all.getInt("spg99.status.port"),
                all.getString("spg99.lifecycle.default-idle-timeout"),
                own);
    }

    /** Returns true if this node creates the platform when none exists yet. */
    @Override
    public boolean isFirst() {
        return roles.contains(NodeRole.CONTROL)
                && (seeds.isEmpty() || seeds.get(0).equals(advertise + ":" + clusterPort));
    }

    @Override
    public List<String> otherSeeds() {
        return seeds.stream()
                .filter(seed -> !seed.equals(advertise + ":" + clusterPort))
                .toList();
    }

    @Override
    public Optional<String> gatewayHost() {
        return NodeSettings.Doors.host(gateway);
    }

    List<String> roleWords() {
        return roles.stream().map(NodeRole::word).sorted().toList();
    }

    private static void checkAddresses(Config all, BiFunction<String, String, UserError> wrong) {
        for (String path : List.of("spg99.address.advertise", "spg99.address.bind")) {
            String host = all.getString(path).strip();
            if (!host.isEmpty() && !HOST.matcher(host).matches()) {
                throw wrong.apply(path, "must be a host name or an IP address, without a port: " + host);
            }
        }
        if (WILDCARDS.contains(all.getString("spg99.address.advertise").strip())) {
            throw wrong.apply(
                    "spg99.address.advertise",
                    "must be an address at which other nodes reach this one;"
                            + " to listen on all addresses, set spg99.address.bind");
        }
        Optional<String> gateway =
                NodeSettings.Doors.host(all.getString("spg99.gateway.public").strip());
        if (gateway.filter(host -> host.contains("/") || host.contains("@")).isPresent()) {
            throw wrong.apply("spg99.gateway.public", "must be host:port, not a URL");
        }
    }

    private static void checkPorts(Config all, Set<NodeRole> roles, BiFunction<String, String, UserError> wrong) {
        List<String> paths = new ArrayList<>(List.of("spg99.cluster.port", "spg99.status.port"));
        Stream.of(NodeRole.SAFEKEEPER, NodeRole.GATEWAY, NodeRole.CONTROL)
                .filter(roles::contains)
                .forEach(role -> paths.add("spg99." + role.word() + ".port"));
        Map<String, Integer> ports = new LinkedHashMap<>();
        for (String path : paths) {
            double port = all.getDouble(path);
            if (port < 0 || port > PortRange.MAX_PORT || port != Math.rint(port)) {
                throw wrong.apply(path, "must be a port, from 0 to " + PortRange.MAX_PORT);
            }
            ports.put(path, (int) port);
        }
        Ports.requireDifferent(ports);
    }

    private static Set<NodeRole> roles(Config all, BiFunction<String, String, UserError> wrong) {
        EnumSet<NodeRole> roles = EnumSet.noneOf(NodeRole.class);
        for (String word : strings(all, ROLES)) {
            roles.add(NodeRole.OF_NODES.stream()
                    .filter(role -> role.word().equals(word.strip().toLowerCase(Locale.ROOT)))
                    .findFirst()
                    .orElseThrow(() -> wrong.apply(
                            ROLES,
                            "has an unknown role: %s; the roles are: %s"
                                    .formatted(
                                            word,
                                            NodeRole.OF_NODES.stream()
                                                    .map(NodeRole::word)
                                                    .collect(Collectors.joining(", "))))));
        }
        if (roles.isEmpty()) {
            throw wrong.apply(
                    ROLES, "is not set: list the roles of this node, as in spg99.node.roles = [control, compute]");
        }
        return roles;
    }

    private static List<String> seeds(Config all, BiFunction<String, String, UserError> wrong) {
        List<String> seeds = strings(all, SEEDS);
        for (String seed : seeds) {
            if (seed.startsWith("[") || seed.contains("::")) {
                throw wrong.apply(SEEDS, "cannot list an IPv6 address; use a DNS name for it: " + seed);
            }
            if (!SEED.matcher(seed).matches() || NodeSettings.Doors.port(seed).orElseThrow() > PortRange.MAX_PORT) {
                throw wrong.apply(SEEDS, "must list addresses as host:port: " + seed);
            }
        }
        return seeds;
    }

    /** Reads a list, or one comma-separated string, which is how an environment variable gives a list. */
    private static List<String> strings(Config all, String path) {
        try {
            return all.getStringList(path);
        } catch (ConfigException.WrongType e) {
            return Arrays.stream(all.getString(path).split(","))
                    .map(String::strip)
                    .filter(word -> !word.isEmpty())
                    .toList();
        }
    }

    private static SafekeeperId safekeeper(Config all, BiFunction<String, String, UserError> wrong) {
        String word = all.getString(SAFEKEEPER_ID);
        return SafekeeperId.ALL.stream()
                .filter(id -> id.value().equals(word))
                .findFirst()
                .orElseThrow(() ->
                        wrong.apply(SAFEKEEPER_ID, "must say which of the three Safekeepers this is: sk1, sk2 or sk3"));
    }

    private static String orElse(String given, String otherwise) {
        return given.isBlank() ? otherwise : given.strip();
    }

    private static String machine() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (IOException e) {
            return "localhost";
        }
    }
}
