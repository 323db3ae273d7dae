package io.spg99.cluster.downing;

import com.typesafe.config.Config;
import java.time.Duration;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Reachability;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.cluster.sbr.DowningStrategy;
import org.apache.pekko.cluster.sbr.SplitBrainResolverBase;
import org.apache.pekko.remote.artery.ThisActorSystemQuarantinedEvent;
import scala.collection.immutable.Set;
import scala.concurrent.duration.FiniteDuration;

/** Pekko's split brain resolver with a shorter tick, because clients wait for its decision. */
final class FrequentResolver extends SplitBrainResolverBase {

    private static final FiniteDuration TICK = FiniteDuration.apply(100, "millis");

    private final Cluster cluster = Cluster.get(context().system());
    private final FewestDowned strategy;
    private final DowningDelay delay;

    FrequentResolver(FiniteDuration stableAfter, FewestDowned strategy) {
        super(stableAfter, strategy);
        this.strategy = strategy;
        Config detector = cluster.settings().FailureDetectorConfig();
        Duration detectionTime = detector.getDuration("heartbeat-interval")
                .plus(detector.getDuration("acceptable-heartbeat-pause"))
                .plusNanos(stableAfter.toNanos());
        this.delay = new DowningDelay(strategy, detectionTime, System::nanoTime);
    }

    /** Pekko asks this before each decision. */
    @Override
    public boolean isResponsible() {
        Duration due = Duration.ofNanos(-stableDeadline().timeLeft().toNanos());
        strategy.setOverdue(delay.isOverdue(due));
        return super.isResponsible() && (strategy.unreachable().isEmpty() || delay.isOver(due));
    }

    @Override
    public void reachabilityChanged(Reachability reachability) {
        super.reachabilityChanged(reachability);
        delay.onReachabilityChanged();
    }

    /** Pekko decides again at each tick until the downed members are removed, and would warn each time. */
    @Override
    public void observeDecision(
            DowningStrategy.Decision decision, Set<UniqueAddress> toDown, Set<String> unreachableDataCenters) {
        if (toDown.nonEmpty()) {
            super.observeDecision(decision, toDown, unreachableDataCenters);
        }
    }

    /** The constructor of the superclass calls this. */
    @Override
    public FiniteDuration tickInterval() {
        return TICK;
    }

    @Override
    public UniqueAddress selfUniqueAddress() {
        return cluster.selfUniqueAddress();
    }

    @Override
    public String selfDc() {
        return cluster.selfDataCenter();
    }

    @Override
    public void preStart() throws Exception {
        cluster.subscribe(self(), ClusterEvent.initialStateAsEvents(), ClusterEvent.ClusterDomainEvent.class);
        context().system().eventStream().subscribe(self(), ThisActorSystemQuarantinedEvent.class);
        super.preStart();
    }

    @Override
    public void postStop() {
        cluster.unsubscribe(self());
        context().system().eventStream().unsubscribe(self(), ThisActorSystemQuarantinedEvent.class);
        super.postStop();
    }

    @Override
    public void down(UniqueAddress node, DowningStrategy.Decision decision) {
        cluster.down(node.address());
    }
}
