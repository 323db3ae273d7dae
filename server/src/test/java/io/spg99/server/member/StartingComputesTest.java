package io.spg99.server.member;

import static io.spg99.server.member.NodeFixtures.memberSettings;
import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.lifecycle.sharding.ShardedDatabases;
import io.spg99.server.settings.NodeRole;
import io.spg99.testrules.Slow;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The shard coordinator, among compute nodes that are members and cannot run databases yet. */
@Slow.Cluster
class StartingComputesTest {

    private static final String HOST = "127.0.0.1";

    private static final String SETTINGS = """
            pekko.cluster.failure-detector.acceptable-heartbeat-pause = 30s
            spg99.lifecycle.ask-timeout = 1s
            """;

    private final List<ActorSystem<?>> systems = new ArrayList<>();

    @AfterEach
    void stop() {
        systems.forEach(ActorSystem::terminate);
        systems.forEach(system -> get(system.getWhenTerminated()));
    }

    private ActorSystem<?> startMember() {
        List<String> seeds = systems.stream()
                .map(first -> HOST + ":" + first.address().getPort().orElseThrow())
                .toList();
        systems.add(NodeFixtures.beginMember(
                memberSettings(
                        Set.of(NodeRole.CONTROL, NodeRole.COMPUTE),
                        HOST,
                        0,
                        seeds,
                        ConfigFactory.parseString(SETTINGS)),
                Behaviors.empty(),
                Map.of()));
        Awaitility.await().until(() -> systems.stream().allMatch(system -> membersUp(system) == systems.size()));
        return systems.getLast();
    }

    private static long membersUp(ActorSystem<?> system) {
        return StreamSupport.stream(Cluster.get(system).state().getMembers().spliterator(), false)
                .filter(member -> member.status().equals(MemberStatus.up()))
                .count();
    }

    @Test
    void givenAMemberThatTakesNoPartInSharding_thenTheCoordinatorIsReportedAsSilentUntilThatMemberJoins() {
        ShardedDatabases first = ShardedDatabases.join(startMember());
        Awaitility.await().until(() -> get(first.coordinatorAnswers()));
        ActorSystem<?> starting = startMember();

        AtomicInteger asked = new AtomicInteger();
        Awaitility.await().until(() -> {
            // A new database needs a shard, which the coordinator must store on a majority: both members.
            get(first.describe("d" + asked.incrementAndGet()).handle((reply, failure) -> true));
            return !get(first.coordinatorAnswers());
        });
        assertTrue(first.unanswered().contains("d1"));

        ShardedDatabases.join(starting);
        Awaitility.await().until(() -> get(first.coordinatorAnswers()));
    }

    @Test
    void givenOneOfThreeMembersThatDoesNotAnswerTheCoordinator_thenADatabaseStillGetsAShard() {
        List<ShardedDatabases> regions =
                List.of(ShardedDatabases.join(startMember()), ShardedDatabases.join(startMember()));
        Awaitility.await().until(() -> get(regions.getFirst().coordinatorAnswers()));
        startMember();

        get(regions.getFirst().describe("d1").handle((reply, failure) -> true));

        Awaitility.await()
                .until(() -> regions.stream()
                        .anyMatch(region -> get(region.local()).actors().containsValue(Set.of("d1"))));
    }
}
