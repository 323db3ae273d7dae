package io.spg99.server.member;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.base.time.Deadline;
import io.spg99.catalog.schema.StoredFormat;
import io.spg99.cluster.RemotingShutdown;
import io.spg99.cluster.downing.MemberStandings;
import io.spg99.cluster.pacing.GossipPacer;
import io.spg99.cluster.pacing.JoinPacer;
import io.spg99.compute.source.SourcePolicy;
import io.spg99.server.settings.BuildVersion;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.Zones;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.JoinSeedNodes;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;

/** Configures and starts the ActorSystem of a member, whatever its roles, and makes it join the cluster. */
public final class MemberSystem {

    /** The lines of this logger also go to standard error. */
    public static final String LOG_NAME = "membership";

    private static final String SYSTEM = "spg99";

    /** This key of a member's own settings gives the node's name. */
    public static final String NAME = "spg99.member-name";

    /** This key of a member's own settings gives the port of its Gateway. */
    public static final String GATEWAY_PORT = "spg99.member-gateway-port";

    /** This key of a member's own settings gives a list of further cluster roles. */
    public static final String MORE_ROLES = "spg99.member-roles";

    /** Only release 0.6.0 reads these roles. It turns a feature off beside a member that lacks one. */
    private static final List<String> ROLES_FOR_PREVIOUS_RELEASE = List.of(
            "reads-format-3",
            "reads-format-5",
            "reads-format-7",
            "reads-format-8",
            "reads-format-9",
            "reads-format-10",
            "reads-format-11",
            "reads-format-12",
            "reads-format-13",
            "reads-format-14",
            "reads-format-15",
            "reads-format-16",
            "knows-safekeeper-groups",
            "ignores-leaving-members",
            "names-waiting-clients",
            "sleeps-if-unused");

    /** The list of nodes shows this version. Members learn what another one can do from its roles instead. */
    private static final String VERSION = BuildVersion.read().orElse("0.0.0");

    /** The manual promises that a stop takes less than 10 s. */
    private static final Duration HALT_AFTER = Duration.ofMillis(9500);

    private static final int HALTED = 1;

    private MemberSystem() {}

    /**
     * Starts an ActorSystem, which tries to join until a seed answers.
     *
     * @param common the user's settings with their defaults
     * @param own    the settings that the node decides itself
     */
    public static <T> ActorSystem<T> begin(
            MemberSettings settings, Behavior<T> guardian, Config common, Map<String, Object> own) {
        List<Setup> setups = new ArrayList<>(List.of(BootstrapSetup.create(config(settings, common, own))));
        MemberTls.of(settings)
                .map(tls -> SSLEngineProviderSetup.create(system -> tls))
                .ifPresent(setups::add);
        ActorSystem<T> system = ActorSystem.create(
                guardian, systemName(settings), ActorSystemSetup.create(setups.toArray(Setup[]::new)));
        RemotingShutdown.limit(system);
        OversizedMessages.of(system);
        GossipPacer.start(system);
        MemberStandings.follow(system);
        Cluster cluster = Cluster.get(system);
        // Pekko lets the first seed form a cluster when it reaches no other. ClusterBootstrap decides that instead.
        List<Address> seeds = settings.seeds().stream()
                .filter(seed -> !seed.equals(settings.host() + ":" + settings.port()))
                .map(seed -> AddressFromURIString.parse("pekko://" + system.name() + "@" + seed))
                .toList();
        if (settings.seeds().isEmpty()) {
            cluster.manager()
                    .tell(new JoinSeedNodes(List.of(cluster.selfMember().address())));
        } else if (!seeds.isEmpty()) {
            cluster.manager().tell(new JoinSeedNodes(seeds));
            JoinPacer.start(system);
        }
        return system;
    }

    /**
     * Pekko delivers no message between ActorSystems of different names. A node from before a recovery therefore cannot
     * join, vote or answer, although its certificates are still valid.
     */
    private static String systemName(MemberSettings settings) {
        return settings.recovery() == 0 ? SYSTEM : SYSTEM + "-recovery-" + settings.recovery();
    }

    /**
     * Runs {@code stop} when the JVM is told to end (SIGINT, SIGTERM); the JVM waits for it for a limited time. A plain
     * shutdown hook would not work, because Pekko closes its connections at that moment unless it knows of a task that
     * still needs them.
     *
     * @param first runs before the time of {@code stop} begins, and must have a limit of its own
     */
    public static Cancellable onJvmShutdown(ActorSystem<?> system, Runnable first, Runnable stop) {
        return CoordinatedShutdown.get(system).addCancellableJvmShutdownHook(() -> {
            first.run();
            Thread.ofPlatform().daemon().name("last-resort").start(MemberSystem::haltInTime);
            stop.run();
        });
    }

    /** A halt is safe, because the servers end with this process and no acknowledged commit needs an orderly end. */
    private static void haltInTime() {
        Deadline.in(HALT_AFTER).await();
        Runtime.getRuntime().halt(HALTED);
    }

    /** Returns the whole configuration of a member. */
    static Config config(MemberSettings settings, Config common, Map<String, Object> parts) {
        Map<String, Object> own = new HashMap<>(parts);
        List<String> roles =
                new ArrayList<>(settings.roles().stream().map(NodeRole::word).toList());
        Object name = own.remove(NAME);
        if (name != null) {
            roles.addAll(SeenMember.rolesOfNode(name.toString()));
        }
        Object gatewayPort = own.remove(GATEWAY_PORT);
        if (gatewayPort != null && settings.roles().contains(NodeRole.GATEWAY)) {
            roles.add(SeenMember.roleOfGatewayPort(gatewayPort.toString()));
        }
        if (own.remove(MORE_ROLES) instanceof List<?> more) {
            more.forEach(role -> roles.add(role.toString()));
        }
        // 'spg99 dev' has no zone, whatever the environment says.
        if (settings.tls().isPresent()) {
            Zones.configured(common).map(Zones::role).ifPresent(roles::add);
        }
        Stream.of(StoredFormat.values()).map(StoredFormat::role).forEach(roles::add);
        roles.addAll(ROLES_FOR_PREVIOUS_RELEASE);
        // Only 'spg99 dev' and its guests run without TLS.
        if (settings.tls().isEmpty() && !settings.settings().hasPath(SourcePolicy.SETTING)) {
            own.put(SourcePolicy.SETTING, List.of("127.0.0.0/8", "::1"));
        }
        own.put("pekko.cluster.roles", roles);
        own.put("pekko.cluster.app-version", VERSION);
        own.put("pekko.remote.artery.canonical.hostname", settings.host());
        own.put("pekko.remote.artery.bind.hostname", settings.bind());
        own.put("pekko.remote.artery.transport", settings.tls().isPresent() ? "tls-tcp" : "tcp");
        own.put("pekko.remote.artery.canonical.port", settings.port());
        return ConfigFactory.parseMap(own).withFallback(common).resolve();
    }
}
