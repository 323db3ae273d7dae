package io.spg99.server.registry;

import static io.spg99.server.member.NodeFixtures.memberSettings;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.cluster.pacing.GossipPacer;
import io.spg99.control.cluster.ClusterNodes.Change;
import io.spg99.control.cluster.ClusterNodes.Changed;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.server.compute.Drain;
import io.spg99.server.member.ClusterBootstrap;
import io.spg99.server.member.MemberSystem;
import io.spg99.server.member.NodeFixtures;
import io.spg99.server.member.ReplicatedRegistry;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.testrules.Slow;
import io.spg99.testrules.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The list of nodes in a real cluster of ActorSystems. */
@Slow.Cluster
class NodeRegistryTest {

    private static final String HOST = "127.0.0.1";

    /**
     * Only the test decides that a node is lost, however busy the machine is. Pekko does not gossip by itself, so each
     * change of a member also shows that {@link GossipPacer} works.
     */
    private static final String PATIENT = """
            pekko.cluster.failure-detector.acceptable-heartbeat-pause = 30s
            pekko.cluster.gossip-interval = 1h
            """;

    @TempDir
    private Path directory;

    private final ExecutorService blocking = Executors.newCachedThreadPool();
    private final List<Running> started = new ArrayList<>();

    private record Running(ActorSystem<?> system, NodeList nodes, Drain drain) {

        String address() {
            return HOST + ":" + system.address().getPort().orElseThrow();
        }

        List<String> states() {
            return nodes.all().stream().map(ClusterNode::state).toList();
        }

        void change(String name, Change change) {
            assertInstanceOf(
                    Changed.class,
                    nodes.change(name, change).toCompletableFuture().join());
        }

        void runOnRegistry(Runnable step) {
            UnaryOperator<NodeRecords> noChange = records -> {
                step.run();
                return records;
            };
            system.classicSystem()
                    .actorSelection("/system/" + NodeRegistry.NAME)
                    .tell(new ReplicatedRegistry.Update<>(noChange, system.ignoreRef()), ActorRef.noSender());
        }

        void stop() {
            system.terminate();
            system.getWhenTerminated().toCompletableFuture().join();
        }
    }

    @AfterEach
    void stop() {
        started.forEach(Running::stop);
        blocking.close();
    }

    /** Each start has another port. */
    private Running start(String name, String... seeds) throws IOException {
        MemberSettings settings = memberSettings(
                Set.of(NodeRole.CONTROL, NodeRole.COMPUTE),
                HOST,
                0,
                List.of(seeds),
                ConfigFactory.parseString(PATIENT));
        ActorSystem<Void> system =
                NodeFixtures.beginMember(settings, Behaviors.empty(), Map.of(MemberSystem.NAME, name));
        Path data = Files.createDirectories(directory.resolve(name));
        Drain drain = new Drain(system.settings().config());
        NodeList nodes = new NodeList(
                system, name, 0, Optional.of(new NodeRecordsFile(data)), drain, Optional.empty(), blocking);
        ClusterBootstrap.follow(system, settings, data.resolve("controls"), nodes::removedAddresses, blocking);
        started.add(new Running(system, nodes, drain));
        return started.getLast();
    }

    private static void await(ThrowingRunnable assertion) {
        Awaitility.await()
                .pollInterval(Duration.ofMillis(20))
                .ignoreExceptions()
                .untilAsserted(assertion);
    }

    @Test
    void givenARegistryThatHasFailed_thenItKnowsTheMembersAndTheirReportsFromItsFirstMessageOn() throws IOException {
        Running first = start("db1");
        await(() -> assertEquals(List.of("up"), first.states()));
        start("db2", first.address());
        await(() -> assertEquals(List.of("up", "up"), first.states()));
        first.change("db2", Change.DRAIN);
        await(() -> assertEquals(List.of("up", "drained"), first.states()));
        CompletableFuture<List<String>> afterRestart = new CompletableFuture<>();

        first.runOnRegistry(() -> {
            first.runOnRegistry(() -> afterRestart.complete(first.states()));
            throw new IllegalStateException("the test makes the actor fail");
        });

        assertEquals(List.of("up", "drained"), Waits.get(afterRestart));
    }

    @Test
    void aNodeIsDrainedStoppedLostAndRemoved() throws IOException {
        Running first = start("db1");
        await(() -> assertEquals(List.of("up"), first.states()));
        Running second = start("db2", first.address());
        await(() -> assertEquals(List.of("up", "up"), first.states()));

        first.system().receptionist();
        await(() -> first.system()
                .classicSystem()
                .actorSelection(GossipPacer.RECEPTIONIST)
                .resolveOne(Duration.ofMinutes(1))
                .toCompletableFuture()
                .join());

        first.change("db2", Change.DRAIN);
        await(() -> assertEquals(List.of("up", "drained"), first.states()));
        assertEquals(Set.of(Drain.Reason.OPERATOR), second.drain().reasons());
        await(() -> assertEquals(first.nodes().all(), second.nodes().all()));
        await(() ->
                assertTrue(new NodeRecordsFile(directory.resolve("db2")).read().drained("db2")));

        second.stop();
        await(() -> assertEquals(List.of("up", "stopped"), first.states()));
        Running again = start("db2", first.address());
        assertEquals(Set.of(Drain.Reason.OPERATOR), again.drain().reasons());
        await(() -> assertEquals(List.of("up", "drained"), first.states()));
        first.change("db2", Change.UNDRAIN);
        await(() -> assertEquals(Set.of(), again.drain().reasons()));

        Path controls = directory.resolve("db1/controls");
        await(() -> assertTrue(Files.readAllLines(controls).contains(again.address())));
        Cluster.get(first.system()).manager().tell(Down.apply(again.system().address()));
        await(() -> assertEquals(List.of("up", "down"), first.states()));
        first.change("db2", Change.REMOVE);
        await(() -> assertEquals(List.of("up"), first.states()));
        await(() -> assertFalse(Files.readAllLines(controls).contains(again.address())));
    }
}
