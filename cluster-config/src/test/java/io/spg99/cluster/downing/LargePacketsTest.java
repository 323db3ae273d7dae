package io.spg99.cluster.downing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.cluster.pacing.GossipPacer;
import io.spg99.testrules.Slow;
import io.spg99.testrules.Waits;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.artery.ArteryTransport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Three control nodes, of which the first loses large packets in both directions. It has the first address, so it would
 * stay if the resolver saw one cut link between equal members.
 */
@Slow.Cluster
@Isolated
class LargePacketsTest {

    private static final String FAULTY = "127.0.0.1";

    /** The bindings name messages of higher modules. */
    private static final Config SHIPPED =
            ConfigFactory.parseResources("spg99.conf").withoutPath("pekko.actor.serialization-bindings");

    private static final String NEVER_REPORTS = "pekko.cluster.failure-detector.acceptable-heartbeat-pause = 1h";

    private static final String AS_IN_0_6 =
            "pekko.actor.serializers.pekko-cluster = org.apache.pekko.cluster.protobuf.ClusterMessageSerializer";

    private final List<LossyPort> ports = new ArrayList<>();
    private final List<ActorSystem<Void>> systems = new ArrayList<>();
    private volatile boolean losing;

    @AfterEach
    void end() throws IOException {
        systems.forEach(ActorSystem::terminate);
        for (LossyPort port : ports) {
            port.close();
        }
        systems.forEach(system -> Waits.get(system.getWhenTerminated()));
    }

    @Test
    void givenAnIdleClusterWithAnOldMember_whenAMachineLosesLargePackets_thenItAloneIsRemoved() throws IOException {
        Cluster faulty = join(FAULTY, "");
        Cluster second = join("127.0.0.2", "");
        Cluster third = join("127.0.0.3", AS_IN_0_6);

        loseLargePackets();

        assertOnlyTheseRemain(second, third);
        Waits.await("the faulty member ends", faulty::isTerminated);
    }

    @Test
    void whenOnlyOneLinkOfTheMachineIsDetected_thenTheHealthyEndStays() throws IOException {
        join(FAULTY, NEVER_REPORTS);
        Cluster second = join("127.0.0.2", "");
        Cluster third = join("127.0.0.3", NEVER_REPORTS);

        loseLargePackets();

        assertOnlyTheseRemain(second, third);
    }

    private Cluster join(String host, String settings) throws IOException {
        LossyPort port = new LossyPort(InetAddress.ofLiteral(host));
        ports.add(port);
        // The members share the cores of one JVM, so they get a longer pause.
        Config config = ConfigFactory.parseString("""
                        pekko.remote.artery {
                          canonical { hostname = "%1$s", port = %2$d }
                          bind { hostname = "%1$s", port = 0 }
                          advanced.tcp.outbound-client-hostname = "%1$s"
                        }
                        pekko.cluster.roles = [control]
                        pekko.cluster.failure-detector.acceptable-heartbeat-pause = 3s
                        %3$s
                        """.formatted(host, port.port(), settings))
                .withFallback(SHIPPED);
        ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "spg99", ConfigFactory.load(config));
        systems.add(system);
        port.forwardTo(
                boundPort(system),
                sender -> losing
                        && (host.equals(FAULTY) || sender.getHostAddress().equals(FAULTY)));
        GossipPacer.start(system);
        Cluster member = Cluster.get(system);
        member.join(systems.getFirst().address());
        Waits.await(host + " is up", () -> member.selfMember().status().equals(MemberStatus.up()));
        return member;
    }

    private static int boundPort(ActorSystem<?> system) {
        var provider = (RemoteActorRefProvider) ((ExtendedActorSystem) system.classicSystem()).provider();
        return ((ArteryTransport) provider.transport())
                .bindAddress()
                .address()
                .getPort()
                .orElseThrow();
    }

    private void loseLargePackets() {
        Waits.await(
                "all members agree and watch each other",
                () -> systems.stream().map(Cluster::get).allMatch(this::isSettled));
        losing = true;
    }

    private boolean isSettled(Cluster member) {
        return member.state().getSeenBy().size() == systems.size()
                && systems.stream()
                        .map(ActorSystem::address)
                        .filter(other -> !other.equals(member.selfAddress()))
                        .allMatch(member.failureDetector()::isMonitoring);
    }

    private void assertOnlyTheseRemain(Cluster one, Cluster other) {
        for (Cluster member : List.of(one, other)) {
            Waits.await(
                    "a member is removed",
                    () -> member.isTerminated() || addresses(member).size() < systems.size());
            assertEquals(Set.of(one.selfAddress(), other.selfAddress()), addresses(member));
        }
    }

    private static Set<Address> addresses(Cluster member) {
        return StreamSupport.stream(member.state().getMembers().spliterator(), false)
                .map(Member::address)
                .collect(Collectors.toSet());
    }
}
