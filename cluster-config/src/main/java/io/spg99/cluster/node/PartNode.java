package io.spg99.cluster.node;

import io.spg99.base.actor.Supervisor;
import io.spg99.storage.thread.Blocking;
import io.spg99.storage.time.ClusterClock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A process that runs a single part of the platform, with no journal and no keys but its certificate. It outlives its
 * cluster: when that is gone (see {@link PartGuardian}), it starts a new ActorSystem, because Pekko lets none join twice,
 * and joins the cluster that its seeds have formed since. All methods block.
 */
public final class PartNode {

    private static final Logger LOG = LoggerFactory.getLogger(PartNode.class);

    private static final Duration STOP_LIMIT = Duration.ofSeconds(9);

    /** The part that the process runs. */
    interface Part extends AutoCloseable {

        /** The name in messages to users. */
        String name();

        /** Called once for each ActorSystem. */
        Behavior<?> begin() throws IOException;

        /** Returns the cluster roles that the next ActorSystem has beside the member's. */
        default List<String> moreRoles() {
            return List.of();
        }

        /** When the last of them has ended. */
        @Override
        void close();
    }

    private final MemberSettings member;
    private final Part part;
    private final Consumer<String> progress;

    private @Nullable ActorSystem<?> system;

    /** Why the process must end instead of joining again. */
    private volatile Optional<String> failure = Optional.empty();

    private @Nullable Cancellable stopHook;
    private boolean stopping;

    private PartNode(MemberSettings member, Part part, Consumer<String> progress) {
        this.member = member;
        this.part = part;
        this.progress = progress;
    }

    /**
     * Begins a Safekeeper and returns when its directory is locked and its ports are bound; {@link #run} makes it go on.
     *
     * @param progress told, from any thread, when it has joined a cluster and when it has lost it; must not block
     * @throws IOException what is wrong with the directory, the certificates, or a port
     */
    public static PartNode start(SafekeeperNodeSettings settings, Consumer<String> progress) throws IOException {
        return start(settings.member(), SafekeeperPart.open(settings), progress);
    }

    /** The same with a node that runs generations, whose directory is swept. */
    public static PartNode start(GenerationNodeSettings settings, Consumer<String> progress) throws IOException {
        return start(settings.member(), GenerationPart.open(settings), progress);
    }

    private static PartNode start(MemberSettings member, Part part, Consumer<String> progress) throws IOException {
        PartNode node = new PartNode(member, part, progress);
        node.begin();
        return node;
    }

    /**
     * Runs until the JVM gets SIGINT or SIGTERM, which then waits for a clean shutdown.
     *
     * @throws IOException if the part stopped unexpectedly, may not join, or cannot start again
     */
    public void run() throws IOException {
        ActorSystem<?> running = current();
        while (running != null) {
            running.getWhenTerminated().toCompletableFuture().join();
            Optional<String> cause = Supervisor.of(running).failure().or(() -> failure);
            if (cause.isPresent()) {
                throw new IOException(cause.get());
            }
            running = begin();
        }
    }

    /** Null when this is to stop. */
    private synchronized @Nullable ActorSystem<?> begin() throws IOException {
        if (stopping) {
            return null;
        }
        if (system != null) {
            LOG.info("part={} is rejoining: seeds={}", part.name(), member.seeds());
            progress.accept("The cluster is gone. " + part.name() + " waits for another at "
                    + String.join(", ", member.seeds()) + " …");
        }
        ActorSystem<?> begun = Membership.begin(
                member,
                PartGuardian.create(part.name(), part.begin(), listener()),
                Map.of(Membership.MORE_ROLES, part.moreRoles()));
        var _ = ClockWatch.start(begun, ClusterClock.OF_PROCESS);
        var _ = Floor.follow(begun, false, progress).passed().whenComplete((_, refusal) -> {
            if (refusal != null) {
                failure = Optional.of(String.valueOf(refusal.getMessage()));
            }
        });
        if (stopHook != null) {
            stopHook.cancel();
        }
        stopHook = Membership.onJvmShutdown(begun, () -> {}, this::stop);
        system = begun;
        return begun;
    }

    private PartGuardian.Listener listener() {
        return new PartGuardian.Listener() {
            @Override
            public void joined() {
                progress.accept(part.name() + " is ready.");
            }

            @Override
            public void failed() {
                failure = Optional.of(part.name() + " stopped unexpectedly");
            }
        };
    }

    private synchronized @Nullable ActorSystem<?> current() {
        return system;
    }

    private synchronized @Nullable ActorSystem<?> beginStop() {
        stopping = true;
        return system;
    }

    /** Leaves the cluster and closes directory and ports, within about 9 s. */
    private void stop() {
        ActorSystem<?> running = beginStop();
        if (running == null) {
            return;
        }
        Blocking.awaitEnd(CoordinatedShutdown.get(running).runAll(CoordinatedShutdown.jvmExitReason()), STOP_LIMIT)
                .ifPresent(e -> LOG.warn("part={} did not shut down cleanly: {}", part.name(), e.toString()));
        part.close();
    }
}
