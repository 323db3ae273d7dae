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
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the node-wide actors of one ActorSystem, and applies their {@link OnFailure} policies. Pekko by itself stops an
 * actor after its first exception, and the node would run on without it.
 */
public final class Supervisor implements Extension {

    private static final Logger LOG = LoggerFactory.getLogger(Supervisor.class);

    /** An actor keeps restarting if it has failed this often within {@link #RECENT}. */
    static final int REPEATED = 3;

    private static final Duration RECENT = Duration.ofMinutes(10);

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

    /**
     * Starts a child that a node-wide actor needs for as long as it runs, and does not replace. Its name in logs and in
     * health is its path. Its stop never ends the node, because every child stops with its parent.
     */
    public static <T> ActorRef<T> spawnChild(
            ActorContext<?> parent, Behavior<T> behavior, String name, OnFailure policy, Props props) {
        String path = parent.getSelf().path().child(name).elements().drop(1).mkString("/");
        return parent.spawn(of(parent.getSystem()).guard(behavior, path, policy, () -> {}), name, props);
    }

    /** Gives a policy to an actor that Pekko starts, such as a cluster singleton. */
    public <T> Behavior<T> supervise(Behavior<T> behavior, String name, OnFailure policy) {
        return guard(behavior, name, policy, policy.mayStop() ? () -> {} : () -> onStopped(name));
    }

    private <T> Behavior<T> guard(Behavior<T> behavior, String name, OnFailure policy, Runnable stopped) {
        Behavior<T> running = policy.restarts()
                ? Behaviors.supervise(FailureInterceptor.around(behavior, cause -> onRestart(name, cause), () -> {}))
                        .onFailure(Throwable.class, BACKOFF)
                : behavior;
        return FailureInterceptor.around(running, cause -> onFailed(name, cause), stopped);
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

    private void onFailed(String name, Throwable cause) {
        LOG.error("an actor failed, so the node stops: actor={}", name, cause);
        endNode("the actor '%s' failed".formatted(name));
    }

    private void onStopped(String name) {
        if (!isEnding()) {
            LOG.error("an actor stopped unexpectedly, so the node stops: actor={}", name);
            endNode("the actor '%s' stopped unexpectedly".formatted(name));
        }
    }

    /** Pekko's orderly shutdown stops the writers and leaves the cluster, as it does after a removal of this node. */
    private void endNode(String cause) {
        if (!isEnding() && failure.complete(cause + ", so the node has stopped")) {
            var _ = shutdown.runAll(ActorFailed.INSTANCE);
        }
    }

    private boolean isEnding() {
        return shutdown.getShutdownReason().isPresent();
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
