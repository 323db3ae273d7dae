package io.spg99.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.spg99.base.input.UserError;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

@Slow.Cluster
@Ci
class ReleaseFloorTest {

    private static final String HOST = "127.0.0.1";

    private static final List<String> OUTDATED = List.of("reads-format-13");
    private static final List<String> PREVIOUS = List.of("reads-format-13", "reads-format-17");
    private static final List<String> CURRENT = List.of("reads-format-13", "reads-format-17", "reads-format-18");

    private static final Config SETTINGS =
            ConfigFactory.parseString("pekko.cluster.failure-detector.acceptable-heartbeat-pause = 30s");

    private final List<ActorSystem<Void>> systems = new ArrayList<>();
    private final List<String> notices = new CopyOnWriteArrayList<>();

    @AfterEach
    void stop() {
        systems.forEach(ActorSystem::terminate);
        systems.forEach(system -> await(system.getWhenTerminated()));
    }

    private static void await(CompletionStage<?> step) {
        Awaitility.await().until(step.toCompletableFuture()::isDone);
    }

    /** Starts a control node that joins the first one. */
    private ActorSystem<Void> start(String name, List<String> formats) {
        List<String> roles = Stream.concat(Stream.of("control", "name=" + name), formats.stream())
                .toList();
        MemberSettings member =
                new MemberSettings(Set.of(NodeRole.CONTROL), HOST, HOST, 0, List.of(), Optional.empty(), SETTINGS, 0);
        Config config =
                NodeFixtures.configOf(member).withValue("pekko.cluster.roles", ConfigValueFactory.fromIterable(roles));
        ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "spg99", config);
        systems.add(system);
        Cluster.get(system).manager().tell(Join.create(systems.getFirst().address()));
        return system;
    }

    private ActorSystem<Void> up(String name, List<String> formats) {
        ActorSystem<Void> system = start(name, formats);
        TestMembers.awaitUp(system);
        return system;
    }

    private ReleaseFloor follow(ActorSystem<?> system) {
        return ReleaseFloor.follow(system, true, notices::add);
    }

    private static void assertPasses(ReleaseFloor floor) {
        await(floor.passed());
        floor.passed().join();
    }

    @Test
    void givenAnOutdatedCluster_whenANodeJoins_thenItEndsAndSaysHowToUpgrade_andTheClusterGoesOn() {
        ActorSystem<Void> outdated = up("db1", OUTDATED);

        ActorSystem<Void> joining = start("db2", CURRENT);
        CompletableFuture<Void> passed = follow(joining).passed();
        await(joining.getWhenTerminated());

        String message = String.valueOf(
                assertInstanceOf(UserError.class, passed.exceptionNow()).getMessage());
        assertTrue(message.contains("before 0.6.0 (db1)") && message.contains("while it is stopped"), message);
        Awaitility.await().until(() -> Cluster.get(outdated).state().members().size() == 1);
        assertEquals(MemberStatus.up(), Cluster.get(outdated).selfMember().status());
    }

    @Test
    void givenAClusterOfThePreviousRelease_thenANodeJoins_andRemovesAnOutdatedOneThatComesLater() {
        ActorSystem<Void> previous = up("db1", PREVIOUS);
        assertPasses(follow(up("db2", CURRENT)));

        await(start("db3", OUTDATED).getWhenTerminated());

        assertTrue(notices.getFirst().contains("db3 runs a release before 0.6.0"), notices::toString);
        assertEquals(MemberStatus.up(), Cluster.get(previous).selfMember().status());
    }

    /** Otherwise one forgotten machine would stop every node that restarts. */
    @Test
    void givenAnOutdatedNodeThatHasJoinedAnUpgradedCluster_whenAnotherNodeJoins_thenTheOutdatedOneLeaves() {
        up("db1", CURRENT);
        ActorSystem<Void> outdated = up("db2", OUTDATED);

        assertPasses(follow(start("db3", CURRENT)));

        await(outdated.getWhenTerminated());
    }
}
