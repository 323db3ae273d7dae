package io.spg99.server.site;

import com.typesafe.config.Config;
import io.spg99.base.input.Ports;
import io.spg99.base.socket.PortRange;
import io.spg99.operations.doctor.CheckedNode;
import io.spg99.operations.doctor.Reachability;
import io.spg99.server.directory.NodeDirectory;
import io.spg99.server.machine.LoopbackBinding;
import io.spg99.server.machine.NodeFile;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.ObjectStorage;
import io.spg99.server.settings.RoleCertificates;
import io.spg99.server.settings.SettingsFile;
import io.spg99.storage.encryption.CheckedStore;
import io.spg99.storage.encryption.KeySource;
import io.spg99.storage.object.S3Settings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The node or the {@code dev} platform that {@code spg99 doctor} checks. */
public record DoctorTarget(Optional<NodeFile> node, Path data, Config settings, Map<String, Integer> ports)
        implements CheckedNode {

    /** @throws UserError if the file has a mistake */
    public static DoctorTarget ofNode(Path config) {
        NodeFile file = NodeFile.read(config);
        Config settings = SettingsFile.withDefaults(file.settings());
        Map<String, Integer> ports = new LinkedHashMap<>();
        ports.put("spg99.cluster.port", file.clusterPort());
        ports.put("spg99.status.port", file.statusPort());
        Stream.of(NodeRole.CONTROL, NodeRole.GATEWAY, NodeRole.SAFEKEEPER, NodeRole.PAGESERVER)
                .filter(file.roles()::contains)
                .map(role -> "spg99." + role.word() + ".port")
                .forEach(path -> ports.put(path, settings.getInt(path)));
        return new DoctorTarget(Optional.of(file), file.data().toAbsolutePath().normalize(), settings, ports);
    }

    /** @throws UserError if the file has a mistake */
    public static DoctorTarget ofDev(Path data, Optional<Path> config, int httpPort, int gatewayPort) {
        Map<String, Integer> ports = new LinkedHashMap<>();
        ports.put("--http-port", httpPort);
        ports.put("--gateway-port", gatewayPort);
        Ports.requireDifferent(ports);
        Config settings = SettingsFile.withDefaults(SettingsFile.readIfAny(config));
        return new DoctorTarget(Optional.empty(), data.toAbsolutePath().normalize(), settings, ports);
    }

    private Set<NodeRole> roles() {
        return node.map(NodeFile::roles).orElse(NodeRole.OF_NODES);
    }

    @Override
    public boolean has(String role) {
        return roles().stream().map(NodeRole::word).anyMatch(role::equals);
    }

    @Override
    public Set<String> certificates() {
        return RoleCertificates.names(roles());
    }

    @Override
    public PortRange computePorts() {
        return SettingsFile.computePorts(settings);
    }

    @Override
    public Optional<String> loopbackBinding(Reachability network) {
        return node.flatMap(file -> LoopbackBinding.find(file, network));
    }

    @Override
    public Optional<S3Settings> bucket() throws IOException {
        return ObjectStorage.bucket(settings);
    }

    @Override
    public Optional<String> checkBucketKeys() throws IOException {
        Optional<KeySource> keys = ObjectStorage.keys(settings);
        try (CheckedStore store =
                ObjectStorage.openForReading(settings, NodeDirectory.objects(data), keys, ObjectStorage.KEY_FILE)) {
            return store.encryptingKey();
        }
    }

    @Override
    public boolean hasSharedObjects() throws IOException {
        return NodeDirectory.hasSharedObjects(data);
    }

    @Override
    public void requireUsableDirectory() throws IOException {
        NodeDirectory.requireOurs(data);
    }

    /** Omits the settings, because they contain credentials. */
    @Override
    public String toString() {
        return "DoctorTarget[data=" + data + "]";
    }
}
