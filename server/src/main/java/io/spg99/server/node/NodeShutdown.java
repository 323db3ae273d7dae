package io.spg99.server.node;

import io.spg99.base.actor.Supervisor;
import io.spg99.base.input.UserError;
import io.spg99.base.thread.Blocking;
import io.spg99.base.time.Deadline;
import io.spg99.server.compute.Drain;
import io.spg99.server.control.ControlRole;
import io.spg99.server.gateway.GatewayRole;
import io.spg99.server.member.MemberSystem;
import io.spg99.server.member.StopTurn;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.settings.NodeRole;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stops a node's parts in order, each within its time. Its methods block, so no actor may call them. */
public final class NodeShutdown {

    private static final Logger LOG = LoggerFactory.getLogger(NodeShutdown.class);

    /** How long a stop waits for the Gateway and the HTTP API together. */
    private static final Duration CLIENTS_STOP_LIMIT = Duration.ofMillis(1500);

    /** The part of a stop's time that is reserved for closing the resources, after the actors have stopped. */
    private static final Duration RESOURCES_STOP_SHARE = Duration.ofSeconds(1);

    /** WAL is archived some seconds after its commit, and about twelve seconds after it during a bulk load. */
    private static final Duration LAST_ARCHIVING = Duration.ofSeconds(20);

    private final NodeContext context;
    private final CompletableFuture<Void> superseded;
    private final StopTurn turn;
    private final Drain drain;
    private final GatewayRole gateway;
    private final ControlRole control;

    private volatile boolean toldToStop;

    /** @param superseded completes when the platform was recovered from its bucket while this node runs */
    NodeShutdown(
            NodeContext context,
            CompletableFuture<Void> superseded,
            StopTurn turn,
            Drain drain,
            GatewayRole gateway,
            ControlRole control) {
        this.context = context;
        this.superseded = superseded;
        this.turn = turn;
        this.drain = drain;
        this.gateway = gateway;
        this.control = control;
    }

    /**
     * Blocks until {@code end} completes, unless the platform is recovered from its bucket first. Then this node must
     * acknowledge nothing more, so it closes the Gateway and the API at once, as all nodes of its cluster do. Its other
     * roles go on for a while, so that the last commits reach the bucket.
     *
     * @param stop stops this node after that
     * @throws UserError if the platform was recovered
     * @throws IllegalStateException after {@code stop}, if an actor has failed that the node cannot restart
     */
    public void serveUntil(CompletionStage<?> end, Consumer<String> say, Runnable stop) {
        Supervisor supervisor = Supervisor.of(context.system());
        CompletableFuture.anyOf(
                        end.toCompletableFuture(),
                        superseded,
                        supervisor.failed().toCompletableFuture())
                .join();
        supervisor.failure().ifPresent(failure -> {
            stop.run();
            throw new IllegalStateException(failure);
        });
        if (!superseded.isDone()) {
            return;
        }
        String notice = "The platform was recovered from its bucket. This node refuses clients, and stops in %d s."
                .formatted(LAST_ARCHIVING.toSeconds());
        LOG.error(notice);
        closeToClients(Deadline.in(CLIENTS_STOP_LIMIT));
        say.accept(notice);
        Deadline.in(LAST_ARCHIVING).await();
        stop.run();
        throw new UserError("the platform was recovered from its bucket while this node ran, so the node has stopped:"
                + " empty its data directory and join again");
    }

    /**
     * When the JVM is told to end, waits for the turn, hands the databases over, and runs {@code stop}. That must call
     * {@link #stop} before it returns.
     */
    public Cancellable onJvmShutdown(Runnable stop) {
        return MemberSystem.onJvmShutdown(
                context.system(),
                () -> {
                    toldToStop = true;
                    turn.await(
                            context.config().getDuration("spg99.cluster.stop-turn-timeout"), StopTurn.ALL_TOLD_LIMIT);
                    handOver();
                },
                stop);
    }

    /** Whether the JVM was told to end. The node may still be serving. */
    public boolean isToldToStop() {
        return toldToStop;
    }

    /**
     * Reports not ready, and moves the databases to other nodes while all roles still work. A node that is alone has
     * nothing to wait for.
     */
    private void handOver() {
        Deadline announced = Deadline.in(
                context.settings().has(NodeRole.GATEWAY) && gateway.hasPeer()
                        ? context.config().getDuration("spg99.cluster.stop-notice")
                        : Duration.ZERO);
        long began = System.nanoTime();
        try {
            drain.forStop().toCompletableFuture().join();
            LOG.info("handed over in {} ms", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began));
        } catch (CompletionException e) {
            LOG.warn("the handover did not end in time, so the node stops now: databases={}", drain.databases());
        }
        announced.await();
    }

    /**
     * Stops gracefully: first the clients, then the writers, then the resources that they use. Returns by
     * {@code deadline}; a part that has not stopped in its time is abandoned.
     */
    public void stop(Deadline deadline) {
        closeToClients(deadline.atMost(CLIENTS_STOP_LIMIT));
        stopActorsAndResources(deadline);
    }

    private void closeToClients(Deadline clientsGone) {
        CompletionStage<?> sessions = gateway.stop();
        control.closeApi().ifPresent(closing -> awaitStop("HTTP API", closing, clientsGone));
        awaitStop("gateway", sessions, clientsGone);
    }

    /** Stops a node that the cluster has removed. The Gateway's clients wait for the next node of this process. */
    public void stopAllButGateway(Deadline deadline) {
        // The removal has begun to shut the actors down, so the API's listener may have ended already.
        control.closeApi()
                .map(closing -> closing.exceptionally(listenerEnded -> null))
                .ifPresent(closing -> awaitStop("HTTP API", closing, deadline.atMost(CLIENTS_STOP_LIMIT)));
        stopActorsAndResources(deadline);
        gateway.onNodeStopped();
    }

    private void stopActorsAndResources(Deadline deadline) {
        awaitStop(
                "actors",
                CoordinatedShutdown.get(context.system()).runAll(CoordinatedShutdown.jvmExitReason()),
                deadline.before(RESOURCES_STOP_SHARE));
        awaitStop(
                "resources",
                CompletableFuture.runAsync(
                        context.resources()::close,
                        closing -> Thread.ofPlatform().daemon().name("closing").start(closing)),
                deadline);
    }

    /** Only logs a failure or a timeout, so that the remaining parts are still stopped. */
    private static void awaitStop(String part, CompletionStage<?> stopping, Deadline deadline) {
        Blocking.awaitEnd(stopping, deadline.left())
                .ifPresent(e -> LOG.warn("did not shut down cleanly: part={} reason={}", part, e.toString()));
    }
}
