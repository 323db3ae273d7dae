package io.spg99.server.member;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.typesafe.config.Config;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** The members of one cluster in this JVM. The first one begins the cluster, and all end with the test. */
public final class TestMembers implements AfterEachCallback {

    private static final String HOST = "127.0.0.1";

    private final Config settings;
    private final List<ActorSystem<?>> systems = new ArrayList<>();

    public TestMembers(Config settings) {
        this.settings = settings;
    }

    /** Returns when the member is up. */
    public <T> ActorSystem<T> join(NodeRole role, Behavior<T> guardian) {
        ActorSystem<T> system = begin(role, guardian, Optional.empty());
        awaitUp(system);
        return system;
    }

    /** Returns before the member is up, so that several can join at once. */
    <T> ActorSystem<T> begin(NodeRole role, Behavior<T> guardian, Optional<TlsIdentity> tls) {
        return begin(role, guardian, tls, Map.of());
    }

    /** Like {@link #join}, but the member has a name, as the node of a cluster has. */
    public ActorSystem<Void> joinAs(String name, NodeRole role) {
        ActorSystem<Void> system = begin(role, Behaviors.empty(), Optional.empty(), Map.of(MemberSystem.NAME, name));
        awaitUp(system);
        return system;
    }

    private <T> ActorSystem<T> begin(
            NodeRole role, Behavior<T> guardian, Optional<TlsIdentity> tls, Map<String, Object> own) {
        List<String> seeds = systems.stream()
                .limit(1)
                .map(first -> HOST + ":" + first.address().getPort().orElseThrow())
                .toList();
        ActorSystem<T> system = NodeFixtures.beginMember(
                new MemberSettings(Set.of(role), HOST, HOST, 0, seeds, tls, settings, 0), guardian, own);
        systems.add(system);
        return system;
    }

    static void awaitUp(ActorSystem<?> system) {
        Awaitility.await("the member is up")
                .until(() -> Cluster.get(system).selfMember().status().equals(MemberStatus.up()));
    }

    /** Ends the members at the same time, and fails if one of them hangs. */
    void end(List<? extends ActorSystem<?>> leaving) {
        leaving.forEach(ActorSystem::terminate);
        for (ActorSystem<?> system : leaving) {
            assertDoesNotThrow(
                    () -> system.getWhenTerminated().toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS));
        }
        systems.removeAll(leaving);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        end(List.copyOf(systems));
    }
}
