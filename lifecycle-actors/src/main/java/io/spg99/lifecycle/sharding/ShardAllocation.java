package io.spg99.lifecycle.sharding;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.cluster.sharding.ShardCoordinator.AbstractShardAllocationStrategy;
import scala.collection.immutable.IndexedSeq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Decides on which node a shard of Database actors lives. It moves only the shards that their node offers, because only
 * that node knows whether their databases are ready for it: see {@link Evacuation}.
 */
final class ShardAllocation extends AbstractShardAllocationStrategy {

    private final Supplier<NodeStates> states;
    private final UnaryOperator<String> shardOf;

    /** @param shardOf returns the shard of a database ID */
    ShardAllocation(Supplier<NodeStates> states, UnaryOperator<String> shardOf) {
        this.states = states;
        this.shardOf = shardOf;
    }

    /** Prefers a node that is open, then one that runs a generation of the shard, then the one with the fewest for its size. */
    @Override
    public Future<ActorRef> allocateShard(ActorRef requester, String shard, Map<ActorRef, IndexedSeq<String>> current) {
        return Future.successful(current.entrySet().stream()
                .min(Comparator.<Map.Entry<ActorRef, IndexedSeq<String>>>comparingInt(region -> rank(region.getKey()))
                        .thenComparing(region -> !hosts(region.getKey(), shard))
                        .thenComparingDouble(region -> (region.getValue().size() + 1.0)
                                / states.get().weight(region.getKey().path().address())))
                .map(Map.Entry::getKey)
                .orElse(requester));
    }

    /** A node without a state may be drained and still starting, so it comes after the open ones. */
    private int rank(ActorRef region) {
        return state(region).map(state -> state.open() ? 0 : 2).orElse(1);
    }

    private boolean hosts(ActorRef region, String shard) {
        return state(region).stream()
                .flatMap(state -> state.hosted().stream())
                .anyMatch(run -> shardOf.apply(run.databaseId()).equals(shard));
    }

    @Override
    public Future<Set<String>> rebalance(Map<ActorRef, IndexedSeq<String>> current, Set<String> rebalanceInProgress) {
        return Future.successful(current.entrySet().stream()
                .filter(region ->
                        current.keySet().stream().anyMatch(other -> !other.equals(region.getKey()) && rank(other) == 0))
                .flatMap(region -> {
                    Set<String> offered =
                            state(region.getKey()).map(NodeState::offered).orElse(Set.of());
                    return CollectionConverters.asJava(region.getValue()).stream()
                            .filter(offered::contains);
                })
                .filter(shard -> !rebalanceInProgress.contains(shard))
                .collect(Collectors.toSet()));
    }

    private Optional<NodeState> state(ActorRef region) {
        return states.get().of(region.path().address());
    }
}
