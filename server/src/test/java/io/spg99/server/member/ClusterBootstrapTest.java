package io.spg99.server.member;

import static io.spg99.server.member.NodeFixtures.memberSettings;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.base.input.Ports;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ForkJoinPool;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Each test waits for seconds until nothing has happened: all of them at once. */
@Slow.Cluster
@Execution(ExecutionMode.CONCURRENT)
class ClusterBootstrapTest {

    private static final String HOST = "127.0.0.1";

    /** Longer than a first node waits for others. */
    private static final Duration SOME_LOOKS = Duration.ofSeconds(8);

    @TempDir
    private Path directory;

    private final List<Integer> ports = new ArrayList<>();
    private final List<ActorSystem<?>> systems = new ArrayList<>();

    @BeforeEach
    void choosePorts() {
        for (int i = 0; i < 3; i++) {
            ports.add(Ports.requireFree(HOST, 0, "--port"));
        }
    }

    @AfterEach
    void stop() {
        systems.forEach(ActorSystem::terminate);
        systems.forEach(
                system -> system.getWhenTerminated().toCompletableFuture().join());
    }

    private List<String> seeds() {
        return ports.stream().map(port -> HOST + ":" + port).toList();
    }

    private MemberSettings settings(int node, List<String> seeds) {
        // Pekko does not repeat a request to join by itself, so a node that joins late also shows that JoinPacer works.
        Config paced = ConfigFactory.parseString("pekko.cluster.seed-node-timeout = 1h");
        return memberSettings(Set.of(NodeRole.CONTROL), HOST, ports.get(node), seeds, paced);
    }

    private ActorSystem<?> start(int node) throws IOException {
        return start(node, seeds());
    }

    /** @param asked to let it in */
    private ActorSystem<?> start(int node, List<String> asked) throws IOException {
        ActorSystem<Void> system = NodeFixtures.beginMember(settings(node, asked), Behaviors.empty(), Map.of());
        systems.add(system);
        ClusterBootstrap.follow(system, settings(node, seeds()), file(node), Set::of, ForkJoinPool.commonPool());
        return system;
    }

    private Path file(int node) {
        return directory.resolve("controls" + node);
    }

    private static boolean isUp(ActorSystem<?> system) {
        return Cluster.get(system).selfMember().status().equals(MemberStatus.up());
    }

    private static long members(ActorSystem<?> system) {
        return StreamSupport.stream(Cluster.get(system).state().getMembers().spliterator(), false)
                .count();
    }

    private static void await(java.util.concurrent.Callable<Boolean> condition) {
        Awaitility.await().until(condition);
    }

    @Test
    void givenNewNodes_thenTheFirstBeginsAndTheOthersJoin() throws IOException {
        ActorSystem<?> second = start(1);
        Awaitility.await().during(SOME_LOOKS).until(() -> !isUp(second));
        ActorSystem<?> first = start(0);
        await(() -> isUp(first) && isUp(second) && members(first) == 2);
        await(() -> Files.exists(file(1)) && new TreeSet<>(Files.readAllLines(file(1))).size() == 2);
    }

    @Test
    void givenAllWereOff_whenTheFirstIsLost_thenTheOthersBegin_andNoneDoesAlone() throws IOException {
        for (int node = 0; node < 3; node++) {
            Files.write(file(node), seeds());
        }
        ActorSystem<?> third = start(2);
        Awaitility.await().during(SOME_LOOKS).until(() -> !isUp(third));
        ActorSystem<?> second = start(1);
        await(() -> isUp(second) && isUp(third));
        assertEquals(2, members(second));
        ActorSystem<?> first = start(0);
        await(() -> isUp(first) && members(first) == 3);
        assertTrue(members(second) == 3);
    }

    /** As on a busy machine. */
    @Test
    void givenACluster_whenItTakesLongUntilTheFirstIsLetIn_thenItDoesNotBeginAnother() throws IOException {
        for (int node = 0; node < 3; node++) {
            Files.write(file(node), seeds());
        }
        ActorSystem<?> second = start(1);
        ActorSystem<?> third = start(2);
        await(() -> isUp(second) && isUp(third));
        ActorSystem<?> first = start(0, List.of(seeds().getFirst()));
        Awaitility.await().during(SOME_LOOKS).until(() -> !isUp(first));
        Cluster.get(first)
                .manager()
                .tell(Join.create(Cluster.get(second).selfMember().address()));
        await(() -> isUp(first) && members(first) == 3);
    }

    @Test
    void givenTwoClusters_thenTheOneWithFewerControlNodesEnds() throws IOException {
        for (int node = 0; node < 3; node++) {
            Files.write(file(node), seeds());
        }
        ActorSystem<?> first = start(0, List.of(seeds().getFirst()));
        Cluster.get(first)
                .manager()
                .tell(Join.create(Cluster.get(first).selfMember().address()));
        await(() -> isUp(first));
        ActorSystem<?> second = start(1, seeds().subList(1, 3));
        Cluster.get(second)
                .manager()
                .tell(Join.create(Cluster.get(second).selfMember().address()));
        ActorSystem<?> third = start(2, seeds().subList(1, 3));
        await(() -> isUp(second) && isUp(third) && members(second) == 2);
        await(() -> first.getWhenTerminated().toCompletableFuture().isDone());
        assertTrue(isUp(second) && isUp(third));
    }
}
