package io.spg99.lifecycle.database;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import scala.collection.immutable.IndexedSeq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;

class IdleShardAllocationTest {

    private static final ActorTestKit KIT = ActorTestKit.create();

    private final ActorRef old = region();
    private final ActorRef fresh = region();

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    private static ActorRef region() {
        return Adapter.toClassic(KIT.createTestProbe().getRef());
    }

    private static IndexedSeq<String> shards(int from, int to) {
        List<String> names = IntStream.range(from, to).mapToObj(String::valueOf).toList();
        return CollectionConverters.asScala(names).toIndexedSeq();
    }

    private static <T> T get(Future<T> answer) {
        return FutureConverters.asJava(answer).toCompletableFuture().join();
    }

    private static IdleShardAllocation awake(Set<String> shards) {
        return new IdleShardAllocation(() -> CompletableFuture.completedFuture(shards));
    }

    @Test
    void givenANewNode_thenOnlyShardsWhereAllSleepMoveToIt() {
        Set<String> busy = IntStream.range(0, 50).mapToObj(String::valueOf).collect(Collectors.toSet());
        Set<String> moving = get(awake(busy).rebalance(Map.of(old, shards(0, 60), fresh, shards(0, 0)), Set.of()));
        assertEquals(IntStream.range(50, 60).mapToObj(String::valueOf).collect(Collectors.toSet()), moving);
    }

    @Test
    void givenEverythingAwakeOrUnknown_thenNothingMoves() {
        Set<String> all = IntStream.range(0, 60).mapToObj(String::valueOf).collect(Collectors.toSet());
        Map<ActorRef, IndexedSeq<String>> regions = Map.of(old, shards(0, 60), fresh, shards(0, 0));
        assertTrue(get(awake(all).rebalance(regions, Set.of())).isEmpty());
        IdleShardAllocation blind = new IdleShardAllocation(
                () -> CompletableFuture.failedFuture(new IllegalStateException("nobody answers")));
        assertTrue(get(blind.rebalance(regions, Set.of())).isEmpty());
    }

    @Test
    void givenNodesThatHaveAboutAsMany_thenNothingMoves() {
        assertTrue(get(awake(Set.of()).rebalance(Map.of(old, shards(0, 34), fresh, shards(34, 60)), Set.of()))
                .isEmpty());
    }

    @Test
    void aNewShardGoesToTheNodeWithTheFewest() {
        assertEquals(
                fresh, get(awake(Set.of()).allocateShard(old, "x", Map.of(old, shards(0, 5), fresh, shards(5, 6)))));
    }
}
