package io.spg99.server.resource;

import com.typesafe.config.Config;
import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.operations.pki.Identities;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.system.SystemTimeline;
import java.time.Duration;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import scala.concurrent.ExecutionContext;

/**
 * The objects that every role of one node works with.
 *
 * @param pki the node's certificates
 */
public record NodeContext(NodeSettings settings, Identities pki, ActorSystem<Void> system, NodeResources resources) {

    public Config config() {
        return system.settings().config();
    }

    /** Waits until the storage is open, which only a compute node or a Pageserver has. */
    public SystemTimeline systemTimeline() {
        return new SystemTimeline(
                        resources.storage().objects(),
                        settings.secrets().systemTimeline(),
                        settings.member().recovery())
                .configuredBy(config());
    }

    /** Starts a node-wide actor. */
    public <T> ActorRef<T> spawn(Behavior<T> behavior, String name, OnFailure policy) {
        return Supervisor.of(system).spawn(behavior, name, policy);
    }

    /** Repeats work that blocks, until the node stops. */
    public Cancellable repeat(Duration interval, Runnable work) {
        return system.scheduler()
                .scheduleWithFixedDelay(interval, interval, work, ExecutionContext.fromExecutor(resources.blocking()));
    }
}
