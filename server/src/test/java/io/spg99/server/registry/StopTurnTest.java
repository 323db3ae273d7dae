package io.spg99.server.registry;

import static io.spg99.server.member.NodeFixtures.memberSettings;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.server.compute.Drain;
import io.spg99.server.member.MemberSystem;
import io.spg99.server.member.NodeFixtures;
import io.spg99.server.member.StopTurn;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.testrules.Slow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The turn in a real cluster of ActorSystems. */
@Slow.Cluster
class StopTurnTest {

    private static final String HOST = "127.0.0.1";
    private static final Duration NEVER = Duration.ofHours(1);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Running> started = new ArrayList<>();

    /** @param rounds how often it has asked the others */
    private record Running(
            String name,
            ActorSystem<?> system,
            NodeList nodes,
            StopTurn turn,
            AtomicBoolean ready,
            AtomicInteger rounds) {

        void stop() {
            system.terminate();
            system.getWhenTerminated().toCompletableFuture().join();
        }

        /** Returns when a whole round has begun and ended after the call. */
        void awaitRounds() {
            int before = rounds.get();
            Awaitility.await().until(() -> rounds.get() > before + 2);
        }
    }

    @AfterEach
    void stop() {
        started.forEach(running -> running.system().terminate());
        started.forEach(Running::stop);
        threads.close();
    }

    private Running start(String name, boolean isReady) {
        List<String> seeds = started.stream()
                .limit(1)
                .map(first -> HOST + ":" + first.system().address().getPort().orElseThrow())
                .toList();
        MemberSettings settings = memberSettings(
                Set.of(NodeRole.CONTROL),
                HOST,
                0,
                seeds,
                ConfigFactory.parseString("pekko.cluster.failure-detector.acceptable-heartbeat-pause = 30s"));
        ActorSystem<Void> system =
                NodeFixtures.beginMember(settings, Behaviors.empty(), Map.of(MemberSystem.NAME, name));
        NodeList nodes = new NodeList(
                system, name, 0, Optional.empty(), new Drain(system.settings().config()), Optional.empty(), threads);
        AtomicBoolean ready = new AtomicBoolean(isReady);
        AtomicInteger rounds = new AtomicInteger();
        StopTurn.Ports ports = new StopTurn.Ports(
                () -> {
                    rounds.incrementAndGet();
                    return nodes.all();
                },
                ready::get,
                Set.of(),
                Set::of,
                Set::of);
        started.add(new Running(name, system, nodes, StopTurn.start(system, name, ports), ready, rounds));
        return started.getLast();
    }

    private static void awaitAllUp(Running... all) {
        for (Running running : all) {
            Awaitility.await()
                    .untilAsserted(() -> assertEquals(
                            Collections.nCopies(all.length, "up"),
                            running.nodes().all().stream()
                                    .map(ClusterNode::state)
                                    .toList()));
        }
    }

    private CompletableFuture<Running> tellToStop(Running running, Duration limit, Duration allToldLimit) {
        return CompletableFuture.supplyAsync(
                () -> {
                    running.turn().await(limit, allToldLimit);
                    return running;
                },
                threads);
    }

    @Test
    void givenTwoNodesThatAreToldToStopTogether_thenTheSecondWaitsUntilTheSuccessorOfTheFirstIsReady() {
        Running staying = start("db1", true);
        Running one = start("db2", true);
        Running other = start("db3", true);
        awaitAllUp(staying, one, other);
        CompletableFuture<Running> turnOfOne = tellToStop(one, NEVER, Duration.ZERO);
        CompletableFuture<Running> turnOfOther = tellToStop(other, NEVER, Duration.ZERO);

        Awaitility.await().until(() -> turnOfOne.isDone() || turnOfOther.isDone());
        Running first = turnOfOne.isDone() ? one : other;
        Running second = turnOfOne.isDone() ? other : one;
        CompletableFuture<Running> secondTurn = turnOfOne.isDone() ? turnOfOther : turnOfOne;
        second.awaitRounds();
        first.stop();
        second.awaitRounds();
        Running successor = start(first.name(), false);
        awaitAllUp(staying, second, successor);
        second.awaitRounds();
        assertFalse(secondTurn.isDone());

        successor.ready().set(true);
        Awaitility.await().until(secondTurn::isDone);
    }

    @Test
    void givenAMemberThatDoesNotAnswer_whenTheWaitingNodeIsRemoved_thenItStops() {
        Running waiting = start("db1", true);
        Running silent = start("db2", true);
        awaitAllUp(waiting, silent);
        ActorRef<Object> answers = ActorRefResolver.get(silent.system())
                .resolveActorRef(silent.system().address() + "/system/stop-turn");
        Adapter.toClassic(answers).tell(PoisonPill.getInstance(), org.apache.pekko.actor.ActorRef.noSender());

        CompletableFuture<Running> turn = tellToStop(waiting, NEVER, NEVER);
        Awaitility.await().until(() -> waiting.rounds().get() > 0);
        waiting.stop();

        Awaitility.await().until(turn::isDone);
    }

    @Test
    void givenAHolderThatDoesNotEnd_thenOthersStopAtTheirLimitOrWhenAllAreToldToStop() {
        Running holder = start("db1", true);
        Running hurried = start("db2", true);
        Running last = start("db3", true);
        awaitAllUp(holder, hurried, last);
        holder.turn().await(Duration.ZERO, NEVER);

        CompletableFuture<Running> lastTurn = tellToStop(last, NEVER, Duration.ZERO);
        last.awaitRounds();
        assertFalse(lastTurn.isDone());
        CompletableFuture<Running> hurriedTurn = tellToStop(hurried, Duration.ofMillis(1), NEVER);

        Awaitility.await().until(() -> hurriedTurn.isDone() && lastTurn.isDone());
        assertTrue(
                CoordinatedShutdown.get(last.system()).totalTimeout().toHours() >= 1,
                "Pekko would close the connections of a node that waits for its turn");
    }
}
