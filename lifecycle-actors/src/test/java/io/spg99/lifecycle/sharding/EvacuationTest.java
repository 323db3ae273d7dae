package io.spg99.lifecycle.sharding;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.spg99.compute.capacity.CapacitySettings;
import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.placement.GenerationHost;
import io.spg99.compute.placement.HostedRun;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.testrules.Slow;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Two nodes with real sharding, whose databases have no writer. */
@Slow.Control
class EvacuationTest {

    private final TestNode first = new TestNode("first");
    private final TestNode second = new TestNode("second");

    private static final class TestNode {
        final ActorTestKit kit = ShardingKit.node();
        final MemoryLedger memory = new MemoryLedger(InstantSource.system());
        final NodeStates states = new NodeStates(Set::of, Optional.of(memory), (node, build) -> false);
        final ShardedDatabases databases = ShardingKit.host(
                kit.system(), ShardingKit.services(kit, kit.system().ignoreRef()), states);
        final ActorRef<Evacuation.Message> evacuation;

        TestNode(String name) {
            ActorRef<GenerationHost.Request> host =
                    kit.<GenerationHost.Request>createTestProbe().getRef();
            evacuation = kit.spawn(Evacuation.create(name, host, databases, states));
            evacuation.tell(Evacuation.Intake.OPEN);
        }

        void join(TestNode seed) {
            ShardingKit.join(kit, seed.kit);
        }

        int shards() {
            return databases.local().toCompletableFuture().join().size();
        }

        void drain() {
            TestProbe<Done> done = kit.createTestProbe();
            evacuation.tell(new Evacuation.Draining(Duration.ofHours(1)));
            evacuation.tell(new Evacuation.AwaitEnd(done.getRef()));
            done.receiveMessage();
        }
    }

    @AfterEach
    void stop() {
        second.kit.shutdownTestKit();
        first.kit.shutdownTestKit();
    }

    /** Each of these IDs has a shard of its own. */
    private void use(int from, int to) {
        IntStream.range(from, to)
                .forEach(number -> await().ignoreExceptions()
                        .until(() -> first.databases
                                        .describe("db" + number)
                                        .toCompletableFuture()
                                        .join()
                                instanceof DatabaseReply.NotFound));
    }

    private void awaitShards(int onFirst, int onSecond) {
        await().untilAsserted(() -> assertEquals(List.of(onFirst, onSecond), List.of(first.shards(), second.shards())));
    }

    @Test
    void shardsSpreadToANewNode_leaveADrainedOne_stayOnTheLastOne_andFollowTheSizes() {
        first.join(first);
        use(0, 4);
        second.join(first);
        awaitShards(2, 2);

        // The standby of a database that has left follows for ever, so the drain must not wait for its promotion.
        second.evacuation.tell(new Evacuation.Hosting(IntStream.range(0, 4)
                .mapToObj(number -> new HostedRun("db" + number, 3, true, true))
                .collect(Collectors.toSet())));
        await().until(() ->
                first.states.hostOf(new HostedRun("db0", 3, true, true)).isPresent());
        first.drain();
        second.evacuation.tell(new Evacuation.Hosting(Set.of()));
        awaitShards(0, 4);
        assertFalse(first.states.takesGenerationsHere());
        use(4, 6);
        awaitShards(0, 6);

        await().until(() -> second.states.openPeers().isEmpty());
        second.drain();
        assertEquals(6, second.shards());

        second.evacuation.tell(Evacuation.Intake.OPEN);
        first.evacuation.tell(Evacuation.Intake.OPEN);
        awaitShards(3, 3);

        first.memory.use(new CapacitySettings(2L << 30, false, Duration.ZERO));
        second.memory.use(new CapacitySettings(10L << 30, false, Duration.ZERO));
        awaitShards(1, 5);
        use(6, 12);
        awaitShards(2, 10);
    }
}
