package io.spg99.base.actor;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the node-wide actors of one ActorSystem, and applies their {@link OnFailure} policies. Pekko by itself stops an
 * actor after its first exception, and the node would run on without it.
 */
public final class Supervisor implements Extension {

    private static final Logger LOG = LoggerFactory.getLogger(Supervisor.class);

    /** An actor keeps restarting if it has failed this often within {@link #RECENT}. */
    public static final int REPEATED = 3;

    public static final Duration RECENT = Duration.ofMinutes(10);

    private static final SupervisorStrategy BACKOFF = SupervisorStrategy.restartWithBackoff(
                    Duration.ofMillis(100), Duration.ofSeconds(5), 0.1)
            .withLoggingEnabled(false);

    private static final ExtensionId<Supervisor> ID = new ExtensionId<>() {
        @Override
        public Supervisor createExtension(ActorSystem<?> system) {
            return new Supervisor(system);
        }
    };

    private enum ActorFailed implements CoordinatedShutdown.Reason {
        INSTANCE
    }

    private final ActorSystem<?> system;
    private final CoordinatedShutdown shutdown;
    private final Map<String, OnFailure> policies = new ConcurrentHashMap<>();

    /** The times of each actor's last {@link #REPEATED} restarts, the newest first, by {@link System#nanoTime}. */
    private final Map<String, List<Long>> restarts = new ConcurrentHashMap<>();

    private final CompletableFuture<String> failure = new CompletableFuture<>();

    private Supervisor(ActorSystem<?> system) {
        this.system = system;
        this.shutdown = CoordinatedShutdown.get(system);
    }

    public static Supervisor of(ActorSystem<?> system) {
        return ID.apply(system);
    }

    /** Starts an actor at the path {@code /system/NAME}. */
    public <T> ActorRef<T> spawn(Behavior<T> behavior, String name, OnFailure policy) {
        return spawn(behavior, name, policy, Props.empty());
    }

    public <T> ActorRef<T> spawn(Behavior<T> behavior, String name, OnFailure policy, Props props) {
        return system.systemActorOf(supervise(behavior, name, policy), name, props);
    }

    /** Gives a policy to an actor that Pekko starts, such as a cluster singleton. */
    public <T> Behavior<T> supervise(Behavior<T> behavior, String name, OnFailure policy) {
        policies.put(name, policy);
        Behavior<T> running = policy.restarts()
                ? Behaviors.supervise(FailureInterceptor.around(behavior, cause -> onRestart(name, cause), () -> {}))
                        .onFailure(BACKOFF)
                : behavior;
        return FailureInterceptor.around(running, cause -> endNode(name, cause), () -> onStopped(name, policy));
    }

    private void onRestart(String name, Throwable cause) {
        LOG.error("an actor failed, and it restarts: actor={}", name, cause);
        restarts.merge(
                name,
                List.of(System.nanoTime()),
                (earlier, now) -> Stream.concat(now.stream(), earlier.stream())
                        .limit(REPEATED)
                        .toList());
    }

    private void onStopped(String name, OnFailure policy) {
        if (!policy.mayStop()) {
            endNode(name, null);
        }
    }

    /**
     * Pekko's orderly shutdown stops the writers and leaves the cluster, as it does after a removal of this node.
     *
     * @param cause is null if the actor has stopped without an exception
     */
    private void endNode(String name, @Nullable Throwable cause) {
        String what = cause == null ? "stopped unexpectedly" : "failed";
        if (shutdown.getShutdownReason().isEmpty()
                && failure.complete("the actor '%s' %s, so the node has stopped".formatted(name, what))) {
            LOG.error("an actor {}, so the node stops: actor={}", what, name, cause);
            var _ = shutdown.runAll(ActorFailed.INSTANCE);
        }
    }

    /** Returns the policy of each actor that was started, by its name. */
    public Map<String, OnFailure> policies() {
        return Map.copyOf(policies);
    }

    /** Returns the names of the actors that keep restarting, in alphabetical order. */
    public List<String> restarting() {
        long now = System.nanoTime();
        return restarts.entrySet().stream()
                .filter(actor -> actor.getValue().size() == REPEATED
                        && now - actor.getValue().getLast() < RECENT.toNanos())
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /** Completes when an actor begins to end the node. The process must then exit with a failure status. */
    public CompletionStage<?> failed() {
        return failure.minimalCompletionStage();
    }

    /** Returns a message that names the actor, once {@link #failed} has completed. */
    public Optional<String> failure() {
        return failure.isDone() ? Optional.of(failure.resultNow()) : Optional.empty();
    }
}
