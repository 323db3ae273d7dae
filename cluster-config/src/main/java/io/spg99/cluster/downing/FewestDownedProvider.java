package io.spg99.cluster.downing;

import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.DowningProvider;
import org.apache.pekko.cluster.sbr.SplitBrainResolverProvider;
import org.apache.pekko.cluster.sbr.SplitBrainResolverSettings;
import scala.Option;
import scala.concurrent.duration.FiniteDuration;

/**
 * The class that {@code pekko.cluster.downing-provider-class} names. It reads Pekko's own settings, and leaves all
 * strategies but {@code keep-majority} to Pekko.
 */
public final class FewestDownedProvider extends DowningProvider {

    private static final String KEEP_MAJORITY = "keep-majority";

    private final ActorSystem system;
    private final Cluster cluster;
    private final SplitBrainResolverSettings settings;

    /** Called by Pekko. */
    public FewestDownedProvider(ActorSystem system) {
        this.system = system;
        this.cluster = Cluster.get(system);
        this.settings = new SplitBrainResolverSettings(system.settings().config());
    }

    @Override
    public FiniteDuration downRemovalMargin() {
        return cluster.settings().DownRemovalMargin();
    }

    @Override
    public Option<Props> downingActorProps() {
        if (!settings.DowningStrategy().equals(KEEP_MAJORITY)) {
            return new SplitBrainResolverProvider(system).downingActorProps();
        }
        FiniteDuration stableAfter = settings.DowningStableAfter();
        return Option.apply(Props.create(
                FrequentResolver.class,
                () -> new FrequentResolver(
                        stableAfter,
                        new FewestDowned(
                                cluster.selfDataCenter(),
                                cluster.selfUniqueAddress(),
                                settings.keepMajorityRole(),
                                cluster.settings().MonitoredByNrOfMembers()))));
    }
}
