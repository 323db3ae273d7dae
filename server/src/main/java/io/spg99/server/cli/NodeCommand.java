package io.spg99.server.cli;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import io.spg99.base.input.Ports;
import io.spg99.base.input.UserError;
import io.spg99.operations.files.RecoveryNumber;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.safekeeper.SafekeeperSettings;
import io.spg99.server.dev.GuestDirectory;
import io.spg99.server.dev.GuestNode;
import io.spg99.server.machine.ClusterNode;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.SettingsFile;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code ./spg99 node}. */
@Command(
        name = "node",
        description = {
            "Run one node of a cluster. With --config FILE alone,"
                    + " all settings come from the file; see docs/operations/cluster.md.",
            "With --roles, run a part of a 'spg99 dev' platform on this machine instead: a Safekeeper for"
                    + " 'spg99 dev --safekeepers external', or a node that takes over writers from 'spg99 dev"
                    + " --cluster-port N' when their size changes."
        },
        footer = "spg99 node --config node.conf",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class NodeCommand implements Callable<Integer> {

    private static final Pattern SEED = Pattern.compile("[^:@/\\s]+:[0-9]{1,5}");

    @Option(
            names = "--roles",
            paramLabel = "ROLE",
            split = ",",
            description = "The node's role: safekeeper or generation. For other roles,"
                    + " set spg99.node.roles in the file of --config, and omit --roles.")
    private List<String> roles = List.of();

    @Mixin
    private final SafekeeperOptions safekeeper = new SafekeeperOptions();

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "The node's directory, for WAL or PostgreSQL's files, and logs. It is created if missing.")
    private Path data = Path.of("");

    @Option(
            names = "--pki",
            paramLabel = "DIR",
            description = "The platform's CA: the subdirectory 'pki' of the data directory of 'spg99 dev'.")
    private Path pki = Path.of("");

    @Option(
            names = "--objects",
            paramLabel = "DIR",
            description =
                    "For the role generation: the object storage of 'spg99 dev' (default: 'objects' beside --pki).")
    private @Nullable Path objects;

    @Option(
            names = "--seeds",
            paramLabel = "HOST:PORT",
            split = ",",
            description = "Members of the cluster to join. The node waits until one answers.")
    private List<String> seeds = List.of();

    @Option(
            names = "--host",
            paramLabel = "ADDRESS",
            description = "The loopback address that the node listens on (default: ${DEFAULT-VALUE}).")
    private String host = "127.0.0.1";

    @Option(
            names = "--port",
            paramLabel = "N",
            description = "The port for cluster messages, 0 for any (default: ${DEFAULT-VALUE}).")
    private int port = 0;

    @Option(
            names = "--wal-port",
            paramLabel = "N",
            description = "The port that serves WAL to computes and other Safekeepers,"
                    + " 0 for any (default: ${DEFAULT-VALUE}).")
    private int walPort = 0;

    @Option(
            names = "--tcp-only",
            description = "Connect to computes and other Safekeepers by TCP, even if they have Unix sockets.")
    private boolean tcpOnly;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "A settings file. docs/reference/settings.md lists the settings.")
    private @Nullable Path config;

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() throws IOException {
        ConsoleLog.enable(roles.isEmpty());
        if (roles.isEmpty() && config != null) {
            ClusterNode.run(config, this::say);
            return 0;
        }
        requireOptions();
        NodeRole role = checkedRole();
        checkMember();
        GuestNode.requireAuthority(pki);
        try {
            if (role == NodeRole.GENERATION) {
                runGenerations();
            } else {
                runSafekeeper();
            }
        } catch (IOException e) {
            throw new UserError("a node of role %s cannot run: %s"
                    .formatted(role.word(), e.getMessage() == null ? e : e.getMessage()));
        }
        return 0;
    }

    private void requireOptions() {
        Map<String, Boolean> given = new LinkedHashMap<>();
        given.put("--roles", !roles.isEmpty());
        given.put("--data", !data.toString().isEmpty());
        given.put("--pki", !pki.toString().isEmpty());
        given.put("--seeds", !seeds.isEmpty());
        List<String> missing = given.entrySet().stream()
                .filter(option -> !option.getValue())
                .map(Map.Entry::getKey)
                .toList();
        if (spec != null && !missing.isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(), "give --config FILE alone, or add " + String.join(", ", missing));
        }
    }

    private void runSafekeeper() throws IOException {
        Config settings = SettingsFile.readIfAny(Optional.ofNullable(config));
        SafekeeperId id = safekeeper.id();
        SafekeeperGroup group = safekeeper.group();
        GuestNode node = guest(
                "Safekeeper " + group.qualify(id.value()),
                NodeRole.SAFEKEEPER,
                List.of(id.value()),
                settings.withValue(SafekeeperSettings.GROUP, ConfigValueFactory.fromAnyRef(group.number())));
        try (GuestDirectory directory = GuestDirectory.ofSafekeeper(data, id)) {
            node.run(directory);
        }
    }

    private void runGenerations() throws IOException {
        Config settings = SettingsFile.readIfAny(Optional.ofNullable(config));
        GuestNode node = guest("Generation node", NodeRole.GENERATION, List.of(), settings);
        try (GuestDirectory directory = GuestDirectory.ofGenerations(data)) {
            node.run(directory);
        }
    }

    private GuestNode guest(String title, NodeRole role, List<String> safekeepers, Config settings) throws IOException {
        return new GuestNode(
                title,
                new MemberSettings(
                        Set.of(role), host, host, port, seeds, Optional.empty(), settings, RecoveryNumber.read(pki)),
                new NodeSettings.Guest(objects != null ? objects : pki.resolveSibling("objects"), tcpOnly),
                safekeepers,
                walPort,
                pki,
                this::say);
    }

    private void say(String line) {
        if (spec != null) {
            PrintWriter out = spec.commandLine().getOut();
            out.println(ConsoleLog.progress(line));
            out.flush();
        }
    }

    private NodeRole checkedRole() {
        return Stream.of(NodeRole.SAFEKEEPER, NodeRole.GENERATION)
                .filter(role -> roles.equals(List.of(role.word())))
                .findFirst()
                .orElseThrow(
                        () -> new UserError(("--roles %s: must be either safekeeper or generation; for other roles,"
                                        + " set spg99.node.roles in a file and run 'spg99 node --config FILE'")
                                .formatted(String.join(",", roles))));
    }

    private void checkMember() {
        if (!isLoopback(host)) {
            throw new UserError(
                    "--host %s: must be a loopback address, because with --roles the cluster's traffic is not encrypted"
                            .formatted(host));
        }
        for (String seed : seeds) {
            if (!SEED.matcher(seed).matches()) {
                throw new UserError("--seeds %s: must be HOST:PORT[,HOST:PORT]".formatted(seed));
            }
        }
        Ports.requireFree(host, port, "--port");
        Ports.requireFree(host, walPort, "--wal-port");
    }

    private static boolean isLoopback(String host) {
        try {
            return InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
