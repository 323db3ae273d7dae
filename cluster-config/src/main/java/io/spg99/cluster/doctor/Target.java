package io.spg99.cluster.doctor;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.cluster.input.Ports;
import io.spg99.cluster.machine.NodeFile;
import io.spg99.cluster.node.Role;
import io.spg99.cluster.node.SettingsFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What is checked: a node of a cluster, or the platform of {@code spg99 dev}.
 *
 * @param node empty for {@code spg99 dev}
 * @param settings with the defaults
 * @param ports the ports that it listens on, by the setting or option that changes each
 */
public record Target(Optional<NodeFile> node, Path data, Config settings, Map<String, Integer> ports) {

    static final String PAGESERVER_PORT = "spg99.pageserver.port";

    /** @throws UserError if the file has a mistake */
    public static Target ofNode(Path config) {
        NodeFile file = NodeFile.read(config);
        Config settings = SettingsFile.withDefaults(file.settings());
        Map<String, Integer> ports = new LinkedHashMap<>();
        ports.put("spg99.cluster.port", file.clusterPort());
        ports.put("spg99.status.port", file.statusPort());
        Stream.of(Role.CONTROL, Role.GATEWAY, Role.SAFEKEEPER, Role.PAGESERVER)
                .filter(file.roles()::contains)
                .map(role -> "spg99." + role.word() + ".port")
                .forEach(path -> ports.put(path, settings.getInt(path)));
        return new Target(Optional.of(file), file.data().toAbsolutePath().normalize(), settings, ports);
    }

    /** @throws UserError if the file has a mistake */
    public static Target ofDev(Path data, Optional<Path> config, int httpPort, int gatewayPort) {
        Map<String, Integer> ports = new LinkedHashMap<>();
        ports.put("--http-port", httpPort);
        ports.put("--gateway-port", gatewayPort);
        Ports.requireDifferent(ports);
        Config settings =
                SettingsFile.withDefaults(config.map(SettingsFile::read).orElseGet(ConfigFactory::empty));
        return new Target(Optional.empty(), data.toAbsolutePath().normalize(), settings, ports);
    }

    boolean has(Role role) {
        return node.map(file -> file.roles().contains(role)).orElse(true);
    }

    String bind() {
        return node.map(NodeFile::bind).orElse("127.0.0.1");
    }

    /**
     * Returns the process that has locked the data directory. It reads the kernel's list of locks, because a node that
     * starts at this moment would fail if the lock were tried.
     */
    Optional<Long> runningProcess() throws IOException {
        Path lock = data.resolve("lock");
        if (!Files.exists(lock)) {
            return Optional.empty();
        }
        Pattern held = Pattern.compile("WRITE +([0-9]+) \\w+:\\w+:" + Files.getAttribute(lock, "unix:ino") + " ");
        try (Stream<String> locks = Files.lines(Path.of("/proc/locks"))) {
            return locks.map(held::matcher)
                    .filter(Matcher::find)
                    .map(line -> Long.valueOf(line.group(1)))
                    .findFirst();
        }
    }
}
