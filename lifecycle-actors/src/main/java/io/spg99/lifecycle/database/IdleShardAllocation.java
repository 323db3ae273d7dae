package io.spg99.lifecycle.database;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.cluster.sharding.ShardCoordinator.AbstractShardAllocationStrategy;
import scala.collection.immutable.IndexedSeq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;

/**
 * Allocates the shards of databases to nodes, and rebalances only idle shards. A new shard goes to the node with the
 * fewest. After nodes are added, shards move to them a few at a time. A shard with a running database never moves,
 * because its writer would have to stop.
 */
final class IdleShardAllocation extends AbstractShardAllocationStrategy {

    /** At a time, and as many as one node may have more than another. */
    private static final int FEW = 10;

    private final Supplier<CompletionStage<Set<String>>> awake;

    /** @param awake the shards with databases that are awake; fails if that is not known */
    IdleShardAllocation(Supplier<CompletionStage<Set<String>>> awake) {
        this.awake = awake;
    }

    @Override
    public Future<ActorRef> allocateShard(ActorRef requester, String shard, Map<ActorRef, IndexedSeq<String>> current) {
        return Future.successful(current.entrySet().stream()
                .min(Comparator.comparingInt(region -> region.getValue().size()))
                .map(Map.Entry::getKey)
                .orElse(requester));
    }

    @Override
    public Future<Set<String>> rebalance(Map<ActorRef, IndexedSeq<String>> current, Set<String> rebalanceInProgress) {
        List<List<String>> regions = current.values().stream()
                .map(shards -> List.copyOf(CollectionConverters.asJava(shards)))
                .sorted(Comparator.comparingInt(List::size))
                .toList();
        if (!rebalanceInProgress.isEmpty()
                || regions.size() < 2
                || regions.getLast().size() - regions.getFirst().size() < FEW) {
            return Future.successful(Set.of());
        }
        int most = Math.min(FEW, (regions.getLast().size() - regions.getFirst().size()) / 2);
        return FutureConverters.asScala(awake.get()
                .thenApply(busy -> {
                    Set<String> moving = new HashSet<>();
                    regions.getLast().stream()
                            .filter(shard -> !busy.contains(shard))
                            .limit(most)
                            .forEach(moving::add);
                    return moving;
                })
                .exceptionally(unknown -> Set.of()));
    }
}
