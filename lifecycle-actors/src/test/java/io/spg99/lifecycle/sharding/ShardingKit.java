package io.spg99.lifecycle.sharding;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.compute.placement.Relocation;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.actor.World;
import io.spg99.lifecycle.autoscale.AutoscalerSettings;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.DatabaseServices;
import io.spg99.lifecycle.database.DatabaseTimings;
import io.spg99.lifecycle.database.HandoffTimings;
import io.spg99.lifecycle.database.SchedulerServices;
import io.spg99.lifecycle.metrics.ColdStarts;
import io.spg99.lifecycle.metrics.FakeMeterStore;
import io.spg99.lifecycle.metrics.HandoffMetrics;
import io.spg99.lifecycle.metrics.MeterBook;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.testrules.MutableClock;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.apache.pekko.persistence.testkit.PersistenceTestKitSnapshotPlugin;

/** Compute nodes with real sharding, whose Database actors have fakes around them. */
public final class ShardingKit {

    private ShardingKit() {}

    public static ActorTestKit node() {
        return ActorTestKit.create(
                "sharded",
                ConfigFactory.parseString("""
                    pekko.actor.provider = cluster
                    pekko.remote.artery.canonical.hostname = 127.0.0.1
                    pekko.remote.artery.canonical.port = 0
                    pekko.cluster.jmx.multi-mbeans-in-same-jvm = on
                    pekko.cluster.gossip-interval = 100ms
                    pekko.cluster.leader-actions-interval = 100ms
                    pekko.cluster.typed.receptionist.distributed-data.gossip-interval = 100ms
                    pekko.cluster.sharding.rebalance-interval = 100ms
                    pekko.cluster.sharding.retry-interval = 200ms
                    pekko.coordinated-shutdown.exit-jvm = off
                    """)
                        .withValue(
                                "pekko.cluster.roles", ConfigValueFactory.fromIterable(List.of(ShardedDatabases.ROLE)))
                        .withFallback(PersistenceTestKitPlugin.getInstance().config())
                        .withFallback(PersistenceTestKitSnapshotPlugin.config())
                        .withFallback(ConfigFactory.load()));
    }

    /** A node that is its own seed forms a new cluster. */
    public static void join(ActorTestKit node, ActorTestKit seed) {
        Address address = Cluster.get(seed.system()).selfMember().address();
        Cluster.get(node.system()).manager().tell(Join.create(address));
    }

    static DatabaseServices services(ActorTestKit kit, ActorRef<PoolsCommand> pools) {
        return services(kit, pools, quorum());
    }

    public static DatabaseServices services(
            ActorTestKit kit, ActorRef<PoolsCommand> pools, Behavior<QuorumCommand> quorum) {
        return new DatabaseServices(
                base -> quorum,
                (spec, owner) -> Behaviors.empty(),
                owner -> Behaviors.receiveMessage(message -> {
                    pools.tell(message);
                    return Behaviors.same();
                }),
                new World.Store(),
                timeline -> Optional.empty(),
                new World.Catalog(),
                new ColdStarts(new SimpleMeterRegistry()),
                new HandoffMetrics(new SimpleMeterRegistry()),
                new MeterBook(new FakeMeterStore(), Clock.systemUTC()),
                profile -> io.spg99.compute.spec.ServerProfile.L1,
                false,
                "node-1",
                DatabaseTimings.from(kit.system().settings().config()),
                HandoffTimings.from(kit.system().settings().config()),
                AutoscalerSettings.from(kit.system().settings().config()),
                new MutableClock(),
                DatabaseFixtures.noHistory(),
                new Relocation() {},
                Optional.empty(),
                SchedulerServices.unmeasured());
    }

    public static Behavior<QuorumCommand> quorum() {
        return Behaviors.receiveMessage(message -> {
            if (message instanceof QuorumCommand.Create create) {
                create.replyTo().tell(new QuorumReply.Created());
            }
            return Behaviors.same();
        });
    }

    /** Joins, and lets Database actors run on this node. */
    public static ShardedDatabases host(ActorSystem<?> system, DatabaseServices services, NodeStates states) {
        ShardedDatabases databases = ShardedDatabases.join(system);
        databases.host(services, states);
        return databases;
    }
}
